// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.RequiredStore;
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
public final class StoreOutageDetector {
  private static final Logger log = LoggerFactory.getLogger(StoreOutageDetector.class);

  /**
   * Stores are probed once the member has finished no message for this long, and then at this
   * interval.
   */
  private static final long PROBE_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  /** The pause after a probe that has failed, and while the member waits for the store. */
  private static final long PROBE_RETRY_NANOS = Duration.ofMillis(500).toNanos();

  /** How long probes go unanswered before the member leaves. Most failovers end sooner. */
  private static final long UNREACHABLE_AFTER_NANOS = Duration.ofSeconds(20).toNanos();

  /**
   * The most time that is added at random before a store counts as lost, so that members do not
   * leave at the same moment.
   */
  private static final long MAX_JITTER_NANOS = Duration.ofSeconds(5).toNanos();

  /** The most stores that are watched, since a handler might open an inbox for each message. */
  private static final int MAX_STORES = 8;

  private static final long NEVER = Long.MAX_VALUE;

  private final String consumerName;
  private final Machine machine;
  private final SteadyClock clock;
  private final List<WatchedStore> watchedStores = new CopyOnWriteArrayList<>();
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * The threads that run the probes. They are never interrupted, because H2 closes its file when a
   * thread that uses it is.
   */
  private final ThreadPoolExecutor probeThreads;

  private volatile long lastProgressNanos;
  private volatile @Nullable WatchedStore awaitedStore;

  private final class WatchedStore {
    final RequiredStore store;
    volatile long nextProbeNanos;

    /** When the store counts as lost, unless it answers a probe before. */
    volatile long unreachableDeadlineNanos = NEVER;

    WatchedStore(RequiredStore store) {
      this.store = store;
    }

    void startUnreachableCountdown(long nowNanos) {
      if (unreachableDeadlineNanos == NEVER) {
        unreachableDeadlineNanos =
            nowNanos + UNREACHABLE_AFTER_NANOS + machine.random().nextLong(MAX_JITTER_NANOS);
      }
    }

    void probeIfDue(long nowNanos) {
      if (nowNanos >= nextProbeNanos
          && (unreachableDeadlineNanos != NEVER
              || nowNanos - lastProgressNanos >= PROBE_INTERVAL_NANOS)) {
        startUnreachableCountdown(nowNanos);
        nextProbeNanos = NEVER;
        probeThreads.execute(this::probeStore);
      }
    }

    private void probeStore() {
      try {
        store.probe();
        unreachableDeadlineNanos = NEVER;
        nextProbeNanos =
            clock.nanos() + (awaitedStore == this ? PROBE_RETRY_NANOS : PROBE_INTERVAL_NANOS);
      } catch (RuntimeException | Error failure) { // the store may be user code
        nextProbeNanos = clock.nanos() + PROBE_RETRY_NANOS;
        if (awaitedStore == this) {
          throttledLog.warn("{} still cannot reach its {}", consumerName, store.name(), failure);
        }
      }
    }
  }

  public StoreOutageDetector(String consumerName, String group, Machine machine) {
    this.consumerName = consumerName;
    this.machine = machine;
    this.clock = machine.newClock();
    this.lastProgressNanos = clock.nanos();
    this.probeThreads =
        machine.pool(
            MAX_STORES,
            Threads.daemonFactory("bowline-probe-" + group),
            new ThreadPoolExecutor.DiscardPolicy());
  }

  /** Watches one more store; for any thread. */
  public void add(RequiredStore store) {
    if (watchedStores.size() < MAX_STORES) {
      watchedStores.add(new WatchedStore(store));
    }
  }

  /**
   * Starts the probes that are due. A timer calls it, since a store may block the polling thread.
   */
  public void startDueProbes() {
    long now = clock.nanos();
    watchedStores.forEach(store -> store.probeIfDue(now));
  }

  /**
   * Records that the member has finished a message or has none to finish, so that its stores need
   * no probe.
   */
  public void recordProgress() {
    lastProgressNanos = clock.nanos();
  }

  /** The store whose outage has kept the member from finishing anything for too long, if any. */
  public Optional<RequiredStore> findUnreachableStore(
      Supplier<RequiredStore.StalledConsumerState> standstill) {
    long now = clock.nanos();
    return now - lastProgressNanos < PROBE_INTERVAL_NANOS + UNREACHABLE_AFTER_NANOS
        ? Optional.empty()
        : watchedStores.stream()
            .filter(one ->
                now >= one.unreachableDeadlineNanos
                    && one.store.couldOutageExplainStall(standstill.get()))
            .map(one -> one.store)
            .findFirst();
  }

  /** Makes {@link #checkStillWaiting} return true until this store answers. */
  public void startWaitingFor(RequiredStore store) {
    WatchedStore needed = watchedEntryOf(store);
    needed.startUnreachableCountdown(clock.nanos());
    if (awaitedStore == null) {
      log.warn(
          "{} cannot use its {}, and takes no messages until that works",
          consumerName,
          store.name());
    }
    awaitedStore = needed;
  }

  /** Whether a probe of this store has yet to be answered. */
  public boolean hasUnansweredProbe(RequiredStore store) {
    return watchedEntryOf(store).unreachableDeadlineNanos != NEVER;
  }

  /** Whether the store has not answered its probes for too long. */
  public boolean isUnreachable(RequiredStore store) {
    return clock.nanos() >= watchedEntryOf(store).unreachableDeadlineNanos;
  }

  private WatchedStore watchedEntryOf(RequiredStore store) {
    return watchedStores.stream().filter(one -> one.store.equals(store)).findAny().orElseThrow();
  }

  /** Whether the member still waits for an unreachable store, and so must not take messages yet. */
  public boolean checkStillWaiting() {
    recordProgress();
    WatchedStore lost = awaitedStore;
    if (lost != null && lost.unreachableDeadlineNanos == NEVER) {
      awaitedStore = null;
      log.info("{} reaches its {} again", consumerName, lost.store.name());
    }
    return awaitedStore != null;
  }

  /** Why the member takes no messages, for its health; for any thread. */
  public Optional<String> healthReason() {
    return Optional.ofNullable(awaitedStore)
        .map(lost ->
            "it cannot use its "
                + lost.store.name()
                + ", and takes no messages until that works. The WARNs in the log say why");
  }

  public void close() {
    probeThreads.shutdown();
  }
}
