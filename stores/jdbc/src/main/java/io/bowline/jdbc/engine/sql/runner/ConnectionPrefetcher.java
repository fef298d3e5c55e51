// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.TracingAgent;
import io.bowline.engine.store.LeaseOwner;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the waits of one {@link LeaseOwner} short while its pool is exhausted, by queueing spare
 * requests at intervals. A connection that arrives goes to a waiting thread of the holder, or back
 * to the pool at once. Each thread also has a request of its own, so it waits no longer than it
 * would at the pool. See {@code docs/internals/decisions/busy-pools.md}. Thread-safe.
 */
final class ConnectionPrefetcher {
  private static final Logger log = LoggerFactory.getLogger(ConnectionPrefetcher.class);

  private static final String THREAD_NAME = "bowline-prefetch";

  /** A pool is exhausted while a request has waited for this long. */
  private static final Duration LONG_WAIT = Duration.ofSeconds(1);

  /** An older request shows nothing about the pool, since it may hang on a dead network. */
  private static final Duration HUNG_WAIT = Duration.ofMinutes(1);

  private static final Duration SPARE_REQUEST_INTERVAL = Duration.ofMillis(200);

  /** No spare requests are made for a holder that has needed no connection for this long. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  /** Each request takes a thread, so all holders share them. 150 fill HikariCP's wait of 30 s. */
  private static final Semaphore SPARE_REQUESTS = new Semaphore(300);

  /** Beyond this number of open requests, threads wait at the pool themselves. */
  private static final int MAX_REQUESTS = 300;

  private static final Map<LeaseOwner, Map<DataSource, ConnectionPrefetcher>> BY_HOLDER =
      new WeakHashMap<>();

  private final DataSource pool;
  private final Queue<CompletableFuture<Connection>> waiters = new ConcurrentLinkedQueue<>();

  // This object's monitor guards the following fields.
  private final List<Long> requestStartsNanos = new ArrayList<>();
  private long lastUseNanos;
  private boolean isWatching;

  /** Whether the last answer was a failure to connect, against which more requests do not help. */
  private volatile boolean isDatabaseAway;

  private ConnectionPrefetcher(DataSource pool) {
    this.pool = pool;
  }

  /** Asks the data source directly, unless the calling thread works for a holder of leases. */
  static Connection getConnection(DataSource source) throws SQLException {
    LeaseOwner holder = LeaseOwner.current().orElse(null);
    return holder == null || source instanceof ThreadBoundDataSource
        ? source.getConnection()
        : of(holder, source).borrow();
  }

  private static ConnectionPrefetcher of(LeaseOwner holder, DataSource source) {
    synchronized (BY_HOLDER) {
      return BY_HOLDER
          .computeIfAbsent(holder, _ -> new IdentityHashMap<>())
          .computeIfAbsent(source, ConnectionPrefetcher::new);
    }
  }

  /** A pool's own timeout has no state, unlike a failure to connect. */
  static boolean isPoolTimeout(SQLException failure) {
    return failure.getSQLState() == null;
  }

  private Connection borrow() throws SQLException {
    recordUse();
    if (!isExhausted()) {
      return request();
    }
    CompletableFuture<Connection> waiter = new CompletableFuture<>();
    waiters.add(waiter);
    try {
      startRequest(() -> requestAndPassOn(waiter));
      return waiter.get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      if (!waiter.cancel(false)) {
        var _ = waiter.thenAccept(this::passOn);
      }
      throw new SQLException("Interrupted while waiting for a connection", interrupted);
    } catch (ExecutionException failed) {
      throw switch (failed.getCause()) {
        case SQLException failure -> failure;
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> new SQLException(failed);
      };
    } finally {
      waiter.cancel(false); // in case its request could not be started
      waiters.removeIf(CompletableFuture::isDone);
    }
  }

  private synchronized void recordUse() {
    lastUseNanos = System.nanoTime();
    if (!isWatching) {
      Thread.ofVirtual()
          .name(THREAD_NAME)
          .start(TracingAgent.suppressed(this::makeSpareRequestsUntilIdle));
      isWatching = true;
    }
  }

  private synchronized boolean isExhausted() {
    long now = System.nanoTime();
    return !isDatabaseAway
        && requestStartsNanos.size() < MAX_REQUESTS
        && requestStartsNanos.stream()
            .map(start -> now - start)
            .anyMatch(waited -> waited > LONG_WAIT.toNanos() && waited < HUNG_WAIT.toNanos());
  }

  private Connection request() throws SQLException {
    Long start = System.nanoTime();
    synchronized (this) {
      requestStartsNanos.add(start);
    }
    try {
      Connection connection = pool.getConnection();
      isDatabaseAway = false;
      return connection;
    } catch (SQLException failure) {
      isDatabaseAway = !isPoolTimeout(failure);
      throw failure;
    } finally {
      synchronized (this) {
        requestStartsNanos.remove(start);
      }
    }
  }

  /**
   * @param owner gets the result if it still waits; null for a spare request
   */
  private void requestAndPassOn(@Nullable CompletableFuture<Connection> owner) {
    try {
      Connection connection = request();
      if (owner == null || !owner.complete(connection)) {
        passOn(connection);
      }
    } catch (Throwable failure) {
      if (owner == null || !owner.completeExceptionally(failure)) {
        log.trace("A request for a connection that no thread waits for has failed", failure);
      }
    }
  }

  private void passOn(Connection connection) {
    for (var waiter = waiters.poll(); waiter != null; waiter = waiters.poll()) {
      if (waiter.complete(connection)) {
        return;
      }
    }
    try {
      connection.close();
    } catch (SQLException | RuntimeException failure) {
      log.debug("A spare connection could not be closed", failure);
    }
  }

  private void makeSpareRequestsUntilIdle() {
    try {
      Threads.pause(Machine.REAL, LONG_WAIT);
      while (goesOnWatching()) {
        if (isExhausted() && SPARE_REQUESTS.availablePermits() > 0) {
          startRequest(this::makeSpareRequest);
        }
        Threads.pause(Machine.REAL, SPARE_REQUEST_INTERVAL);
      }
    } catch (InterruptedException | RuntimeException | Error failure) {
      synchronized (this) {
        isWatching = false; // the next use starts another thread
      }
      log.debug("The thread that requests spare connections has ended", failure);
    }
  }

  private void makeSpareRequest() {
    if (SPARE_REQUESTS.tryAcquire()) {
      requestAndPassOn(null);
      SPARE_REQUESTS.release();
    }
  }

  private synchronized boolean goesOnWatching() {
    // A use is recorded just before its request.
    Duration limit = requestStartsNanos.isEmpty() ? SPARE_REQUEST_INTERVAL : IDLE_TIMEOUT;
    isWatching = System.nanoTime() - lastUseNanos < limit.toNanos();
    return isWatching;
  }

  /**
   * Not on a virtual thread: if that found no carrier, HikariCP would wait for it with each
   * connection that the application returns. The thread inherits its holder's thread-locals.
   */
  private static void startRequest(Runnable request) {
    Threads.newDaemon(THREAD_NAME, request).start();
  }
}
