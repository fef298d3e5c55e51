// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.faults;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** A client's connection, the proxy's connection to the server, and a thread for each direction. */
final class ProxyLink {
  private static final int BUFFER = 64 * 1024;

  /** The direction of the bytes. */
  enum Direction {
    TO_SERVER,
    TO_CLIENT
  }

  private final Socket client;
  private final Socket server = new Socket();
  private final InetSocketAddress target;
  private final ProxyState state;
  private final Consumer<ProxyLink> ended;
  private final AtomicInteger pumps = new AtomicInteger(2);
  private volatile boolean frozen;

  /** Opens when the link is cut, which stops the forwarding. */
  private final CountDownLatch over = new CountDownLatch(1);

  ProxyLink(Socket client, InetSocketAddress target, ProxyState state, Consumer<ProxyLink> ended) {
    this.client = client;
    this.target = target;
    this.state = state;
    this.ended = ended;
  }

  void start() {
    state.connected();
    thread("requests", this::connectAndForward).start();
  }

  private Thread thread(String what, Runnable work) {
    Thread thread = new Thread(work, "fault-proxy-" + what);
    thread.setDaemon(true);
    return thread;
  }

  private void connectAndForward() {
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      // Connecting counts as the first packet, so it also waits while the proxy is frozen.
      state.admits(this, Direction.TO_SERVER);
      server.connect(
          new InetSocketAddress(target.getHostString(), target.getPort()),
          FaultProxy.CONNECT_MILLIS);
    } catch (IOException | InterruptedException unreachable) {
      state.failed("connecting to " + target + ": " + unreachable);
      pumps.decrementAndGet(); // the thread for the responses will never start
      cut();
      pumpEnded();
      return;
    }
    thread("answers", () -> pump(server, client, Direction.TO_CLIENT)).start();
    pump(client, server, Direction.TO_SERVER);
  }

  private void pump(Socket from, Socket to, Direction direction) {
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[BUFFER];
      for (int read = read(in, buffer); read >= 0; read = read(in, buffer)) {
        state.carry(this, direction, read);
        if (state.admits(this, direction)) {
          forward(out, buffer, read, direction);
        } else if (direction == Direction.TO_CLIENT) {
          state.dropped(read);
        }
      }
      if (state.admits(this, direction)) {
        to.shutdownOutput();
      } else {
        broke(); // a stream whose bytes were dropped must not end normally
      }
    } catch (IOException e) {
      broke();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      cut();
    } finally {
      pumpEnded();
    }
  }

  private int read(InputStream in, byte[] buffer) throws IOException {
    return in.read(buffer, 0, state.largestRead(buffer.length));
  }

  private void forward(OutputStream out, byte[] buffer, int bytes, Direction direction)
      throws IOException {
    boolean written = false;
    state.writeBegins(direction, bytes);
    try {
      out.write(buffer, 0, bytes);
      written = true;
    } finally {
      state.writeEnded(direction, bytes, written);
    }
  }

  /**
   * Ends the other side too if one side ends by itself. After a cut, each side ends as the cut
   * requires.
   */
  private void broke() {
    if (!over()) {
      cut();
    }
  }

  private void pumpEnded() {
    if (pumps.decrementAndGet() == 0) {
      reset(client);
      reset(server);
      ended.accept(this);
      state.changed();
    }
  }

  boolean frozen() {
    return frozen;
  }

  boolean over() {
    return over.getCount() == 0;
  }

  /** Waits so long, or until this link is cut. */
  void awaitCut(long nanos) throws InterruptedException {
    var unused = over.await(nanos, TimeUnit.NANOSECONDS);
  }

  void freeze() {
    frozen = true;
    state.changed();
  }

  void thaw() {
    frozen = false;
    state.changed();
  }

  /** Resets both sides. */
  void cut() {
    over.countDown();
    reset(client);
    reset(server);
    state.changed();
  }

  /**
   * Resets the client's side; the server receives everything that was forwarded, and then a normal
   * end.
   */
  void cutAfterRequests() {
    over.countDown();
    reset(client);
    try {
      server.shutdownOutput();
    } catch (IOException notConnected) {
      reset(server);
    }
    state.changed();
  }

  /** Closes a socket with a TCP reset. */
  static void reset(Socket socket) {
    try (socket) {
      if (!socket.isClosed()) {
        socket.setSoLinger(true, 0);
      }
    } catch (IOException alreadyClosed) {
      // The socket is closed already, which was the aim.
    }
  }
}
