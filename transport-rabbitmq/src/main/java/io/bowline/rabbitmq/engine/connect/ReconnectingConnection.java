// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier.SendDelayReason;
import io.bowline.retry.Retry;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection, which a separate thread reopens until it is closed. The client's own recovery is
 * disabled, because it lets publishers use a channel before confirms are enabled again, and drops
 * acknowledgements of the previous connection. Thread-safe.
 */
public final class ReconnectingConnection {
  private static final Logger log = LoggerFactory.getLogger(ReconnectingConnection.class);

  /**
   * The back-off between attempts to reconnect. Half of each pause is random, so that clients do
   * not all reconnect to a restarted broker at once.
   */
  private static final Retry RECONNECT_BACKOFF =
      Retry.forever().backoff(Duration.ofMillis(100), Duration.ofSeconds(5)).jitter(0.5);

  private final RabbitConnections connections;
  private final String role;
  private final ChangeSignal stateChanged = new ChangeSignal();
  private final Thread reconnectThread;
  private final ConnectionEventReporter eventReporter;
  private final SocketWriteBatcher writeBatch = new SocketWriteBatcher();
  private volatile @Nullable ConnectionWithSocket latestConnection;
  private volatile @Nullable Throwable lastFailure;
  private volatile boolean closed;
  private final AtomicBoolean started = new AtomicBoolean();

  ReconnectingConnection(RabbitConnections connections, String role) {
    this.connections = connections;
    this.role = role;
    this.eventReporter =
        new ConnectionEventReporter(role, connections.describeTarget(), connections.events());
    this.reconnectThread =
        Threads.newDaemon("bowline-rabbitmq-" + role, this::reconnectUntilClosed);
  }

  /** Starts connecting, if it has not yet. */
  public void start() {
    if (!started.get() && !closed && started.compareAndSet(false, true)) {
      reconnectThread.start();
    }
  }

  /**
   * The open connection; waits for it if there is none.
   *
   * @throws TransportException REFUSED if no connection was ever opened and the broker gave the
   *     reason, or if this is closed; UNKNOWN if the time is over
   */
  public Connection awaitConnection(Duration timeout) {
    Optional<Connection> open = awaitOpen(timeout, true);
    if (open.isPresent()) {
      return open.get();
    }
    if (closed) {
      throw new TransportException(
          Verdict.REFUSED, "The transport to " + connections.describeTarget() + " is closed");
    }
    Throwable seen = lastFailure;
    if (seen instanceof TransportException ours) {
      throw new TransportException(ours.verdict(), String.valueOf(ours.getMessage()), ours);
    }
    throw ConnectFailureClassifier.toTransportException(
        connections.describeTarget(),
        seen == null ? new IOException("no answer within " + Durations.format(timeout)) : seen);
  }

  /** The open connection, if there is one within this time. An interrupt ends the wait. */
  public Optional<Connection> awaitOpen(Duration timeout) {
    return awaitOpen(timeout, false);
  }

  /** Waits until the connection opens, ends or is closed, at most this long. */
  public void awaitChange(Duration timeout) {
    stateChanged.awaitSignalAfter(stateChanged.signalCount(), timeout.toNanos());
  }

  private Optional<Connection> awaitOpen(Duration timeout, boolean stopIfRefused) {
    stateChanged.awaitWhile(
        () -> !isOpen() && !closed && !(stopIfRefused && isPermanentlyRefused()),
        timeout.toNanos());
    ConnectionWithSocket open = latestConnection;
    return open != null && open.connection().isOpen()
        ? Optional.of(open.connection())
        : Optional.empty();
  }

  /** Why the broker blocks publishers, in its words; null if it does not. */
  public @Nullable String blockedReason() {
    return eventReporter.blockedReason();
  }

  /** Opens another connection for a short time; {@link #closeExtraConnection} closes it. */
  public ConnectionWithSocket openExtraConnection(String purpose) throws IOException {
    return connections.connect(purpose, new SocketWriteBatcher());
  }

  /** Closes a connection that {@link #openExtraConnection} opened. */
  public void closeExtraConnection(ConnectionWithSocket open) {
    connections.closeWithTimeout(open);
  }

  public ChannelBudget budget() {
    return connections.budget();
  }

  /** Returns the batcher that combines the publishing thread's socket writes on this connection. */
  public SocketWriteBatcher writeBatch() {
    return writeBatch;
  }

