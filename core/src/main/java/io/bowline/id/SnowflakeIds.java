// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import io.bowline.id.engine.IdClocks;
import io.bowline.id.engine.SnowflakeBits;
import io.bowline.id.engine.Worker;
import io.bowline.id.engine.WorkerHold;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates Snowflake ids as decimal numbers: a sign bit of 0, 41 bits for the milliseconds since
 * {@link #EPOCH}, 10 bits for the worker id, and 12 bits that count within a millisecond.
 * Thread-safe.
 *
 * <pre>{@code
 * try (SnowflakeIds ids = SnowflakeIds.leased(leases).open()) {
 *   ReliableProducer producer = bowline.producer("trade-service").ids(ids).open();
 * }
 * }</pre>
 *
 * <p>The ids of one object increase, as numbers and, until 2084, as texts: all have 19 digits. If
 * the clock is set back, callers wait until it has caught up, at most {@link
 * SnowflakeBuilder#maxWait}; if that would take longer, they get an exception at once, since an id
 * could repeat. After 4,096 ids in one millisecond, callers wait for the next.
 *
 * <p>Two processes with the same worker id would generate the same ids. {@link #leased} prevents
 * that by a store; with {@link #worker} you must prevent it yourself.
 */
public final class SnowflakeIds implements MessageIds, AutoCloseable {
  /** The start of the time in ids: the beginning of 2015. Its 41 bits end in September 2084. */
  public static final Instant EPOCH = Instant.ofEpochMilli(SnowflakeBits.EPOCH_MILLIS);

  /** The number of worker ids: 1,024. */
  public static final int WORKERS = SnowflakeBits.WORKERS;

  private static final long CLOSED = Long.MAX_VALUE;
  private static final long NOT_NOW = -1;

  /**
   * The pause between two checks of the clock: 1 ms, or 50 µs if only the next millisecond is
   * needed.
   */
  private static final long PAUSE = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long SHORT_PAUSE = TimeUnit.MICROSECONDS.toNanos(50);

  private final Worker worker;
  private final IdClocks time;
  private final Duration maxWait;
  private final AtomicLong lastTick = new AtomicLong(SnowflakeBits.NONE);

  SnowflakeIds(Worker worker, IdClocks time, Duration maxWait) {
    this.worker = worker;
    this.time = time;
    this.maxWait = maxWait;
  }

  /**
   * Configures ids with a fixed worker id, which no other process may use. The times of its ids are
   * not stored, so a process repeats ids if its clock is behind the end of the previous one when it
   * starts.
   *
   * @param worker from 0 to 1,023
   * @throws IllegalArgumentException if it is not
   */
  public static SnowflakeBuilder worker(int worker) {
    WorkerRange one = new WorkerRange(worker, worker);
    return new SnowflakeBuilder(null, one);
  }

  /** Configures ids with a worker id that a store leases to one process at a time. */
  public static SnowflakeBuilder leased(WorkerLeases store) {
    return new SnowflakeBuilder(store, WorkerRange.ALL);
  }

  /**
   * The time in an id, in milliseconds since 1970 by the clock of its process; empty if it is not a
   * Snowflake id.
   */
  public static OptionalLong millis(String id) {
    long number = number(id);
    return number < 0
        ? OptionalLong.empty()
        : OptionalLong.of(SnowflakeBits.millisOf(number) + SnowflakeBits.EPOCH_MILLIS);
  }

  /** The worker id in an id; empty if it is not a Snowflake id. */
  public static OptionalInt workerOf(String id) {
    long number = number(id);
    return number < 0 ? OptionalInt.empty() : OptionalInt.of(SnowflakeBits.workerOf(number));
  }

  private static long number(String id) {
    try {
      return Long.parseLong(id);
    } catch (NumberFormatException another) {
      return -1;
    }
  }

  @Override
  public String next() {
    return next(maxWait);
  }

  @Override
  public String next(Duration longest) {
    long id = generate();
    return Long.toString(id == NOT_NOW ? drawPatiently(longest) : id);
  }

  /** Returns an id, or {@link #NOT_NOW} if the clock or the worker id does not allow one. */
  private long generate() {
    while (true) {
      WorkerHold hold = worker.hold();
      long last = lastTick.get();
      long now = time.millis();
      long next = SnowflakeBits.after(Math.max(last, hold.floor()), now);
      if (next == SnowflakeBits.WAIT || now > hold.upTo()) {
        return NOT_NOW;
      }
      if (lastTick.compareAndSet(last, next)) {
        // Checked after the clock was read, so that a process which was paused in between cannot
        // use a worker id that another one has by now.
        return worker.lasts(hold) ? SnowflakeBits.id(next, hold.worker()) : NOT_NOW;
      }
    }
  }

  private long drawPatiently(Duration longest) {
    Duration most = longest.compareTo(maxWait) < 0 ? longest : maxWait;
    long began = time.nanos().getAsLong();
    while (true) {
      long left = most.toNanos() - (time.nanos().getAsLong() - began);
      long behind = checkHope(left, most);
      time.pause().accept(Math.min(left, behind == 1 ? SHORT_PAUSE : PAUSE));
      long id = generate();
      if (id != NOT_NOW) {
        return id;
      }
    }
  }

  /**
   * Checks whether an id may be possible within this many nanoseconds.
   *
   * @return the number of milliseconds by which the clock must advance first
   */
  private long checkHope(long left, Duration most) {
    long last = lastTick.get();
    if (last == CLOSED) {
      throw new IdsUnavailable(
          "Generating a Snowflake id: these ids were closed. Close them after the producers that"
              + " use them",
          null);
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new IdsUnavailable(
          "Generating a Snowflake id: the thread was interrupted while it waited", null);
    }
    WorkerHold hold = worker.hold();
    long now = time.millis();
    long behind = SnowflakeBits.behind(Math.max(last, hold.floor()), now);
    if (now < 0 || now >= SnowflakeBits.END_MILLIS) {
      throw outOfTime();
    }
    if (behind > 0) {
      if (behind > TimeUnit.NANOSECONDS.toMillis(left)) {
        throw clockBehind(hold, behind, most);
      }
    } else {
      worker.hurry();
      if (left <= 0) {
        throw notHeld(hold, now);
      }
    }
    return behind;
  }

  private IdsUnavailable outOfTime() {
    return new IdsUnavailable(
        "Generating a Snowflake id: the clock is at "
            + time.clock().instant()
            + ", but such ids only cover 69 years from "
            + EPOCH
            + ". Correct the clock",
        null);
  }

  private IdsUnavailable clockBehind(WorkerHold hold, long behind, Duration most) {
    if (behind == 1) {
      return new IdsUnavailable(
          "Generating a Snowflake id of worker "
              + hold.worker()
              + ": all ids of this millisecond are used, and the next one did not begin within "
              + most,
          null);
    }
    return new IdsUnavailable(
        "Generating a Snowflake id of worker "
            + hold.worker()
            + ": the clock is at "
            + time.clock().instant()
            + ", "
            + behind
            + " ms before the next id, so it was set back, and does not catch up within "
            + most
            + ". An id generated now could be a duplicate. Correct the clock, or wait that long",
        null);
  }

  private IdsUnavailable notHeld(WorkerHold hold, long now) {
    String seen =
        now > hold.upTo()
            ? "the clock jumped ahead to "
                + time.clock().instant()
                + ", beyond the time in its lease, and the lease was not renewed yet"
            : "its lease was not renewed in time, so another process may have it";
    return new IdsUnavailable(
        "Generating a Snowflake id of worker "
            + hold.worker()
            + ": "
            + seen
            + ". Retrying in the background; check the store of the leases",
        null);
  }

  /** Stops generating ids, and returns a leased worker id. Further calls have no effect. */
  @Override
  public void close() {
    long last = lastTick.getAndSet(CLOSED);
    if (last != CLOSED) {
      worker.close(last);
    }
  }
}
