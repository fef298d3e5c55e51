// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import io.bowline.id.engine.IdClocks;
import io.bowline.id.engine.SnowflakeBits;
import io.bowline.id.engine.WorkerIdGrant;
import io.bowline.id.engine.WorkerIdSource;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates Snowflake ids as decimal numbers with a prefix: a sign bit of 0, 41 bits for the
 * milliseconds since {@link #EPOCH}, 10 bits for the worker id, and 12 bits that count within a
 * millisecond. Thread-safe.
 *
 * <pre>{@code
 * try (SnowflakeIds ids = SnowflakeIds.leased(leases).prefix("shop-").open()) {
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
  public static final int WORKERS = SnowflakeBits.WORKER_ID_COUNT;

  private static final int DIGITS = 19;
  private static final long CLOSED_TICK = Long.MAX_VALUE;
  private static final long NO_ID_AVAILABLE = -1;

  /**
   * The pause between two checks of the clock: 1 ms, or 50 µs if only the next millisecond is
   * needed.
   */
  private static final long CLOCK_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long NEXT_MILLISECOND_POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  private final WorkerIdSource workerIdSource;
  private final IdClocks clocks;
  private final Duration maxWait;
  private final String prefix;
  private final AtomicLong lastTimestampAndCount = new AtomicLong(SnowflakeBits.NO_TICK);

  SnowflakeIds(WorkerIdSource workerIdSource, IdClocks clocks, Duration maxWait, String prefix) {
    this.prefix = prefix;
    this.workerIdSource = workerIdSource;
    this.clocks = clocks;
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

  /**
   * Configures ids with a worker id that a store leases to one process at a time. Senders with the
   * same {@linkplain SnowflakeBuilder#prefix prefix} must lease from one store under one name, or
   * have separate {@linkplain SnowflakeBuilder#workers ranges}.
   */
  public static SnowflakeBuilder leased(WorkerLeases store) {
    return new SnowflakeBuilder(store, WorkerRange.ALL);
  }

  /**
   * The time in an id, in milliseconds since 1970 by the clock of its process; empty if it is not a
   * Snowflake id.
   */
  public static OptionalLong millis(String id) {
    long number = parseId(id);
    return number < 0
        ? OptionalLong.empty()
        : OptionalLong.of(SnowflakeBits.millisOf(number) + SnowflakeBits.EPOCH_MILLIS);
  }

  /** The worker id in an id; empty if it is not a Snowflake id. */
  public static OptionalInt workerOf(String id) {
    long number = parseId(id);
    return number < 0 ? OptionalInt.empty() : OptionalInt.of(SnowflakeBits.workerOf(number));
  }

  private static long parseId(String id) {
    try {
      return Long.parseLong(id.substring(Math.max(0, id.length() - DIGITS)));
    } catch (NumberFormatException _) {
      return -1;
    }
  }

  @Override
  public String next() {
    return next(maxWait);
  }

  @Override
  public String next(Duration timeout) {
    long id = tryGenerateId();
    return prefix + (id == NO_ID_AVAILABLE ? awaitNextId(timeout) : id);
  }

  /**
   * Returns an id, or {@link #NO_ID_AVAILABLE} if the clock or the worker id does not allow one.
   */
  private long tryGenerateId() {
    while (true) {
      WorkerIdGrant hold = workerIdSource.currentGrant();
      long last = lastTimestampAndCount.get();
      long now = clocks.millisSinceIdEpoch();
      long next = SnowflakeBits.nextTick(Math.max(last, hold.lastTickBeforeLease()), now);
      if (next == SnowflakeBits.WAIT_FOR_CLOCK || now > hold.lastUsableMillis()) {
        return NO_ID_AVAILABLE;
      }
      if (lastTimestampAndCount.compareAndSet(last, next)) {
        // Checked after the clock was read, so that a process which was paused in between cannot
        // use a worker id that another one has by now.
        return workerIdSource.isStillLeased(hold)
            ? SnowflakeBits.composeId(next, hold.workerId())
            : NO_ID_AVAILABLE;
      }
    }
  }

  private long awaitNextId(Duration timeout) {
    Duration most = timeout.compareTo(maxWait) < 0 ? timeout : maxWait;
    long began = clocks.nanoClock().getAsLong();
    while (true) {
      long left = most.toNanos() - (clocks.nanoClock().getAsLong() - began);
      long behind = requireIdPossibleWithin(left, most);
      clocks
          .sleepNanos()
          .accept(Math.min(left, behind == 1 ? NEXT_MILLISECOND_POLL_NANOS : CLOCK_POLL_NANOS));
      long id = tryGenerateId();
      if (id != NO_ID_AVAILABLE) {
        return id;
      }
    }
  }

  /**
   * Checks whether an id may be possible within this many nanoseconds.
   *
   * @return the number of milliseconds by which the clock must advance first
   */
  private long requireIdPossibleWithin(long leftNanos, Duration timeout) {
    long last = lastTimestampAndCount.get();
    if (last == CLOSED_TICK) {
      throw new IdsUnavailable(
          "Generating a Snowflake id: these ids were closed. Close them after the producers that"
              + " use them",
          null);
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new IdsUnavailable(
          "Generating a Snowflake id: the thread was interrupted while it waited", null);
    }
    WorkerIdGrant hold = workerIdSource.currentGrant();
    long now = clocks.millisSinceIdEpoch();
    long behind =
        SnowflakeBits.millisUntilNextTick(Math.max(last, hold.lastTickBeforeLease()), now);
    if (now < 0 || now >= SnowflakeBits.TIMESTAMP_LIMIT_MILLIS) {
      throw clockOutOfRangeError();
    }
    if (behind > 0) {
      if (behind > TimeUnit.NANOSECONDS.toMillis(leftNanos)) {
        throw clockBehindError(hold, behind, timeout);
      }
    } else {
      workerIdSource.requestRenewal();
      if (leftNanos <= 0) {
        throw leaseNotOwnedError(hold, now);
      }
    }
    return behind;
  }

  private IdsUnavailable clockOutOfRangeError() {
    return new IdsUnavailable(
        "Generating a Snowflake id: the clock is at "
            + clocks.clock().instant()
            + ", but such ids only cover 69 years from "
            + EPOCH
            + ". Correct the clock",
        null);
  }

  private IdsUnavailable clockBehindError(WorkerIdGrant hold, long behindMillis, Duration timeout) {
    if (behindMillis == 1) {
      return new IdsUnavailable(
          "Generating a Snowflake id of worker "
              + hold.workerId()
              + ": all ids of this millisecond are used, and the next one did not begin within "
              + timeout,
          null);
    }
    return new IdsUnavailable(
        "Generating a Snowflake id of worker "
            + hold.workerId()
            + ": the clock is at "
            + clocks.clock().instant()
            + ", "
            + behindMillis
            + " ms before the next id, so it was set back, and does not catch up within "
            + timeout
            + ". An id generated now could be a duplicate. Correct the clock, or wait that long",
        null);
  }

  private IdsUnavailable leaseNotOwnedError(WorkerIdGrant hold, long nowMillis) {
    String seen =
        nowMillis > hold.lastUsableMillis()
            ? "the clock jumped ahead to "
                + clocks.clock().instant()
                + ", beyond the time in its lease, and the lease was not renewed yet"
            : "its lease was not renewed in time, so another process may have it";
    return new IdsUnavailable(
        "Generating a Snowflake id of worker "
            + hold.workerId()
            + ": "
            + seen
            + ". Retrying in the background; check the store of the leases",
        null);
  }

  /** Stops generating ids, and returns a leased worker id. Further calls have no effect. */
  @Override
  public void close() {
    long last = lastTimestampAndCount.getAndSet(CLOSED_TICK);
    if (last != CLOSED_TICK) {
      workerIdSource.close(last);
    }
  }
}
