// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.GapStore;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The losses that the transport has learned of from its broker: reports each once, and keeps it
 * until it is dismissed, with a gap store for the whole group. One object serves all subscriptions
 * of a consumer. Confined to the polling thread.
 */
final class BrokerLossTracker {
  private static final Logger log = LoggerFactory.getLogger(BrokerLossTracker.class);

  /** The most losses that are remembered here; beyond it the oldest is dropped. */
  static final int MAX_UNSAVED_LOSSES = 1_000;

  /** How often the store is asked while a loss is open or the store fails: every 10 s. */
  private static final long STORE_SYNC_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private final String topic;
  private final String group;
  private final @Nullable GapStore store;
  private final GapReporter reporter;
  private final OpenGapView view;
  private final SteadyClock clock;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * The losses that are not in the gap store. Without a store these are all reported losses,
   * including dismissed ones.
   */
  private final Map<Gap.Chain, Gap> unsavedLosses = new LinkedHashMap<>();

  private final Set<Gap.Chain> chainsOfUnreportedLosses = new HashSet<>();
  private List<Gap> savedLosses = List.of();
  private long nextStoreSyncNanos;

  /** Whether the store might have something that this member has not read. */
  private boolean needsRefresh = true;

  BrokerLossTracker(
      GapSettings settings, GapReporter reporter, OpenGapView view, SteadyClock clock) {
    this.topic = settings.topic();
    this.group = settings.group();
    this.store = settings.store();
    this.reporter = reporter;
    this.view = view;
    this.clock = clock;
    this.nextStoreSyncNanos = clock.nanos();
  }

  /**
   * Logs and saves a loss. Does not throw.
   *
   * @return its gap, to be {@linkplain #reportLoss published} or {@linkplain #withdrawLoss
   *     withdrawn}; null if it was known
   */
  @Nullable Gap recordLossIfNew(Loss loss) {
    Gap.Chain chain =
        new Gap.Chain(topic, group, loss.cause().source(), loss.incident(), loss.lane());
    long messages = loss.messages();
    Gap gap =
        new Gap(chain, Math.min(1, messages), messages, List.of(), clock.instant(), State.GAP);
    Gap known = unsavedLosses.get(chain);
    if ((known != null && known.to() >= messages) || !saveAndCheckIfNew(gap)) {
      return null;
    }
    log.warn("Messages lost at the broker: {}. {}", gap, loss.detail());
    chainsOfUnreportedLosses.add(chain);
    return gap;
  }

  /** Publishes a recorded loss to the list of open gaps, the metrics and the gap listener. */
  void reportLoss(Gap gap) {
    chainsOfUnreportedLosses.remove(gap.chain());
    syncStoreAndView();
    reporter.countAndNotifyListener(gap);
  }

  /**
   * Dismisses a recorded loss without reporting it, since the same messages are already reported as
   * a gap in the sequence numbers.
   */
  void withdrawLoss(Gap gap) {
    chainsOfUnreportedLosses.remove(gap.chain());
    unsavedLosses.put(gap.chain(), asDismissed(gap));
    syncStoreAndView();
  }

  private static Gap asDismissed(Gap gap) {
    return new Gap(gap.chain(), gap.from(), gap.to(), List.of(), gap.since(), State.DISMISSED);
  }

  /**
   * Saves a loss, and returns whether it is new. While the store fails, a loss counts as new and is
   * kept in memory.
   */
  private boolean saveAndCheckIfNew(Gap gap) {
    if (store != null) {
      try {
        boolean news = store.saveLoss(gap);
        unsavedLosses.remove(gap.chain());
        return news;
      } catch (RuntimeException failure) {
        logStoreFailure(failure);
      }
    }
    unsavedLosses.put(gap.chain(), gap);
    if (unsavedLosses.size() > MAX_UNSAVED_LOSSES) {
      unsavedLosses.remove(unsavedLosses.keySet().iterator().next());
    }
    return true;
  }

  /** Lanes were assigned: the member that has left may have saved losses. */
  void onLanesAssigned() {
    needsRefresh = true;
  }

  /** Saves new losses in the gap store and reads those of other members, if that is due. */
  void syncIfDue() {
    if (needsRefresh && store != null && clock.nanos() - nextStoreSyncNanos >= 0) {
      syncStoreAndView();
    }
  }

  /** Tries once more to save what the store has not taken. */
  void close() {
    if (!unsavedLosses.isEmpty()) {
      syncStoreAndView();
    }
  }

  private void syncStoreAndView() {
    if (store != null) {
      try {
        saveAll(store);
        savedLosses = store.losses(topic, group);
        needsRefresh = !savedLosses.isEmpty(); // another member may dismiss them
      } catch (RuntimeException failure) {
        needsRefresh = true;
        logStoreFailure(failure);
      }
      nextStoreSyncNanos = clock.nanos() + STORE_SYNC_INTERVAL_NANOS;
    }
    Map<Gap.Chain, Gap> all = new LinkedHashMap<>();
    savedLosses.forEach(gap -> all.put(gap.chain(), gap));
    all.putAll(unsavedLosses);
    all.keySet().removeAll(chainsOfUnreportedLosses);
    view.setBrokerLosses(all.values().stream().filter(gap -> gap.state() == State.GAP).toList());
  }

  private void saveAll(GapStore gapStore) {
    for (Gap gap : List.copyOf(unsavedLosses.values())) {
      gapStore.saveLoss(gap);
      unsavedLosses.remove(gap.chain());
    }
  }

  private void logStoreFailure(RuntimeException failure) {
    throttledLog.warn(
        "The losses of group {} of {} cannot be saved in or read from its gap store; retried"
            + " every 10 s",
        group,
        topic,
        failure);
  }

  /**
   * Dismisses a loss, so that it is no longer listed as an open gap.
   *
   * @throws RuntimeException if the store fails: it stays open
   */
  Dismissal dismiss(Gap gap, String reason) {
    Gap closed = asDismissed(gap);
    boolean open;
    if (store == null) {
      Gap known = unsavedLosses.get(gap.chain());
      open = known != null && known.state() == State.GAP && known.to() <= gap.to();
      if (open) {
        unsavedLosses.put(gap.chain(), closed);
      }
    } else {
      saveAll(store);
      open = store.saveLoss(closed);
    }
    syncStoreAndView();
    if (!open) {
      return Dismissal.NOT_OPEN;
    }
    log.info("Gap dismissed: {}. Reason: {}", gap, LogSafeText.formatText(reason));
    reporter.countAndNotifyListener(closed);
    return Dismissal.DISMISSED;
  }
}
