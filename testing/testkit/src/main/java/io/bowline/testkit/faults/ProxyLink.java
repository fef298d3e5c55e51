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
  private static final int BUFFER_BYTES = 64 * 1024;

  /** The direction of the bytes. */
  enum Direction {
    TO_SERVER,
    TO_CLIENT
  }

  private final Socket client;
  private final Socket server = new Socket();
  private final InetSocketAddress target;
  private final ProxyState state;
  private final Consumer<ProxyLink> onEnded;
  private final AtomicInteger runningPumps = new AtomicInteger(2);
  private volatile boolean frozen;

  /** Opens when the link is cut, which stops the forwarding. */
  private final CountDownLatch cutSignal = new CountDownLatch(1);

  ProxyLink(
      Socket client, InetSocketAddress target, ProxyState state, Consumer<ProxyLink> onEnded) {
    this.client = client;
    this.target = target;
    this.state = state;
    this.onEnded = onEnded;
  }

  void start() {
    state.onConnected();
    newDaemonThread("requests", this::connectAndForward).start();
  }

  private Thread newDaemonThread(String what, Runnable work) {
    Thread thread = new Thread(work, "fault-proxy-" + what);
    thread.setDaemon(true);
    return thread;
  }

  private void connectAndForward() {
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      // Connecting counts as the first packet, so it also waits while the proxy is frozen.
      state.awaitPermissionToForward(this, Direction.TO_SERVER);
      server.connect(
          new InetSocketAddress(target.getHostString(), target.getPort()),
          FaultProxy.CONNECT_TIMEOUT_MILLIS);
    } catch (IOException | InterruptedException unreachable) {
      state.recordFailure("connecting to " + target + ": " + unreachable);
      runningPumps.decrementAndGet(); // the thread for the responses will never start
      cut();
      onPumpEnded();
      return;
    }
    newDaemonThread("answers", () -> pumpBytes(server, client, Direction.TO_CLIENT)).start();
    pumpBytes(client, server, Direction.TO_SERVER);
  }

  private void pumpBytes(Socket from, Socket to, Direction direction) {
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = readChunk(in, buffer); read >= 0; read = readChunk(in, buffer)) {
        state.awaitBandwidth(this, direction, read);
        if (state.awaitPermissionToForward(this, direction)) {
          forwardChunk(out, buffer, read, direction);
        } else if (direction == Direction.TO_CLIENT) {
          state.addDroppedBytes(read);
        }
      }
      if (state.awaitPermissionToForward(this, direction)) {
        to.shutdownOutput();
      } else {
        cutUnlessAlreadyCut(); // a stream whose bytes were dropped must not end normally
      }
    } catch (IOException e) {
      cutUnlessAlreadyCut();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      cut();
    } finally {
      onPumpEnded();
    }
  }

  private int readChunk(InputStream in, byte[] buffer) throws IOException {
    return in.read(buffer, 0, state.maxReadBytes(buffer.length));
  }

  private void forwardChunk(OutputStream out, byte[] buffer, int bytes, Direction direction)
      throws IOException {
    boolean written = false;
    state.onWriteStarted(direction, bytes);
    try {
      out.write(buffer, 0, bytes);
      written = true;
    } finally {
      state.onWriteEnded(direction, bytes, written);
    }
  }

  /**
   * Ends the other side too if one side ends by itself. After a cut, each side ends as the cut
   * requires.
   */
  private void cutUnlessAlreadyCut() {
    if (!isCut()) {
      cut();
    }
  }

  private void onPumpEnded() {
    if (runningPumps.decrementAndGet() == 0) {
      closeWithReset(client);
      closeWithReset(server);
      onEnded.accept(this);
      state.onLinkChanged();
    }
  }

  boolean isFrozen() {
    return frozen;
  }

  boolean isCut() {
    return cutSignal.getCount() == 0;
  }

  /** Waits so long, or until this link is cut. */
  void awaitCut(long nanos) throws InterruptedException {
    var unused = cutSignal.await(nanos, TimeUnit.NANOSECONDS);
  }

  void freeze() {
    frozen = true;
    state.onLinkChanged();
  }

  void thaw() {
    frozen = false;
    state.onLinkChanged();
  }

  /** Resets both sides. */
  void cut() {
    cutSignal.countDown();
    closeWithReset(client);
    closeWithReset(server);
    state.onLinkChanged();
  }

  /**
   * Resets the client's side; the server receives everything that was forwarded, and then a normal
   * end.
   */
  void cutAfterRequests() {
    cutSignal.countDown();
    closeWithReset(client);
    try {
      server.shutdownOutput();
    } catch (IOException notConnected) {
      closeWithReset(server);
    }
    state.onLinkChanged();
  }

  /** Closes a socket with a TCP reset. */
  static void closeWithReset(Socket socket) {
    try (socket) {
      if (!socket.isClosed()) {
        socket.setSoLinger(true, 0);
      }
    } catch (IOException alreadyClosed) {
      // The socket is closed already, which was the aim.
    }
  }
}
