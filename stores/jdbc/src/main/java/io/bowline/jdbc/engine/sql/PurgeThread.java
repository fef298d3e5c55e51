// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes old rows in the background: few at a time, with pauses of several times that duration, so
 * that the load is small. Thread-safe.
 */
public final class PurgeThread implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PurgeThread.class);

  /** How many rows are deleted in one transaction: 1,000. */
  public static final int ROWS_AT_ONCE = 1_000;

  /** The length of a pause: 4 times that of the transaction before it. */
  private static final int REST = 4;

  private final String what;
  private final IntSupplier some;
  private final long everyNanos;
  private final OncePerMinute warnings = new OncePerMinute();
  private final ScheduledThreadPoolExecutor thread;

  /**
   * Starts the thread.
   *
   * @param what where the rows are, for the log: {@code "the inbox of group a"}
   * @param some deletes some rows; returns {@link #ROWS_AT_ONCE} if more may follow, or else less
   * @param every the pause after fewer rows were found
   */
  public PurgeThread(String threadName, String what, IntSupplier some, Duration every) {
    this.what = what;
    this.some = some;
    this.everyNanos = every.toNanos();
    this.thread = new ScheduledThreadPoolExecutor(1, Threads.daemons(threadName));
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    next(everyNanos);
  }

  private void next(long nanos) {
    if (!thread.isShutdown()) {
      var unused = thread.schedule(this::turn, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private void turn() {
    long begun = System.nanoTime();
    boolean more = false;
    try {
      more = some.getAsInt() == ROWS_AT_ONCE;
    } catch (RuntimeException | Error failure) {
      if (warnings.allows("purge")) {
        log.warn(
            "Old rows of {} could not be deleted; retrying in {} s. Until then the table grows."
                + " Logged at most once a minute",
            what,
            TimeUnit.NANOSECONDS.toSeconds(everyNanos),
            failure);
      }
    } finally {
      next(more ? REST * (System.nanoTime() - begun) : everyNanos);
    }
  }

  @Override
  public void close() {
    thread.shutdown(); // no interrupt: H2 closes its file when a writing thread is interrupted
  }
}