  /** The connection that was opened last, which may have ended; null before the first. */
  public @Nullable ConnectionWithSocket latestConnection() {
    return latestConnection;
  }

  /**
   * Ends a connection at once, even if a thread is blocked in a write; another one is opened.
   *
   * @param why for the log
   */
  public void cutConnection(ConnectionWithSocket stuck, String why) {
    if (stuck.connection().isOpen()) {
      log.warn("Cutting the connection to {} for {}: {}", stuck.host(), role, why);
    }
    Threads.runInBackground("bowline-rabbitmq-cut", stuck::closeSocket);
  }

  /** Why sends wait, for error messages. */
  public SendDelayReason whySendsWait() {
    String reason = eventReporter.blockedReason();
    if (reason != null) {
      return new SendDelayReason(true, " while the broker blocked publishers: " + reason);
    }
    return new SendDelayReason(
        false,
        isOpen() ? "" : " without a connection: " + RabbitErrorClassifier.describe(lastFailure));
  }

  /** Closes the connection within the connect timeout. Further calls have no effect. */
  void close() {
    closed = true;
    stateChanged.signalAll();
    ConnectionWithSocket last = latestConnection;
    if (last != null) {
      connections.closeWithTimeout(last);
    }
  }

  private void reconnectUntilClosed() {
    int failures = 0;
    while (!closed) {
      ConnectionWithSocket opened = tryConnect();
      failures = opened == null ? failures + 1 : 0;
      if (opened == null) {
        pauseUnlessClosed(RECONNECT_BACKOFF.delayAfter(failures, ThreadLocalRandom.current()));
      } else {
        exposeAndAwaitEnd(opened);
      }
    }
  }

  private @Nullable ConnectionWithSocket tryConnect() {
    try {
      return connections.connect(role, writeBatch);
    } catch (IOException | RuntimeException e) {
      eventReporter.onConnectFailed(e);
      lastFailure = e;
      stateChanged.signalAll();
      return null;
    }
  }

  /** Publishes the connection to waiting threads, and returns when it has ended. */
  private void exposeAndAwaitEnd(ConnectionWithSocket opened) {
    Connection connection = opened.connection();
    connection.addBlockedListener(eventReporter::onBlocked, this::onUnblocked);
    boolean again = latestConnection != null;
    latestConnection = opened;
    stateChanged.signalAll();
    eventReporter.onConnected(opened.host(), again);
    connection.addShutdownListener(this::onShutdown);
    while (!stateChanged.awaitWhile(() -> isOpen() && !closed, Long.MAX_VALUE)) {
      clearInterruptFlag();
    }
    eventReporter.onConnectionEnded();
    if (closed) {
      connections.closeWithTimeout(opened);
    } else if (budget().lowerIfLimitExceeded(connection.getCloseReason())) {
      pauseUnlessClosed(ChannelBudget.BROKER_RECOUNT_DELAY);
    }
  }

  private void onShutdown(ShutdownSignalException reason) {
    boolean lost = !closed;
    lastFailure = reason;
    stateChanged.signalAll();
    if (lost) {
      eventReporter.onLost(reason);
    }
  }

  private void onUnblocked() {
    eventReporter.onUnblocked();
    stateChanged.signalAll();
  }

  private void pauseUnlessClosed(Duration time) {
    if (!stateChanged.awaitWhile(() -> !closed, time.toNanos())) {
      clearInterruptFlag();
    }
  }

  /**
   * Clears the interrupt flag: only closing ends the reconnecting thread, which would not pause
   * with the flag set.
   */
  private static void clearInterruptFlag() {
    Thread.interrupted();
  }

  public boolean isOpen() {
    ConnectionWithSocket open = latestConnection;
    return open != null && open.connection().isOpen();
  }

  /**
   * Whether the first connection was refused, so that waiting is useless: a retry would only
   * repeat, for example, a wrong password.
   */
  private boolean isPermanentlyRefused() {
    // The failure is read before the connection, so that a failure after a successful connect
    // is not taken for a refusal.
    Throwable seen = lastFailure;
    return seen != null
        && latestConnection == null
        && (seen instanceof TransportException
            || ConnectFailureClassifier.findRule(seen).verdict() == Verdict.REFUSED);
  }
}
