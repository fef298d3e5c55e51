// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts.Trouble;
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
public final class SupervisedConnection {
  private static final Logger log = LoggerFactory.getLogger(SupervisedConnection.class);

  /**
   * Half of a pause is random, so that clients do not all reconnect to a restarted broker at once.
   */
  private static final Retry RECONNECT =
      Retry.forever().backoff(Duration.ofMillis(100), Duration.ofSeconds(5)).jitter(0.5);

  private final RabbitConnections connections;
  private final String role;
  private final Signal changed = new Signal();
  private final Thread thread;
  private final ConnectionLog state;
  private final WriteBatch writes = new WriteBatch();
  private volatile @Nullable OpenConnection current;
  private volatile @Nullable Throwable failure;
  private volatile boolean closed;
  private final AtomicBoolean started = new AtomicBoolean();

  SupervisedConnection(RabbitConnections connections, String role) {
    this.connections = connections;
    this.role = role;
    this.state = new ConnectionLog(role, connections.target(), connections.events());
    this.thread = Threads.daemon("bowline-rabbitmq-" + role, this::supervise);
  }

  /** Starts connecting, if it has not yet. */
  public void start() {
    if (!started.get() && !closed && started.compareAndSet(false, true)) {
      thread.start();
    }
  }

  /**
   * The open connection; waits for it if there is none.
   *
   * @throws TransportException REFUSED if no connection was ever opened and the broker gave the
   *     reason, or if this is closed; UNKNOWN if the time is over
   */
  public Connection await(Duration patience) {
    Optional<Connection> open = awaitOpen(patience, true);
    if (open.isPresent()) {
      return open.get();
    }
    if (closed) {
      throw new TransportException(
          Verdict.REFUSED, "The transport to " + connections.target() + " is closed");
    }
    Throwable seen = failure;
    if (seen instanceof TransportException ours) {
      throw new TransportException(ours.verdict(), String.valueOf(ours.getMessage()), ours);
    }
    throw ConnectFailures.failure(
        connections.target(),
        seen == null ? new IOException("no answer within " + Durations.words(patience)) : seen);
  }

  /** The open connection, if there is one within this time. An interrupt ends the wait. */
  public Optional<Connection> awaitOpen(Duration patience) {
    return awaitOpen(patience, false);
  }

  /** Waits until the connection opens, ends or is closed, at most this long. */
  public void awaitChange(Duration patience) {
    changed.await(changed.rings(), patience.toNanos());
  }

  private Optional<Connection> awaitOpen(Duration patience, boolean untilRefused) {
    changed.awaitWhile(
        () -> !isOpen() && !closed && !(untilRefused && refusedForGood()), patience.toNanos());
    OpenConnection open = current;
    return open != null && open.connection().isOpen()
        ? Optional.of(open.connection())
        : Optional.empty();
  }

  /** Why the broker blocks publishers, in its words; null if it does not. */
  public @Nullable String blocked() {
    return state.blocked();
  }

  /** Opens another connection for a short time; {@link #letGo} closes it. */
  public OpenConnection another(String purpose) throws IOException {
    return connections.connect(purpose, new WriteBatch());
  }

  /** Closes a connection that {@link #another} opened. */
  public void letGo(OpenConnection open) {
    connections.letGo(open);
  }

  public ChannelBudget budget() {
    return connections.budget();
  }

  /** The combined writes of the publishing thread on this connection. */
  public WriteBatch writes() {
    return writes;
  }

  /** The connection that was opened last, which may have ended; null before the first. */
  public @Nullable OpenConnection latest() {
    return current;
  }

  /**
   * Ends a connection at once, even if a thread is blocked in a write; another one is opened.
   *
   * @param why for the log
   */
  public void cut(OpenConnection stuck, String why) {
    if (stuck.connection().isOpen()) {
      log.warn("Cutting the connection to {} for {}: {}", stuck.host(), role, why);
    }
    Threads.runInBackground("bowline-rabbitmq-cut", stuck::cut);
  }

  /** Why sends wait, for error messages. */
  public Trouble trouble() {
    String reason = state.blocked();
    if (reason != null) {
      return new Trouble(true, " while the broker blocked publishers: " + reason);
    }
    return new Trouble(
        false, isOpen() ? "" : " without a connection: " + RabbitVerdicts.describe(failure));
  }

  /** Closes the connection within the connect timeout. Further calls have no effect. */
  void close() {
    closed = true;
    changed.ring();
    OpenConnection last = current;
    if (last != null) {
      connections.letGo(last);
    }
  }

  private void supervise() {
    int failures = 0;
    while (!closed) {
      OpenConnection opened = open();
      failures = opened == null ? failures + 1 : 0;
      if (opened == null) {
        pause(RECONNECT.delayAfter(failures, ThreadLocalRandom.current()));
      } else {
        use(opened);
      }
    }
  }

  private @Nullable OpenConnection open() {
    try {
      return connections.connect(role, writes);
    } catch (IOException | RuntimeException e) {
      state.cannotConnect(e);
      failure = e;
      changed.ring();
      return null;
    }
  }

  /** Publishes the connection to waiting threads, and returns when it has ended. */
  private void use(OpenConnection opened) {
    Connection connection = opened.connection();
    connection.addBlockedListener(state::blocked, this::unblocked);
    boolean again = current != null;
    current = opened;
    changed.ring();
    state.connected(opened.host(), again);
    connection.addShutdownListener(this::gone);
    while (!changed.awaitWhile(() -> isOpen() && !closed, Long.MAX_VALUE)) {
      ignoreInterrupt();
    }
    state.over();
    if (closed) {
      connections.letGo(opened);
    } else if (budget().ended(connection.getCloseReason())) {
      pause(ChannelBudget.RECOUNT);
    }
  }

  private void gone(ShutdownSignalException reason) {
    boolean lost = !closed;
    failure = reason;
    changed.ring();
    if (lost) {
      state.lost(reason);
    }
  }

  private void unblocked() {
    state.unblocked();
    changed.ring();
  }

  private void pause(Duration time) {
    if (!changed.awaitWhile(() -> !closed, time.toNanos())) {
      ignoreInterrupt();
    }
  }

  /**
   * Clears the interrupt flag: only closing ends the reconnecting thread, which would not pause
   * with the flag set.
   */
  private static void ignoreInterrupt() {
    Thread.interrupted();
  }

  public boolean isOpen() {
    OpenConnection open = current;
    return open != null && open.connection().isOpen();
  }

  /**
   * Whether the first connection was refused, so that waiting is useless: a retry would only
   * repeat, for example, a wrong password.
   */
  private boolean refusedForGood() {
    Throwable seen = failure; // read first: a later failure may follow a connect
    return seen != null
        && current == null
        && (seen instanceof TransportException
            || ConnectFailures.row(seen).verdict() == Verdict.REFUSED);
  }
}
