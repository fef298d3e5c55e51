// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.statement;

import io.bowline.engine.Threads;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time limit of a statement. The drivers of PostgreSQL and MySQL enforce theirs by a request on
 * a new connection, and wait for that request even after the statement's own connection has failed.
 * On a silent host this adds their connect timeout to the network timeout. So the request is sent
 * from here, and awaited only if the connection is still usable.
 */
public final class StatementTimeoutProxy implements InvocationHandler {
  private static final Logger log = LoggerFactory.getLogger(StatementTimeoutProxy.class);

  /** The most requests to cancel that are in progress at once; further ones wait. */
  private static final int MAX_CANCEL_THREADS = 4;

  /** How long an idle thread is kept, in seconds. */
  private static final int THREAD_KEEP_ALIVE_SECONDS = 10;

  private static final ScheduledExecutorService TIMER =
      Threads.newTimer(
          "bowline-statement-timeout",
          MAX_CANCEL_THREADS,
          Duration.ofSeconds(THREAD_KEEP_ALIVE_SECONDS));

  /**
   * An empty task that is due before any timeout. The timer's thread is woken for each task that
   * becomes the first of its queue, which without this one would be nearly every statement.
   */
  private static volatile Future<?> noOpTaskAtQueueHead = CompletableFuture.completedFuture(true);

  private final Connection connection;
  private final PreparedStatement statement;
  private final CancelRequest cancelRequest;
  private final int timeoutSeconds;

  /** Asks the server to cancel a running statement, and waits for its answer. */
  public interface CancelRequest {
    void send() throws Exception;
  }

  private StatementTimeoutProxy(
      Connection connection,
      PreparedStatement statement,
      CancelRequest cancelRequest,
      int timeoutSeconds) {
    this.connection = connection;
    this.statement = statement;
    this.cancelRequest = cancelRequest;
    this.timeoutSeconds = timeoutSeconds;
  }

  /**
   * The statement, each execution of which fails after this many seconds.
   *
   * @param cancel how to cancel it; empty to leave the limit to the driver
   */
  public static PreparedStatement withTimeout(
      Connection connection,
      PreparedStatement statement,
      Optional<CancelRequest> cancel,
      int seconds)
      throws SQLException {
    if (cancel.isEmpty()) {
      statement.setQueryTimeout(seconds);
      return statement;
    }
    return (PreparedStatement)
        Proxy.newProxyInstance(
            StatementTimeoutProxy.class.getClassLoader(),
            new Class<?>[] {PreparedStatement.class},
            new StatementTimeoutProxy(connection, statement, cancel.get(), seconds));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
      throws Throwable {
    if (!method.getName().startsWith("execute")) {
      return invokeStatement(method, args);
    }
    TimeoutTask timeout = new TimeoutTask();
    Future<?> scheduled = schedule(timeout, timeoutSeconds);
    try {
      return invokeStatement(method, args);
    } finally {
      scheduled.cancel(false);
      timeout.disarmOrAwaitCancel();
    }
  }

  private static Future<?> schedule(Runnable timeout, int seconds) {
    if (noOpTaskAtQueueHead.isDone()) {
      noOpTaskAtQueueHead = TIMER.schedule(() -> {}, 1, TimeUnit.SECONDS);
    }
    return TIMER.schedule(timeout, seconds, TimeUnit.SECONDS);
  }

  private @Nullable Object invokeStatement(Method method, @Nullable Object @Nullable [] args)
      throws Throwable {
    try {
      return method.invoke(statement, args);
    } catch (InvocationTargetException failure) {
      throw failure.getCause() == null ? failure : failure.getCause();
    }
  }

  /** Cancels one execution of the statement when its time is over. */
  private final class TimeoutTask implements Runnable {
    private final AtomicBoolean firedOrDisarmed = new AtomicBoolean();
    private final CompletableFuture<Boolean> cancelFinished = new CompletableFuture<>();

    @Override
    public void run() {
      try {
        if (firedOrDisarmed.compareAndSet(false, true)) {
          cancelRequest.send();
        }
      } catch (Exception failure) {
        log.debug("A statement could not be cancelled after {} s", timeoutSeconds, failure);
      } finally {
        cancelFinished.complete(true);
      }
    }

    /**
     * Disarms the timeout, or waits for its cancel request: a request that is still on its way
     * would cancel the next statement of the connection.
     */
    void disarmOrAwaitCancel() throws SQLException {
      if (!firedOrDisarmed.compareAndSet(false, true) && !connection.isClosed()) {
        cancelFinished.join();
      }
    }
  }
}
