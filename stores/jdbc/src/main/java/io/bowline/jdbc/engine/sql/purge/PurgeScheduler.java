// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.purge;

import io.bowline.engine.Purging;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the expired rows of one store in the background, on threads that all stores share. A pass
 * uses one connection at a time, and does not rest until nothing is left, since a purge that rests
 * can be outrun. Thread-safe.
 *
 * <p>A store that can be closed starts passes by a {@linkplain #scheduleEvery timer}. The others
 * start them when they are {@linkplain #startPassIfDue used}, so that nothing outlives such a
 * store.
 *
 * <p>On a saturated database, many handlers can still add rows faster than one connection deletes
 * them. So a purge that falls behind while it works {@linkplain #throttleWriter throttles} them.
 * One that catches up, as after a downtime, does not.
 */
public final class PurgeScheduler implements Purging, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PurgeScheduler.class);

  /** The time between two passes, unless the store has a setting for it: 1 min. */
  public static final Duration DEFAULT_INTERVAL = Duration.ofMinutes(1);

  /**
   * The delay before the first pass over expired rows. It is short, so that a process that runs
   * briefly purges too.
   */
  private static final Duration FIRST_PASS_DELAY = Duration.ofSeconds(10);

  /**
   * After this many uses of the store, the first pass starts even before its delay is over: 256.
   */
  public static final int STORE_USES_BEFORE_FIRST_PASS = 256;

  /**
   * Writers are throttled once the purge's lag has grown by this much while the purge was running:
   * 10 min.
   */
  private static final Duration LAG_GROWTH_BEFORE_THROTTLING = Duration.ofMinutes(10);

  /** How many rows throttled writers may add for each deleted one, so that the purge catches up. */
  private static final double INSERTS_ALLOWED_PER_DELETED_ROW = 0.8;

  /**
   * How long after a step throttled writers wait for the next one, so that a stuck purge does not
   * stop them: 1 s.
   */
  private static final long MAX_THROTTLE_WAIT_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * Purges have several threads, so that an unresponsive database does not delay the purge of
   * another.
   */
  private static final int MAX_THREADS = 4;

  private static final ScheduledExecutorService SHARED_EXECUTOR =
      Threads.newTimer("bowline-purge", MAX_THREADS, Duration.ofSeconds(10));

  private final List<TrackedTask> trackedTasks = new CopyOnWriteArrayList<>();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final AtomicInteger storeUsesUntilFirstPass =
      new AtomicInteger(STORE_USES_BEFORE_FIRST_PASS);
  private volatile long nextPassNanos = System.nanoTime() + FIRST_PASS_DELAY.toNanos();

  /** The tasks that the current purge pass has not finished. The first one is running. */
  private final Queue<TrackedTask> unfinishedTasks = new ArrayDeque<>();

  private volatile long writersThrottledUntilNanos = System.nanoTime();

  /** The rows that throttled writers may add before the next step. */
  private double insertsAllowedWhileThrottled;

  private @Nullable Future<?> timer;
  private boolean closed;

  /** Deletes some expired rows in one transaction. It is never called concurrently. */
  public interface PurgeTask {
    StepResult runStep();
  }

  /**
   * The result of one transaction.
   *
   * @param skippedRowsOfOtherOwners the rows of other owners that it has read past
   * @param hasMore whether the pass continues
   * @param lag how long ago the oldest remaining row expired
   */
  public record StepResult(
      int deletedRows, int skippedRowsOfOtherOwners, boolean hasMore, Duration lag) {
    public static final StepResult DONE = new StepResult(0, false, Duration.ZERO);

    public StepResult(int deletedRows, boolean hasMore, Duration lag) {
      this(deletedRows, 0, hasMore, lag);
    }
  }

  /** Adds a task to the following passes. */
  public PurgeScheduler addTask(String table, PurgeTask task) {
    trackedTasks.add(new TrackedTask(table, task));
    return this;
  }

  /** Starts a pass at this interval, until the purge is closed. */
  public synchronized PurgeScheduler scheduleEvery(Duration interval) {
    timer = Threads.repeat(SHARED_EXECUTOR, interval, this::startPass);
    return this;
  }

  /**
   * Runs a task now instead of after the timer's first interval, which a short job never reaches.
   * Does nothing without a timer. A failure is left to the next pass to report, since others report
   * a database that is away at a start, and a job may close its pool meanwhile.
   */
  public synchronized void runEarly(PurgeTask task) {
    if (timer != null) {
      enqueue(job -> job.task.equals(task), true);
    }
  }

  /** As {@link #runEarly(PurgeTask)}, for all tasks. */
  public synchronized PurgeScheduler runAllEarly() {
    trackedTasks.forEach(job -> runEarly(job.task));
    return this;
  }

  /** Starts a pass if one is due. It never waits for the database. */
  public void startPassIfDue() {
    long now = System.nanoTime();
    if (now - nextPassNanos >= 0
        || (storeUsesUntilFirstPass.get() > 0 && storeUsesUntilFirstPass.decrementAndGet() == 0)) {
      nextPassNanos = now + DEFAULT_INTERVAL.toNanos();
      storeUsesUntilFirstPass.set(0);
      startPass();
    }
  }

  /**
   * Slows down a writer that is about to add this many rows; the writer must hold no connection.
   * Waits for at most 1 s, and only while the purge is outrun, makes progress, and is slower than
   * the writers.
   */
  public void throttleWriter(int rowsToInsert) {
    long until = writersThrottledUntilNanos;
    if (until - System.nanoTime() > 0) {
      awaitInsertAllowance(rowsToInsert, until);
    }
  }

  private synchronized void awaitInsertAllowance(int rowsToInsert, long deadlineNanos) {
    try {
      while (insertsAllowedWhileThrottled <= 0
          && !unfinishedTasks.isEmpty()
          && deadlineNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    insertsAllowedWhileThrottled -= rowsToInsert;
  }

  private void startPass() {
    enqueue(_ -> true, false);
  }

  private synchronized void enqueue(Predicate<TrackedTask> selection, boolean isEarly) {
    boolean idle = unfinishedTasks.isEmpty();
    for (TrackedTask job : trackedTasks) {
      if (selection.test(job)) {
        job.isEarly = isEarly;
        if (!unfinishedTasks.contains(job)) {
          unfinishedTasks.add(job);
        }
      }
    }
    if (idle) {
      submitNextStep();
    }
  }

  /** Each step is queued anew, so that a large backlog keeps no other purge from its thread. */
  private synchronized void submitNextStep() {
    TrackedTask job = unfinishedTasks.peek();
    if (job != null && !closed) {
      SHARED_EXECUTOR.execute(() -> onStepFinished(job.runStep()));
    }
  }

  private synchronized void onStepFinished(StepResult step) {
    TrackedTask job = unfinishedTasks.remove();
    if (step.hasMore) {
      unfinishedTasks.add(job);
    }
    if (unfinishedTasks.isEmpty()) {
      insertsAllowedWhileThrottled = 0;
    } else if (job.lagGrowth.compareTo(LAG_GROWTH_BEFORE_THROTTLING) > 0) {
      // Skipped rows of other owners count as progress. Otherwise writers that own a small part
      // of a shared table would be throttled to that part of the purge's speed.
      int passed = step.deletedRows + step.skippedRowsOfOtherOwners;
      if (passed > 0) {
        insertsAllowedWhileThrottled =
            Math.min(insertsAllowedWhileThrottled, 0) + INSERTS_ALLOWED_PER_DELETED_ROW * passed;
      }
      if (step.deletedRows > 0) {
        writersThrottledUntilNanos = System.nanoTime() + MAX_THROTTLE_WAIT_NANOS;
      }
    }
    notifyAll();
    submitNextStep();
  }

  @Override
  public Duration purgeLag() {
    return trackedTasks.stream().map(job -> job.lag).max(Duration::compareTo).orElse(Duration.ZERO);
  }

  /** Stops the purge. A running transaction is not interrupted, because H2 would close its file. */
  @Override
  public synchronized void close() {
    closed = true;
    if (timer != null) {
      timer.cancel(false);
    }
    // A consumer that outlives the store must not report its last lag for ever.
    trackedTasks.clear();
  }

  private final class TrackedTask {
    private final String table;
    private final PurgeTask task;
    private volatile Duration lag = Duration.ZERO;
    private volatile boolean isEarly;

    /** How much the lag has grown from step to step, less what it has shrunk since. */
    private Duration lagGrowth = Duration.ZERO;

    private boolean betweenPasses = true;
    private boolean lastStepFailed;
    private long lastAttemptNanos;

    TrackedTask(String table, PurgeTask task) {
      this.table = table;
      this.task = task;
    }

    /**
     * Runs one step of the task, and updates the lag. While steps fail, the lag grows with the
     * elapsed time.
     */
    StepResult runStep() {
      long now = System.nanoTime();
      try {
        StepResult step = task.runStep();
        Duration change = step.lag.minus(lag);
        lagGrowth = betweenPasses && !change.isNegative() ? lagGrowth : lagGrowth.plus(change);
        lagGrowth = lagGrowth.isNegative() ? Duration.ZERO : lagGrowth;
        betweenPasses = !step.hasMore;
        lag = step.lag;
        lastStepFailed = false;
        return step;
      } catch (RuntimeException | Error failure) {
        if (isEarly) {
          log.debug("The early purge of table {} has failed", table, failure);
          return StepResult.DONE;
        }
        lag = Duration.ofNanos(lastStepFailed ? now - lastAttemptNanos : 0).plus(lag);
        lastStepFailed = true;
        betweenPasses = true;
        throttledLog.warnFor(
            table,
            "Expired rows of table {} could not be deleted, so it grows until a later attempt"
                + " succeeds",
            table,
            failure);
        return StepResult.DONE;
      } finally {
        lastAttemptNanos = now;
      }
    }
  }
}
