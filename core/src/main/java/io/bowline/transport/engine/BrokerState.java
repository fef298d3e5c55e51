// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.MemoryBudget;
import io.bowline.transport.BrokerEvents;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;

/**
 * The state of a transport's connections: whether the broker accepts messages, if not why, and how
 * often connections were lost and restored. Checking costs one volatile read; senders can also wait
 * until the broker accepts messages again. Thread-safe.
 *
 * <p>It keeps {@value #MAX_CAUSES} causes at the same time; further ones are ignored.
 */
public final class BrokerState implements BrokerEvents {
  /** The most causes of a blocked broker that are kept at the same time. */
  public static final int MAX_CAUSES = 64;

  private final MemoryBudget memoryBudget = new MemoryBudget();
  private final LocalLetterRecords letterRecords = new LocalLetterRecords();
  private final GroupCheckThreads checkThreads = new GroupCheckThreads();
  private final Clock clock;
  private final BrokerEvents downstreamListener;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition unblockedCondition = lock.newCondition();
  private final Map<String, Blocked> blockingCauses = new LinkedHashMap<>();
  private final Map<String, Lost> lostConnections = new LinkedHashMap<>();
  private volatile boolean blocked;
  private final LongAdder connectionLossCount = new LongAdder();
  private final LongAdder reconnectCount = new LongAdder();
  private volatile boolean acceptsBrokerChange;

  /**
   * Why a broker accepts no messages.
   *
   * @param cause its name
   * @param why the reason, for people
   * @param since when it was first reported
   */
  public record Blocked(String cause, String why, Instant since) {}

  /**
   * A connection that is lost.
   *
   * @param connection its name
   * @param why what a person should know
   * @param since when it was lost
   */
  public record Lost(String connection, String why, Instant since) {}

  /** The state of a broker that accepts messages, with the system's clock. */
  public BrokerState() {
    this(Clock.systemUTC(), NONE);
  }

  /**
   * The state of a broker that accepts messages.
   *
   * @param next receives all changes in order, under the lock of this state: each loss and
   *     restoration, and the start and end of each cause
   */
  public BrokerState(Clock clock, BrokerEvents next) {
    this.clock = clock;
    this.downstreamListener = next;
  }

  /** Whether the broker accepts no messages now. One volatile read. */
  public boolean blocked() {
    return blocked;
  }

  /** Why the broker accepts no messages, as a clause for people; empty if it is not blocked. */
  public Optional<String> why() {
    List<Blocked> now = causes();
    return now.isEmpty()
        ? Optional.empty()
        : Optional.of(
            now.stream()
                .map(one -> one.cause + " since " + one.since + ": " + one.why)
                .collect(Collectors.joining("; ")));
  }

  /** The causes that block the broker now, the oldest first. */
  public List<Blocked> causes() {
    lock.lock();
    try {
      return List.copyOf(blockingCauses.values());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits at most this long until the broker accepts messages again; returns at once if it is not
   * blocked.
   *
   * @return whether the broker accepted messages again within that time
   */
  public boolean awaitUnblocked(Duration timeout) throws InterruptedException {
    if (!blocked) {
      return true;
    }
    long left = TimeUnit.NANOSECONDS.convert(timeout); // saturates instead of overflowing
    lock.lockInterruptibly();
    try {
      while (blocked && left > 0) {
        left = unblockedCondition.awaitNanos(left);
      }
      return !blocked;
    } finally {
      lock.unlock();
    }
  }

  /** The connections that are lost now, the first one first; at most {@value #MAX_CAUSES}. */
  public List<Lost> away() {
    lock.lock();
    try {
      return List.copyOf(lostConnections.values());
    } finally {
      lock.unlock();
    }
  }

  /** How often a connection was lost, of all connections together. */
  public long lost() {
    return connectionLossCount.sum();
  }

  /** How often a lost connection came back, of all connections together. */
  public long restored() {
    return reconnectCount.sum();
  }

  @Override
  public void lost(String connection, String why) {
    lock.lock();
    try {
      connectionLossCount.increment();
      if (lostConnections.size() < MAX_CAUSES) {
        lostConnections.putIfAbsent(connection, new Lost(connection, why, clock.instant()));
      }
      downstreamListener.lost(connection, why);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void restored(String connection) {
    lock.lock();
    try {
      reconnectCount.increment();
      lostConnections.remove(connection);
      downstreamListener.restored(connection);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void blocked(String cause, String why) {
    lock.lock();
    try {
      Blocked earlier = blockingCauses.get(cause);
      if (earlier != null) {
        blockingCauses.put(cause, new Blocked(cause, why, earlier.since));
      } else if (blockingCauses.size() < MAX_CAUSES) {
        blockingCauses.put(cause, new Blocked(cause, why, clock.instant()));
        blocked = true;
        downstreamListener.blocked(cause, why);
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void unblocked(String cause) {
    lock.lock();
    try {
      if (blockingCauses.remove(cause) != null) {
        downstreamListener.unblocked(cause);
        if (blockingCauses.isEmpty()) {
          blocked = false;
          unblockedCondition.signalAll();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Shows the causes that block the broker now, or that none does. */
  @Override
  public String toString() {
    return why().map(why -> "BrokerState[blocked by " + why + "]").orElse("BrokerState[open]");
  }

  /**
   * Sets whether users of this connection continue although their stores have recorded another
   * broker.
   */
  public void acceptChange(boolean accepted) {
    acceptsBrokerChange = accepted;
  }

  /**
   * Whether users of this connection continue on another broker, as set by {@link #acceptChange}.
   */
  public boolean acceptsChange() {
    return acceptsBrokerChange;
  }

  /** The memory that the consumers, producers and relays of this connection share. */
  @SuppressWarnings("exports")
  public MemoryBudget memory() {
    return memoryBudget;
  }

  /** The records of dead letters that the consumers of this connection keep. */
  public LocalLetterRecords letterRecords() {
    return letterRecords;
  }

  /** The threads on which the consumers of this connection check their groups. */
  public GroupCheckThreads checkThreads() {
    return checkThreads;
  }
}
