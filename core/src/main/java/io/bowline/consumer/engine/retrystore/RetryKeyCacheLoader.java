// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.LaneKeys;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link LaneRetryKeyCache} of the assigned lanes complete. A lane is claimed and loaded
 * after its first message has arrived: whatever its last owner acknowledged was stored before that.
 * A shared lane is checked again after each poll. Confined to the store's thread, except where
 * noted.
 */
final class RetryKeyCacheLoader {
  /** How often keys that have left the store are forgotten. */
  private static final long PRUNE_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /**
   * How long a member waits before it takes back a lane that another member has taken over in the
   * retry store. If it is cut off from the broker, that gives it time to notice that it has lost
   * the lane.
   */
  private static final long REFUSED_CLAIM_DELAY_NANOS = Duration.ofMinutes(1).toNanos();

  /** How soon a claim or a load that has failed is repeated. */
  private static final long RETRY_DELAY_NANOS = Duration.ofMillis(250).toNanos();

  private final RetryQueues store;
  private final RelocatedRetryKeyCache relocatedKeys;
  private final RetryStoreMonitor state;
  private final SteadyClock clock;
  private final Map<AssignedLaneState, LaneRetryKeyCache> storedKeysByLane =
      new ConcurrentHashMap<>();
  private long prunedAtNanos;

  RetryKeyCacheLoader(RetryQueues store, RetryStoreMonitor state, SteadyClock clock) {
    this.store = store;
    this.relocatedKeys = new RelocatedRetryKeyCache(store);
    this.state = state;
    this.clock = clock;
  }

  /** Notes the messages of a poll, on the polling thread; whether keys must be loaded for them. */
  boolean recordArrivals(
      List<InFlightMessage> messages, boolean lanesAreShared, int topicLaneCount) {
    boolean outdated = false;
    AssignedLaneState last = null;
    for (InFlightMessage inFlight : messages) {
      if (inFlight.lane != last) {
        last = inFlight.lane;
        LaneRetryKeyCache known =
            storedKeysByLane.computeIfAbsent(
                last, lane -> new LaneRetryKeyCache(lane, lanesAreShared, topicLaneCount));
        known.newestArrivalNumber = last.arrivalCount();
        outdated |= known.isOutdated() || known.inheritedKeys.isOutdated();
      }
    }
    return outdated;
  }

  /**
   * The cached keys that a lane has in the retry store; null if the lane was revoked. Any thread
   * may call this.
   */
  @Nullable LaneRetryKeyCache storedKeysOf(AssignedLaneState lane) {
    return storedKeysByLane.get(lane);
  }

  /**
   * Records that another member has become the lane's owner in the retry store. That member may be
   * the outdated one, so this member takes the lane back if the broker still delivers it here, or
   * if it stays assigned.
   */
  void recordClaimLost(LaneRetryKeyCache laneKeys) {
    laneKeys.isLaneClaimed = false;
    laneKeys.nextClaimNanos = clock.nanos() + REFUSED_CLAIM_DELAY_NANOS;
    laneKeys.reclaimAfterArrivalNumber = laneKeys.newestArrivalNumber;
  }

  /** The cached retry store keys of all assigned lanes. Any thread may call this. */
  List<LaneRetryKeyCache> keysOfAllLanes() {
    return List.copyOf(storedKeysByLane.values());
  }

  void forgetRevoked() {
    storedKeysByLane.keySet().removeIf(lane -> !lane.isOpen());
  }

  /** Claims new lanes, and loads the keys that may have been stored since the last load. */
  void claimLanesAndLoadKeys() {
    List<LaneRetryKeyCache> all =
        storedKeysByLane.values().stream()
            .sorted((one, other) -> Integer.compare(one.lane.lane, other.lane.lane))
            .toList();
    for (LaneRetryKeyCache known : all) {
      boolean due =
          clock.nanos() >= known.nextClaimNanos
              || known.newestArrivalNumber > known.reclaimAfterArrivalNumber;
      if (!known.isLaneClaimed && due && known.lane.tryBeginWork()) {
        // A revocation waits for the claim.
        try {
          claimLane(known);
        } finally {
          known.lane.endWork();
        }
      }
    }
    List<LaneRetryKeyCache> claimed =
        all.stream().filter(known -> known.isLaneClaimed && known.lane.isOpen()).toList();
    reloadKeys(claimed.stream().filter(LaneRetryKeyCache::isOutdated).toList(), false);
    List<InheritedRetryKeyCache> outdated =
        claimed.stream()
            .map(known -> known.inheritedKeys)
            .filter(InheritedRetryKeyCache::isOutdated)
            .toList();
    if (!outdated.isEmpty()) {
      state.tryCall(
          "load the keys of the retry store",
          () -> InheritedRetryKeyCache.load(outdated, relocatedKeys));
    }
    if (clock.nanos() - prunedAtNanos >= PRUNE_INTERVAL_NANOS) {
      prunedAtNanos = clock.nanos();
      relocatedKeys.clearCache();
      reloadKeys(claimed.stream().filter(known -> !known.storedKeys.isEmpty()).toList(), true);
    }
  }

  /** When {@link #claimLanesAndLoadKeys} is due again for a lane that it has left incomplete. */
  long nextLoadNanos() {
    boolean incomplete =
        storedKeysByLane.values().stream()
            .anyMatch(known ->
                !known.isLaneClaimed || known.isOutdated() || known.inheritedKeys.isOutdated());
    return incomplete ? clock.nanos() + RETRY_DELAY_NANOS : Long.MAX_VALUE;
  }

  private void claimLane(LaneRetryKeyCache laneKeys) {
    long asked = laneKeys.newestArrivalNumber;
    laneKeys.nextClaimNanos = clock.nanos() + RETRY_DELAY_NANOS;
    laneKeys.reclaimAfterArrivalNumber = Long.MAX_VALUE;
    state.tryCall(
        "claim a lane in the retry store",
        () -> laneKeys.recordClaim(store.claim(laneKeys.lane.lane), asked));
  }

  private void reloadKeys(List<LaneRetryKeyCache> lanesToReload, boolean isFullReload) {
    if (lanesToReload.isEmpty()) {
      return;
    }
    long[] asked = lanesToReload.stream().mapToLong(known -> known.newestArrivalNumber).toArray();
    Map<Integer, Long> versions = new HashMap<>();
    for (LaneRetryKeyCache known : lanesToReload) {
      versions.merge(
          known.lane.lane,
          isFullReload ? RetryQueues.NO_VERSION : known.loadedKeysVersion,
          Math::min);
    }
    state.tryCall(
        "load the keys of the retry store",
        () -> {
          Map<Integer, LaneKeys> newer = store.entered(versions);
          for (int i = 0; i < asked.length; i++) {
            LaneRetryKeyCache known = lanesToReload.get(i);
            LaneKeys loaded = newer.get(known.lane.lane);
            if (loaded != null && isFullReload) {
              known.replace(loaded);
            } else if (loaded != null) {
              known.add(loaded);
            }
            known.markLoaded(asked[i]);
          }
        });
  }
}
