// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Purging;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the expired rows of one store in the background, on threads that all stores share. A pass
 * uses one connection at a time, and does not rest until nothing is left, since a purge that rests
 * can be outrun. Thread-safe.
 *
 * <p>A store that can be closed starts passes by a {@linkplain #every timer}. The others start them
 * when they are {@linkplain #used used}, so that nothing outlives such a store.
 *
 * <p>On a saturated database, many handlers can still add rows faster than one connection deletes
 * them. So a purge that falls behind while it works {@linkplain #throttle throttles} them. One that
 * catches up, as after a downtime, does not.
 */
public final class Purge implements Purging, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Purge.class);

  /** The time between two passes, unless the store has a setting for it: 1 min. */
  public static final Duration EVERY = Duration.ofMinutes(1);

  /** The first pass is early, so that a process that runs briefly purges too. */
  private static final Duration FIRST_AFTER = Duration.ofSeconds(10);

  /**
   * After this many uses of the store, the first pass starts even before its delay is over: 256.
   */
  public static final int FIRST_AFTER_USES = 256;

  /** Writers are throttled once the lag has grown by this much without a rest: 10 min. */
  private static final Duration LATE = Duration.ofMinutes(10);

  /** How many rows throttled writers may add for each deleted one, so that the purge catches up. */
  private static final double ADDED_PER_DELETED = 0.8;

  /**
   * How long after a step throttled writers wait for the next one, so that a stuck purge does not
   * stop them: 1 s.
   */
  private static final long LONGEST_WAIT_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * Purges have several threads, so that an unresponsive database does not delay the purge of
   * another.
   */
  private static final int MOST_THREADS = 4;

  private static final ScheduledExecutorService THREADS =
      Threads.timer("bowline-purge", MOST_THREADS, Duration.ofSeconds(10));

  private final List<Job> jobs = new CopyOnWriteArrayList<>();
  private final OncePerMinute warnings = new OncePerMinute();
  private final AtomicInteger usesLeft = new AtomicInteger(FIRST_AFTER_USES);
  private volatile long due = System.nanoTime() + FIRST_AFTER.toNanos();

  /** The jobs that the current pass has not finished. The first one is running. */
  private final Queue<Job> unfinished = new ArrayDeque<>();

  private volatile long throttledUntil = System.nanoTime();

  /** The rows that throttled writers may add before the next step. */
  private double allowance;

  private @Nullable Future<?> timer;
  private boolean closed;

  /** Deletes some expired rows in one transaction. It is never called concurrently. */
  public interface Task {
    Step next();
  }

  /**
   * The result of one transaction.
   *
   * @param foreign the rows of other owners that it has read past
   * @param more whether the pass continues
   * @param lag how long ago the oldest remaining row expired
   */
  public record Step(int deleted, int foreign, boolean more, Duration lag) {
    public static final Step DONE = new Step(0, false, Duration.ZERO);

    public Step(int deleted, boolean more, Duration lag) {
      this(deleted, 0, more, lag);
    }
  }

  /** Adds a task to the following passes. */
  public Purge add(String table, Task task) {
    jobs.add(new Job(table, task));
    return this;
  }

  /** Starts a pass at this interval, until the purge is closed. */
  public synchronized Purge every(Duration interval) {
    timer = Threads.repeat(THREADS, interval, this::start);
    return this;
  }

  /** Starts a pass if one is due. It never waits for the database. */
  public void used() {
    long now = System.nanoTime();
    if (now - due >= 0 || (usesLeft.get() > 0 && usesLeft.decrementAndGet() == 0)) {
      due = now + EVERY.toNanos();
      usesLeft.set(0);
      start();
    }
  }

  /**
   * Called before this many rows are added, without a connection. Waits for at most 1 s, and only
   * while the purge is outrun, makes progress, and is slower than the writers.
   */
  public void throttle(int rows) {
    long until = throttledUntil;
    if (until - System.nanoTime() > 0) {
      awaitAllowance(rows, until);
    }
  }

  private synchronized void awaitAllowance(int rows, long until) {
    try {
      while (allowance <= 0 && !unfinished.isEmpty() && until - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, until - System.nanoTime());
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    allowance -= rows;
  }

  private synchronized void start() {
    boolean idle = unfinished.isEmpty();
    jobs.stream().filter(job -> !unfinished.contains(job)).forEach(unfinished::add);
    if (idle) {
      proceed();
    }
  }

  /** Each step is queued anew, so that a large backlog keeps no other purge from its thread. */
  private synchronized void proceed() {
    Job job = unfinished.peek();
    if (job != null && !closed) {
      THREADS.execute(() -> finished(job.step()));
    }
  }

  private synchronized void finished(Step step) {
    Job job = unfinished.remove();
    if (step.more) {
      unfinished.add(job);
    }
    if (unfinished.isEmpty()) {
      allowance = 0;
    } else if (job.lost.compareTo(LATE) > 0) {
      // Foreign rows count, or writers would be held to their small part of a shared table.
      int passed = step.deleted + step.foreign;
      if (passed > 0) {
        allowance = Math.min(allowance, 0) + ADDED_PER_DELETED * passed;
      }
      if (step.deleted > 0) {
        throttledUntil = System.nanoTime() + LONGEST_WAIT_NANOS;
      }
    }
    notifyAll();
    proceed();
  }

  @Override
  public Duration purgeLag() {
    return jobs.stream().map(job -> job.lag).max(Duration::compareTo).orElse(Duration.ZERO);
  }

  /** A running transaction is not interrupted, because H2 would close its file. */
  @Override
  public synchronized void close() {
    closed = true;
    if (timer != null) {
      timer.cancel(false);
    }
    jobs.clear(); // a consumer that outlives the store must not report its last lag for ever
  }

  private final class Job {
    private final String table;
    private final Task task;
    private volatile Duration lag = Duration.ZERO;

    /** How much the lag has grown from step to step, less what it has shrunk since. */
    private Duration lost = Duration.ZERO;

    private boolean resting = true;
    private boolean failing;
    private long attempted;

    Job(String table, Task task) {
      this.table = table;
      this.task = task;
    }

    /**
     * Runs one step of the task, and updates the lag. While steps fail, the lag grows with the
     * elapsed time.
     */
    Step step() {
      long now = System.nanoTime();
      try {
        Step step = task.next();
        Duration change = step.lag.minus(lag);
        lost = resting && !change.isNegative() ? lost : lost.plus(change);
        lost = lost.isNegative() ? Duration.ZERO : lost;
        resting = !step.more;
        lag = step.lag;
        failing = false;
        return step;
      } catch (RuntimeException | Error failure) {
        lag = Duration.ofNanos(failing ? now - attempted : 0).plus(lag);
        failing = true;
        resting = true;
        if (warnings.allows(table)) {
          log.warn(
              "Expired rows of table {} could not be deleted, so it grows until a later attempt"
                  + " succeeds. Logged at most once a minute",
              table,
              failure);
        }
        return Step.DONE;
      } finally {
        attempted = now;
      }
    }
  }
}
