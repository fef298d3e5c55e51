// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.engine.NeededStore;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out that a member is cut off from a store, so that it can leave its lanes to the others,
 * and when it may return. Stores are probed only while the member finishes nothing. It cannot know
 * whether the others are cut off too. But it returns only after an answer, so it leaves once in an
 * outage. Confined to the polling thread, except where noted.
 */
final class StoreWatch {
  private static final Logger log = LoggerFactory.getLogger(StoreWatch.class);

  /** Stores are probed after a standstill of this length, and then at this interval. */
  private static final long PROBE_AFTER = Duration.ofSeconds(5).toNanos();

  /** The pause after a probe that has failed, and while the member waits for the store. */
  private static final long PROBE_AGAIN = Duration.ofMillis(500).toNanos();

  /** How long probes go unanswered before the member leaves. Most failovers end sooner. */
  private static final long PATIENCE = Duration.ofSeconds(20).toNanos();

  /**
   * The most time that is added at random before a store counts as lost, so that members do not
   * leave at the same moment.
   */
  private static final long SPREAD = Duration.ofSeconds(5).toNanos();

  /** The most stores that are watched, since a handler might open an inbox for each message. */
  private static final int MOST_STORES = 8;

  private static final long NEVER = Long.MAX_VALUE;

  private final String who;
  private final Machine machine;
  private final SteadyClock clock;
  private final List<Watched> stores = new CopyOnWriteArrayList<>();
  private final OncePerMinute warnings = new OncePerMinute();

  /**
   * The threads that run the probes. They are never interrupted, because H2 closes its file when a
   * thread that uses it is.
   */
  private final ThreadPoolExecutor threads;

  private volatile long movedAt;
  private volatile @Nullable Watched awaited;

  private final class Watched {
    final NeededStore store;
    volatile long nextProbe;

    /** When the store counts as lost, unless it answers a probe before. */
    volatile long lostAt = NEVER;

    Watched(NeededStore store) {
      this.store = store;
    }

    void doubt(long now) {
      if (lostAt == NEVER) {
        lostAt = now + PATIENCE + machine.random().nextLong(SPREAD);
      }
    }

    void probeIfDue(long now) {
      if (now >= nextProbe && (lostAt != NEVER || now - movedAt >= PROBE_AFTER)) {
        doubt(now);
        nextProbe = NEVER;
        threads.execute(this::probe);
      }
    }

    private void probe() {
      try {
        store.probe();
        lostAt = NEVER;
        nextProbe = clock.nanos() + (awaited == this ? PROBE_AGAIN : PROBE_AFTER);
      } catch (RuntimeException | Error failure) { // the store may be user code
        nextProbe = clock.nanos() + PROBE_AGAIN;
        if (awaited == this && warnings.allows("probe")) {
          log.warn(
              "{} still cannot reach its {}. Logged at most once a minute",
              who,
              store.name(),
              failure);
        }
      }
    }
  }

  StoreWatch(String who, String group, Machine machine) {
    this.who = who;
    this.machine = machine;
    this.clock = machine.clock();
    this.movedAt = clock.nanos();
    this.threads =
        machine.pool(
            MOST_STORES,
            Threads.daemons("bowline-probe-" + group),
            new ThreadPoolExecutor.DiscardPolicy());
  }

  /** Watches one more store; for any thread. */
  void add(NeededStore store) {
    if (stores.size() < MOST_STORES) {
      stores.add(new Watched(store));
    }
  }

  /**
   * Starts the probes that are due. A timer calls it, since a store may block the polling thread.
   */
  void probe() {
    long now = clock.nanos();
    stores.forEach(store -> store.probeIfDue(now));
  }

  /** The member has finished a message, or has none to finish. */
  void moved() {
    movedAt = clock.nanos();
  }

  /** The store whose outage has kept the member from finishing anything for too long, if any. */
  Optional<NeededStore> lost(Supplier<NeededStore.Standstill> standstill) {
    long now = clock.nanos();
    return now - movedAt < PROBE_AFTER + PATIENCE
        ? Optional.empty()
        : stores.stream()
            .filter(one -> now >= one.lostAt && one.store.explains(standstill.get()))
            .map(one -> one.store)
            .findFirst();
  }

  /** Makes {@link #waits} return true until this store answers. */
  void await(NeededStore store) {
    Watched needed = watched(store);
    needed.doubt(clock.nanos());
    if (awaited == null) {
      log.warn("{} cannot use its {}, and takes no messages until that works", who, store.name());
    }
    awaited = needed;
  }

  /** Whether a probe of this store has yet to be answered. */
  boolean isSilent(NeededStore store) {
    return watched(store).lostAt != NEVER;
  }

  /** Whether the store has not answered its probes for too long. */
  boolean isLost(NeededStore store) {
    return clock.nanos() >= watched(store).lostAt;
  }

  private Watched watched(NeededStore store) {
    return stores.stream().filter(one -> one.store.equals(store)).findAny().orElseThrow();
  }

  /** Whether the member must not take messages yet. */
  boolean waits() {
    moved();
    Watched lost = awaited;
    if (lost != null && lost.lostAt == NEVER) {
      awaited = null;
      log.info("{} reaches its {} again", who, lost.store.name());
    }
    return awaited != null;
  }

  /** Why the member takes no messages, for its health; for any thread. */
  Optional<String> reason() {
    return Optional.ofNullable(awaited)
        .map(
            lost ->
                "it cannot use its "
                    + lost.store.name()
                    + ", and takes no messages until that works. The WARNs in the log say why");
  }

  void close() {
    threads.shutdown();
  }
}
