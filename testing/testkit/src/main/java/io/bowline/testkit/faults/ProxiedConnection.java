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
final class ProxiedConnection {
  private static final int BUFFER_BYTES = 64 * 1024;

  /** The direction of the bytes. */
  enum Direction {
    TO_SERVER,
    TO_CLIENT
  }

  private final Socket client;
  private final Socket server = new Socket();
  private final InetSocketAddress target;
  private final FaultProxyState faultsAndCounters;
  private final Consumer<ProxiedConnection> onEnded;
  private final AtomicInteger runningForwarderThreads = new AtomicInteger(2);
  private volatile boolean frozen;

  /** Counted down when the connection is cut, which stops the forwarding. */
  private final CountDownLatch cutSignal = new CountDownLatch(1);

  ProxiedConnection(
      Socket client,
      InetSocketAddress target,
      FaultProxyState faultsAndCounters,
      Consumer<ProxiedConnection> onEnded) {
    this.client = client;
    this.target = target;
    this.faultsAndCounters = faultsAndCounters;
    this.onEnded = onEnded;
  }

  void start() {
    faultsAndCounters.onConnected();
    newDaemonThread("requests", this::connectAndForward).start();
  }

  private Thread newDaemonThread(String nameSuffix, Runnable work) {
    Thread thread = new Thread(work, "fault-proxy-" + nameSuffix);
    thread.setDaemon(true);
    return thread;
  }

  private void connectAndForward() {
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      // Connecting counts as the first packet, so it also waits while the proxy is frozen.
      faultsAndCounters.awaitPermissionToForward(this, Direction.TO_SERVER);
      server.connect(
          new InetSocketAddress(target.getHostString(), target.getPort()),
          FaultProxy.CONNECT_TIMEOUT_MILLIS);
    } catch (IOException | InterruptedException unreachable) {
      faultsAndCounters.recordFailure("connecting to " + target + ": " + unreachable);
      runningForwarderThreads.decrementAndGet(); // the thread for the responses will never start
      cut();
      onForwarderThreadEnded();
      return;
    }
    newDaemonThread("answers", () -> forwardUntilClosed(server, client, Direction.TO_CLIENT))
        .start();
    forwardUntilClosed(client, server, Direction.TO_SERVER);
  }

  private void forwardUntilClosed(Socket from, Socket to, Direction direction) {
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = readChunk(in, buffer); read >= 0; read = readChunk(in, buffer)) {
        faultsAndCounters.awaitBandwidth(this, direction, read);
        if (faultsAndCounters.awaitPermissionToForward(this, direction)) {
          forwardChunk(out, buffer, read, direction);
        } else if (direction == Direction.TO_CLIENT) {
          faultsAndCounters.addDroppedBytes(read);
        }
      }
      if (faultsAndCounters.awaitPermissionToForward(this, direction)) {
        to.shutdownOutput();
      } else {
        cutUnlessAlreadyCut(); // a stream whose bytes were dropped must not end normally
      }
    } catch (IOException _) {
      cutUnlessAlreadyCut();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      cut();
    } finally {
      onForwarderThreadEnded();
    }
  }

  private int readChunk(InputStream in, byte[] buffer) throws IOException {
    return in.read(buffer, 0, faultsAndCounters.maxReadBytes(buffer.length));
  }

  private void forwardChunk(OutputStream out, byte[] buffer, int bytes, Direction direction)
      throws IOException {
    boolean written = false;
    faultsAndCounters.onWriteStarted(direction, bytes);
    try {
      out.write(buffer, 0, bytes);
      written = true;
    } finally {
      faultsAndCounters.onWriteEnded(direction, bytes, written);
    }
  }

  /**
   * Resets the connections to both client and server when one of them has failed. A link that was
   * already cut on purpose is left alone, since that cut decides how each side ends.
   */
  private void cutUnlessAlreadyCut() {
    if (!isCut()) {
      cut();
    }
  }

  private void onForwarderThreadEnded() {
    if (runningForwarderThreads.decrementAndGet() == 0) {
      closeWithReset(client);
      closeWithReset(server);
      onEnded.accept(this);
      faultsAndCounters.onConnectionChanged();
    }
  }

  boolean isFrozen() {
    return frozen;
  }

  boolean isCut() {
    return cutSignal.getCount() == 0;
  }

  /** Sleeps for the given time, or until this connection is cut. */
  void sleepUnlessCut(long sleepNanos) throws InterruptedException {
    var _ = cutSignal.await(sleepNanos, TimeUnit.NANOSECONDS);
  }

  void freeze() {
    frozen = true;
    faultsAndCounters.onConnectionChanged();
  }

  void thaw() {
    frozen = false;
    faultsAndCounters.onConnectionChanged();
  }

  /** Closes the connections to client and server with a TCP reset. */
  void cut() {
    cutSignal.countDown();
    closeWithReset(client);
    closeWithReset(server);
    faultsAndCounters.onConnectionChanged();
  }

  /**
   * Resets the client's side; the server receives everything that was forwarded, and then a normal
   * end.
   */
  void resetClientAndHalfCloseServer() {
    cutSignal.countDown();
    closeWithReset(client);
    try {
      server.shutdownOutput();
    } catch (IOException _) {
      closeWithReset(server);
    }
    faultsAndCounters.onConnectionChanged();
  }

  /** Closes a socket with a TCP reset. */
  static void closeWithReset(Socket socket) {
    try (socket) {
      if (!socket.isClosed()) {
        socket.setSoLinger(true, 0);
      }
    } catch (IOException _) {
      // The socket is closed already, which was the aim.
    }
  }
}
