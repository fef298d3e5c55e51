// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.retry.SteadyClock;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.LaneKeys;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link KnownKeys} of the assigned lanes complete. A lane is claimed and loaded after
 * its first message has arrived: whatever its last owner acknowledged was stored before that. A
 * shared lane is checked again after each poll. Confined to the store's thread, except where noted.
 */
final class KnownLanes {
  /** How often keys that have left the store are forgotten. */
  private static final long PRUNE_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /** Time for a member that is cut off from the broker to notice that it has lost a lane. */
  private static final long REFUSED_CLAIM_DELAY_NANOS = Duration.ofMinutes(1).toNanos();

  /** How soon a claim or a load that has failed is repeated. */
  private static final long RETRY_DELAY_NANOS = Duration.ofMillis(250).toNanos();

  private final RetryQueues store;
  private final StrayKeys strayKeys;
  private final StoreState state;
  private final SteadyClock clock;
  private final Map<LaneMessages, KnownKeys> keysByLane = new ConcurrentHashMap<>();
  private long prunedAtNanos;

  KnownLanes(RetryQueues store, StoreState state, SteadyClock clock) {
    this.store = store;
    this.strayKeys = new StrayKeys(store);
    this.state = state;
    this.clock = clock;
  }

  /** Notes the messages of a poll, on the polling thread; whether keys must be loaded for them. */
  boolean recordArrivals(List<InFlightMessage> messages, boolean shared, int ofTopic) {
    boolean outdated = false;
    LaneMessages last = null;
    for (InFlightMessage inFlight : messages) {
      if (inFlight.lane != last) {
        last = inFlight.lane;
        KnownKeys known =
            keysByLane.computeIfAbsent(last, lane -> new KnownKeys(lane, shared, ofTopic));
        known.newestArrivalNumber = last.arrivalCount();
        outdated |= known.isOutdated() || known.inheritedKeys.isOutdated();
      }
    }
    return outdated;
  }

  /** The known keys of a lane; null if it was revoked. For any thread. */
  @Nullable KnownKeys keysOf(LaneMessages lane) {
    return keysByLane.get(lane);
  }

  /**
   * Another member has claimed the lane. That one may be the stale one, so the lane is claimed
   * again if the broker still delivers it, or if it stays assigned.
   */
  void recordRefusal(KnownKeys known) {
    known.claimed = false;
    known.nextClaimNanos = clock.nanos() + REFUSED_CLAIM_DELAY_NANOS;
    known.claimAfterArrival = known.newestArrivalNumber;
  }

  /** The known keys of all assigned lanes. For any thread. */
  List<KnownKeys> keysOfAllLanes() {
    return List.copyOf(keysByLane.values());
  }

  void forgetRevoked() {
    keysByLane.keySet().removeIf(lane -> !lane.isOpen());
  }

  /** Claims new lanes, and loads the keys that may have been stored since the last load. */
  void loadMissingKeys() {
    List<KnownKeys> all =
        keysByLane.values().stream()
            .sorted((one, other) -> Integer.compare(one.lane.lane, other.lane.lane))
            .toList();
    for (KnownKeys known : all) {
      boolean due =
          clock.nanos() >= known.nextClaimNanos
              || known.newestArrivalNumber > known.claimAfterArrival;
      if (!known.claimed && due && known.lane.tryBeginWork()) { // a revocation waits for the claim
        try {
          claimLane(known);
        } finally {
          known.lane.endWork();
        }
      }
    }
    List<KnownKeys> claimed =
        all.stream().filter(known -> known.claimed && known.lane.isOpen()).toList();
    reloadKeys(claimed.stream().filter(KnownKeys::isOutdated).toList(), false);
    List<InheritedKeys> outdated =
        claimed.stream()
            .map(known -> known.inheritedKeys)
            .filter(InheritedKeys::isOutdated)
            .toList();
    if (!outdated.isEmpty()) {
      state.tryCall(
          "load the keys of the retry store", () -> InheritedKeys.load(outdated, strayKeys));
    }
    if (clock.nanos() - prunedAtNanos >= PRUNE_INTERVAL_NANOS) {
      prunedAtNanos = clock.nanos();
      strayKeys.forget();
      reloadKeys(claimed.stream().filter(known -> !known.keys.isEmpty()).toList(), true);
    }
  }

  /** When {@link #loadMissingKeys} is due again for a lane that it has left incomplete. */
  long nextLoadNanos() {
    boolean incomplete =
        keysByLane.values().stream()
            .anyMatch(
                known -> !known.claimed || known.isOutdated() || known.inheritedKeys.isOutdated());
    return incomplete ? clock.nanos() + RETRY_DELAY_NANOS : Long.MAX_VALUE;
  }

  private void claimLane(KnownKeys known) {
    long asked = known.newestArrivalNumber;
    known.nextClaimNanos = clock.nanos() + RETRY_DELAY_NANOS;
    known.claimAfterArrival = Long.MAX_VALUE;
    state.tryCall(
        "claim a lane in the retry store",
        () -> known.recordClaim(store.claim(known.lane.lane), asked));
  }

  private void reloadKeys(List<KnownKeys> wanted, boolean whole) {
    if (wanted.isEmpty()) {
      return;
    }
    long[] asked = wanted.stream().mapToLong(known -> known.newestArrivalNumber).toArray();
    Map<Integer, Long> versions = new HashMap<>();
    for (KnownKeys known : wanted) {
      versions.merge(known.lane.lane, whole ? RetryQueues.NO_VERSION : known.version, Math::min);
    }
    state.tryCall(
        "load the keys of the retry store",
        () -> {
          Map<Integer, LaneKeys> newer = store.entered(versions);
          for (int i = 0; i < asked.length; i++) {
            KnownKeys known = wanted.get(i);
            LaneKeys loaded = newer.get(known.lane.lane);
            if (loaded != null && whole) {
              known.replace(loaded);
            } else if (loaded != null) {
              known.add(loaded);
            }
            known.markLoaded(asked[i]);
          }
        });
  }
}
