// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.RabbitVerdicts.Trouble;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection, which a separate thread reopens until it is closed. The client's own recovery is
 * disabled, because it lets publishers use a channel before confirms are enabled again, and drops
 * acknowledgements of the previous connection. Thread-safe.
 */
final class SupervisedConnection {
  private static final Logger log = LoggerFactory.getLogger(SupervisedConnection.class);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

  private final RabbitConnections connections;
  private final String role;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Thread thread;
  private final ConnectionLog state;
  private final WriteBatch writes = new WriteBatch();
  private volatile @Nullable OpenConnection current;
  private @Nullable Throwable failure;
  private boolean reachedOnce;
  private boolean started;
  private volatile boolean closed;
  private long changes;

  SupervisedConnection(RabbitConnections connections, String role) {
    this.connections = connections;
    this.role = role;
    this.state = new ConnectionLog(role, connections.target(), connections.events());
    this.thread = new Thread(this::supervise, "bowline-rabbitmq-" + role);
    thread.setDaemon(true);
  }

  /** Starts connecting, if it has not yet. */
  void start() {
    lock.lock();
    try {
      if (!started && !closed) {
        started = true;
        thread.start();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * The open connection; waits for it if there is none.
   *
   * @throws TransportException REFUSED if no connection was ever opened and the broker gave the
   *     reason, or if this is closed; UNKNOWN if the time is over
   */
  Connection await(Duration patience) {
    Optional<Connection> open = awaitOpen(patience, true);
    if (open.isPresent()) {
      return open.get();
    }
    lock.lock();
    try {
      if (closed) {
        throw new TransportException(
            Verdict.REFUSED, "The transport to " + connections.target() + " is closed");
      }
      IOException silence = new IOException("no answer within " + patience);
      throw ConnectFailures.failure(connections.target(), failure == null ? silence : failure);
    } finally {
      lock.unlock();
    }
  }

  /** The open connection, if there is one within this time. An interrupt ends the wait. */
  Optional<Connection> awaitOpen(Duration patience) {
    return awaitOpen(patience, false);
  }

  /** Waits until the connection opens, ends or is closed, at most this long. */
  void awaitChange(Duration patience) {
    long left = patience.toNanos();
    lock.lock();
    try {
      long before = changes;
      while (changes == before && left > 0) {
        left = changed.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
  }

  private Optional<Connection> awaitOpen(Duration patience, boolean untilRefused) {
    long left = patience.toNanos();
    lock.lock();
    try {
      while (!isOpen() && !closed && left > 0 && !(untilRefused && refusedForGood())) {
        left = changed.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
    OpenConnection open = current;
    return open != null && open.connection().isOpen()
        ? Optional.of(open.connection())
        : Optional.empty();
  }

  /** Why the broker blocks publishers, in its words; null if it does not. */
  @Nullable String blocked() {
    return state.blocked();
  }

  /** Opens another connection for a short time; {@link #letGo} closes it. */
  OpenConnection another(String purpose) throws IOException {
    return connections.connect(purpose, new WriteBatch());
  }

  /** Closes a connection that {@link #another} opened. */
  void letGo(OpenConnection open) {
    connections.letGo(open);
  }

  /** The combined writes of the publishing thread on this connection. */
  WriteBatch writes() {
    return writes;
  }

  /** The connection that was opened last, which may have ended; null before the first. */
  @Nullable OpenConnection latest() {
    return current;
  }

  /**
   * Ends a connection at once, even if a thread is blocked in a write; another one is opened.
   *
   * @param why for the log
   */
  void cut(OpenConnection stuck, String why) {
    if (stuck.connection().isOpen()) {
      log.warn("Cutting the connection to {} for {}: {}", stuck.host(), role, why);
    }
    RabbitConnections.inBackground("bowline-rabbitmq-cut", stuck::cut);
  }

  /** Why sends wait, for error messages. */
  Trouble trouble() {
    String reason = state.blocked();
    if (reason != null) {
      return new Trouble(true, " while the broker blocked publishers: " + reason);
    }
    lock.lock();
    try {
      return new Trouble(
          false, isOpen() ? "" : " without a connection: " + RabbitVerdicts.describe(failure));
    } finally {
      lock.unlock();
    }
  }

  /** Closes the connection within the connect timeout. Further calls have no effect. */
  void close() {
    lock.lock();
    try {
      closed = true;
      signalAll();
    } finally {
      lock.unlock();
    }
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
        pause(failures);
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
      lock.lock();
      try {
        failure = e;
        signalAll();
      } finally {
        lock.unlock();
      }
      return null;
    }
  }

  /** Publishes the connection to waiting threads, and returns when it has ended. */
  private void use(OpenConnection opened) {
    Connection connection = opened.connection();
    connection.addBlockedListener(state::blocked, this::unblocked);
    boolean again;
    lock.lock();
    try {
      again = reachedOnce;
      current = opened;
      reachedOnce = true;
      signalAll();
    } finally {
      lock.unlock();
    }
    state.connected(opened.host(), again);
    connection.addShutdownListener(this::gone);
    lock.lock();
    try {
      while (isOpen() && !closed) {
        changed.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
    state.over();
    if (closed) {
      connections.letGo(opened);
    }
  }

  private void gone(ShutdownSignalException reason) {
    boolean lost;
    lock.lock();
    try {
      failure = reason;
      lost = !closed;
      signalAll();
    } finally {
      lock.unlock();
    }
    if (lost) {
      state.lost(reason);
    }
  }

  private void unblocked() {
    state.unblocked();
    lock.lock();
    try {
      signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void pause(int failures) {
    long bound =
        Math.min(LONGEST_PAUSE.toNanos(), FIRST_PAUSE.toNanos() << Math.min(failures - 1, 10));
    // Half of the pause is random, so that clients do not all reconnect to a restarted broker at
    // once.
    long left = bound / 2 + ThreadLocalRandom.current().nextLong(bound / 2);
    lock.lock();
    try {
      while (!closed && left > 0) {
        left = changed.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      // This thread is only interrupted to end the pause.
    } finally {
      lock.unlock();
    }
  }

  /** With the lock held. */
  private void signalAll() {
    changes++;
    changed.signalAll();
  }

  boolean isOpen() {
    OpenConnection open = current;
    return open != null && open.connection().isOpen();
  }

  /** Stops waiting, because retrying would only repeat a wrong password. */
  private boolean refusedForGood() {
    return !reachedOnce
        && failure != null
        && ConnectFailures.row(failure).verdict() == Verdict.REFUSED;
  }
}
