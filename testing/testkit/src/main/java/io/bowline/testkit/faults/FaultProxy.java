// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.faults;

import io.bowline.engine.Threads;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A TCP proxy on 127.0.0.1 for tests of network failures: it forwards to one server, and can cut,
 * freeze, refuse and delay connections, and drop responses.
 *
 * <pre>{@code
 * try (FaultProxy proxy = FaultProxy.to("127.0.0.1", port)) {
 *   proxy.dropAnswers();                          // requests are forwarded, responses are not
 *   send(message);                                // to 127.0.0.1:proxy.port()
 *   proxy.awaitDropped(1, ofSeconds(10));         // the server has responded: it is stored
 *   proxy.cutAfterRequests();                     // the client gets no response
 * }
 * }</pre>
 *
 * <p>It has at most {@value #MOST_CONNECTIONS} open connections, each with two threads and buffers
 * of 64 KiB. Thread-safe.
 */
public final class FaultProxy implements AutoCloseable {
  /** The maximum number of open connections; others are refused. */
  public static final int MOST_CONNECTIONS = 256;

  /** How long the proxy tries to reach the server for a new connection, in milliseconds. */
  static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  private volatile InetSocketAddress target;
  private final ServerSocket listener;
  private final Thread acceptor;
  private final FaultProxyState faultsAndCounters = new FaultProxyState();
  private final Set<ProxiedConnection> openConnections = ConcurrentHashMap.newKeySet();

  private FaultProxy(int port, InetSocketAddress target) {
    this.target = target;
    try {
      listener = new ServerSocket();
      listener.setReuseAddress(true);
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 100);
    } catch (IOException e) {
      throw new UncheckedIOException("Listening on 127.0.0.1:" + port + " for " + target, e);
    }
    acceptor = new Thread(this::runAcceptLoop, "fault-proxy-" + listener.getLocalPort());
    acceptor.setDaemon(true);
    acceptor.start();
  }

  /** Starts a proxy for a server, on a free port. The server need not be running yet. */
  public static FaultProxy to(String host, int port) {
    return new FaultProxy(0, new InetSocketAddress(host, port));
  }

  /**
   * Starts a proxy on a given port, for servers that are configured with the address of their
   * clients. Use a port from {@code FreePorts}.
   *
   * @throws UncheckedIOException if the port is in use
   */
  public static FaultProxy on(int listenPort, String host, int port) {
    return new FaultProxy(listenPort, new InetSocketAddress(host, port));
  }

  /**
   * Forwards new connections to another server, as when an address moves. Open ones are not
   * changed.
   */
  public void leadTo(String host, int port) {
    target = new InetSocketAddress(host, port);
  }

  /** The port on 127.0.0.1 to which clients connect. */
  public int port() {
    return listener.getLocalPort();
  }

  private void runAcceptLoop() {
    while (!listener.isClosed()) {
      try {
        onAccepted(listener.accept());
      } catch (IOException e) {
        if (!listener.isClosed()) {
          faultsAndCounters.recordFailure("accepting a connection: " + e);
        }
      }
    }
  }

  private void onAccepted(Socket client) {
    if (faultsAndCounters.isRefusingConnections() || openConnections.size() >= MOST_CONNECTIONS) {
      ProxiedConnection.closeWithReset(client);
      return;
    }
    ProxiedConnection link =
        new ProxiedConnection(client, target, faultsAndCounters, openConnections::remove);
    openConnections.add(link);
    link.start();
    if (listener.isClosed()) { // a concurrent close may have missed this connection
      link.cut();
    }
  }

  /** Ends all faults: forwards again without delay, and accepts connections. */
  public void forward() {
    faultsAndCounters.clearFaults();
  }

  /**
   * Resets all connections on both sides, and returns their number. Ends {@link #dropAnswers} for
   * new connections.
   */
  public int cutAll() {
    List<ProxiedConnection> present = List.copyOf(openConnections);
    present.forEach(ProxiedConnection::cut);
    faultsAndCounters.stopDroppingAnswers();
    return present.size();
  }

  /**
   * Drops all responses of the server from now on, also on new connections, while requests are
   * still forwarded. Dropped bytes are lost, so cut the connections afterwards.
   */
  public void dropAnswers() {
    faultsAndCounters.dropAnswers();
  }

  /**
   * Resets the connections to the clients, while the server can still read all forwarded requests
   * before its connections are closed normally. Ends {@link #dropAnswers}. Returns the number of
   * connections.
   */
  public int cutAfterRequests() {
    List<ProxiedConnection> present = List.copyOf(openConnections);
    present.forEach(ProxiedConnection::resetClientAndHalfCloseServer);
    faultsAndCounters.stopDroppingAnswers();
    return present.size();
  }

  /**
   * Drops responses, waits until this many more bytes of requests have been forwarded, and then
   * cuts as {@link #cutAfterRequests}. To be sure that the server has processed them too, call the
   * steps separately, with {@link #awaitDropped} before the cut.
   *
   * @throws AssertionError if fewer bytes were sent in time; the connections are cut all the same
   */
  public void dropAnswersThenCut(long requestBytes, Duration timeout) {
    long before = faultsAndCounters.bytesToServerIncludingPending();
    dropAnswers();
    try {
      awaitToServer(before + requestBytes, timeout);
    } finally {
      cutAfterRequests();
    }
  }

  /**
   * Stops forwarding in both directions. All connections stay open and new ones are accepted, as
   * when a cable is unplugged. Data sent in the meantime is forwarded after {@link #thaw}.
   */
  public void freeze() {
    faultsAndCounters.freeze();
  }

  /**
   * Freezes the present connections, but serves new ones: clients must detect the dead connections
   * themselves.
   */
  public void freezePresent() {
    openConnections.forEach(ProxiedConnection::freeze);
  }

  /**
   * Ends {@link #freeze} and {@link #freezePresent}, and forwards the data sent in the meantime.
   */
  public void thaw() {
    openConnections.forEach(ProxiedConnection::thaw);
    faultsAndCounters.thaw();
  }

  /**
   * Resets the connections frozen by {@link #freezePresent}; their data is lost. Returns their
   * number.
   */
  public int cutFrozen() {
    List<ProxiedConnection> frozen =
        openConnections.stream().filter(ProxiedConnection::isFrozen).toList();
    frozen.forEach(ProxiedConnection::cut);
    return frozen.size();
  }

  /** Resets new connections from now on. */
  public void refuseConnections() {
    faultsAndCounters.setRefusingConnections(true);
  }

  /** Accepts new connections again. */
  public void acceptConnections() {
    faultsAndCounters.setRefusingConnections(false);
  }

  /**
   * Limits what all connections together carry in each direction; 0 for no limit.
   *
   * @throws IllegalArgumentException if it is negative
   */
  public void bandwidth(long bytesPerSecond) {
    if (bytesPerSecond < 0) {
      throw new IllegalArgumentException(
          "bandwidth must be at least 0, but it was " + bytesPerSecond);
    }
    faultsAndCounters.setBandwidth(bytesPerSecond);
  }

  /** Delays each read of at most 64 KiB by this time, one after another; zero for no delay. */
  public void latency(Duration delayPerDirection) {
    faultsAndCounters.setLatency(delayPerDirection);
  }

  /** The number of connections accepted so far. */
  public long connections() {
    return faultsAndCounters.acceptedConnections();
  }

  /** The number of open connections. */
  public int open() {
    return openConnections.size();
  }

  /** The number of bytes forwarded to the server. */
  public long toServer() {
    return faultsAndCounters.bytesToServer();
  }

  /** The number of bytes forwarded to clients. */
  public long toClients() {
    return faultsAndCounters.bytesToClients();
  }

  /** The number of dropped bytes. */
  public long dropped() {
    return faultsAndCounters.droppedBytes();
  }

  /**
   * Waits until this many connections have been accepted; {@link AssertionError} if not in time.
   */
  public void awaitConnections(long total, Duration timeout) {
    faultsAndCounters.await(total + " connections", () -> connections() >= total, timeout);
  }

  /** Waits until at most this many connections are open. */
  public void awaitOpenAtMost(int maxOpenConnections, Duration timeout) {
    faultsAndCounters.await(
        "at most " + maxOpenConnections + " open", () -> open() <= maxOpenConnections, timeout);
  }

  /** Waits until this many bytes in total have been forwarded to the server. */
  public void awaitToServer(long totalBytes, Duration timeout) {
    faultsAndCounters.await(
        totalBytes + " bytes to the server", () -> toServer() >= totalBytes, timeout);
  }

  /** Waits until this many bytes in total have been forwarded to clients. */
  public void awaitToClients(long totalBytes, Duration timeout) {
    faultsAndCounters.await(
        totalBytes + " bytes to clients", () -> toClients() >= totalBytes, timeout);
  }

  /** Waits until this many bytes in total have been dropped. */
  public void awaitDropped(long totalBytes, Duration timeout) {
    faultsAndCounters.await(totalBytes + " dropped bytes", () -> dropped() >= totalBytes, timeout);
  }

  /**
   * Cuts all connections and stops listening. When it returns, new connections are refused, unless
   * this JVM is just starting a process, which holds all its sockets open for a moment.
   */
  @Override
  public void close() {
    try {
      listener.close();
      // The operating system keeps accepting connections until the acceptor thread has returned
      // from accept(), so this waits for that thread.
      var _ = Threads.join(acceptor, Patience.limit());
    } catch (IOException e) {
      throw new UncheckedIOException("Closing " + this, e);
    } finally {
      cutAll();
    }
  }

  @Override
  public String toString() {
    return "FaultProxy[127.0.0.1:"
        + port()
        + " to "
        + target
        + ", "
        + open()
        + " open, "
        + faultsAndCounters
        + "]";
  }
}
