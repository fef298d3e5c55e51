// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import io.bowline.id.engine.IdClocks;
import io.bowline.id.engine.LeasedWorkerIdSource;
import io.bowline.id.engine.WorkerIdSource;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Configures Snowflake ids. Not thread-safe. */
public final class SnowflakeBuilder {
  /**
   * The default {@link #maxWait}: 1 s, which covers usual corrections of a clock, such as a leap
   * second or a step of chrony or ntpd.
   */
  public static final Duration DEFAULT_MAX_WAIT = Duration.ofSeconds(1);

  /** The default {@link #lease}: 30 s. */
  public static final Duration DEFAULT_LEASE = Duration.ofSeconds(30);

  /** The default {@link #coolDown}: 30 s. */
  public static final Duration DEFAULT_COOL_DOWN = Duration.ofSeconds(30);

  private static final Duration MIN_LEASE = Duration.ofMillis(100);
  private static final Duration MAX_DURATION = Duration.ofDays(1);

  private final @Nullable WorkerLeases store;
  private WorkerRange workers;
  private @Nullable String prefix;
  private Clock clock = Clock.systemUTC();
  private Duration maxWait = DEFAULT_MAX_WAIT;
  private Duration lease = DEFAULT_LEASE;
  private Duration coolDown = DEFAULT_COOL_DOWN;

  SnowflakeBuilder(@Nullable WorkerLeases store, WorkerRange workers) {
    this.store = store;
    this.workers = workers;
  }

  /**
   * The text before each number, to distinguish the ids of several services. The default is to
   * refuse {@link #open}, because two stores lease the same worker ids, and an inbox skips a
   * message whose id it has seen. Pass an empty text if no two processes that send to the topic can
   * have the same worker id.
   *
   * @throws IllegalArgumentException if it has more than 64 characters
   */
  public SnowflakeBuilder prefix(String prefix) {
    this.prefix = IdPrefixes.requireShort(prefix);
    return this;
  }

  /** The clock that gives ids their time. The default is the system's clock. */
  public SnowflakeBuilder clock(Clock clock) {
    this.clock = Objects.requireNonNull(clock);
    return this;
  }

  /**
   * The longest wait for an id: until a clock that was set back has caught up, until the next
   * millisecond, or until a lease is renewed. The default is 1 s.
   *
   * @throws IllegalArgumentException if it is negative or longer than a day
   */
  public SnowflakeBuilder maxWait(Duration timeout) {
    this.maxWait = requireInRange("The longest wait for an id", Duration.ZERO, timeout);
    return this;
  }

  /**
   * The length of a worker id's lease. The default is 30 s. It is renewed after a third. After five
   * sixths without a renewal the process generates no more ids, measured by its steady clock; the
   * last sixth allows for clocks that run at different speeds.
   *
   * @throws IllegalArgumentException if it is not from 100 ms to a day, or the worker id is not
   *     leased
   */
  public SnowflakeBuilder lease(Duration length) {
    requireLeaseStore("lease");
    this.lease = requireInRange("A lease of a worker id", MIN_LEASE, length);
    return this;
  }

  /**
   * How long a worker id stays reserved after the end of its lease. This allows for a store that
   * loses its latest changes, as in a failover. Differences between clocks need no cool-down. The
   * default is 30 s.
   *
   * @throws IllegalArgumentException if it is negative or longer than a day, or the worker id is
   *     not leased
   */
  public SnowflakeBuilder coolDown(Duration length) {
    requireLeaseStore("cool-down");
    this.coolDown = requireInRange("A cool-down of a worker id", Duration.ZERO, length);
    return this;
  }

  /**
   * The worker ids to lease from. The default is 0 to 1,023. Others can be assigned manually.
   *
   * @throws IllegalArgumentException if they are not from 0 to 1,023, or the worker id is not
   *     leased
   */
  public SnowflakeBuilder workers(int first, int last) {
    requireLeaseStore("range");
    this.workers = new WorkerRange(first, last);
    return this;
  }

  private void requireLeaseStore(String settingName) {
    if (store == null) {
      throw new IllegalArgumentException(
          "A fixed worker id has no " + settingName + ": use SnowflakeIds.leased(store)");
    }
  }

  private static Duration requireInRange(String settingName, Duration minimum, Duration length) {
    if (length.compareTo(minimum) < 0 || length.compareTo(MAX_DURATION) > 0) {
      throw new IllegalArgumentException(
          settingName
              + " lasts from "
              + minimum
              + " to "
              + MAX_DURATION
              + ", but it was "
              + length);
    }
    return length;
  }

  /**
   * Creates the ids, and leases a worker id if configured.
   *
   * @throws IdsUnavailable if no worker id is free, or the store fails
   * @throws IllegalStateException if no {@link #prefix} was set
   */
  public SnowflakeIds open() {
    String chosen =
        IdPrefixes.requireSet(
            prefix,
            "Snowflake ids",
            "all senders lease from one store under one name, or have separate worker ids");
    IdClocks time = IdClocks.of(clock);
    if (store == null) {
      return new SnowflakeIds(
          new WorkerIdSource.FixedWorkerId(workers.first()), time, maxWait, chosen);
    }
    LeasedWorkerIdSource leased =
        new LeasedWorkerIdSource(
            store, new LeasedWorkerIdSource.Settings(workers, lease, coolDown, time));
    leased.open();
    return new SnowflakeIds(leased, time, maxWait, chosen);
  }
}
