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
  private static final long PRUNE_INTERVAL = Duration.ofMinutes(1).toNanos();

  /** Time for a member that is cut off from the broker to notice that it has lost a lane. */
  private static final long STALE_PAUSE = Duration.ofMinutes(1).toNanos();

  /** How soon a claim or a load that has failed is repeated. */
  private static final long AGAIN = Duration.ofMillis(250).toNanos();

  private final RetryQueues store;
  private final StrayKeys strays;
  private final StoreState state;
  private final SteadyClock clock;
  private final Map<LaneMessages, KnownKeys> lanes = new ConcurrentHashMap<>();
  private long prunedAt;

  KnownLanes(RetryQueues store, StoreState state, SteadyClock clock) {
    this.store = store;
    this.strays = new StrayKeys(store);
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
        KnownKeys known = lanes.computeIfAbsent(last, lane -> new KnownKeys(lane, shared, ofTopic));
        known.arrived = last.arrivals();
        outdated |= known.isOutdated() || known.inherited.isOutdated();
      }
    }
    return outdated;
  }

  /** The known keys of a lane; null if it was revoked. For any thread. */
  @Nullable KnownKeys of(LaneMessages lane) {
    return lanes.get(lane);
  }

  /**
   * Another member has claimed the lane. That one may be the stale one, so the lane is claimed
   * again if the broker still delivers it, or if it stays assigned.
   */
  void recordRefusal(KnownKeys known) {
    known.claimed = false;
    known.claimAt = clock.nanos() + STALE_PAUSE;
    known.claimAfterArrival = known.arrived;
  }

  /** The known keys of all assigned lanes. For any thread. */
  List<KnownKeys> all() {
    return List.copyOf(lanes.values());
  }

  void forgetRevoked() {
    lanes.keySet().removeIf(lane -> !lane.isOpen());
  }

  /** Claims new lanes, and loads the keys that may have been stored since the last load. */
  void loadMissingKeys() {
    List<KnownKeys> all =
        lanes.values().stream()
            .sorted((one, other) -> Integer.compare(one.lane.lane, other.lane.lane))
            .toList();
    for (KnownKeys known : all) {
      boolean due = clock.nanos() >= known.claimAt || known.arrived > known.claimAfterArrival;
      if (!known.claimed && due && known.lane.begin()) { // a revocation waits for the claim
        try {
          claimLane(known);
        } finally {
          known.lane.end();
        }
      }
    }
    List<KnownKeys> claimed =
        all.stream().filter(known -> known.claimed && known.lane.isOpen()).toList();
    reloadKeys(claimed.stream().filter(KnownKeys::isOutdated).toList(), false);
    List<InheritedKeys> outdated =
        claimed.stream().map(known -> known.inherited).filter(InheritedKeys::isOutdated).toList();
    if (!outdated.isEmpty()) {
      state.tryCall("load the keys of the retry store", () -> InheritedKeys.load(outdated, strays));
    }
    if (clock.nanos() - prunedAt >= PRUNE_INTERVAL) {
      prunedAt = clock.nanos();
      strays.forget();
      reloadKeys(claimed.stream().filter(known -> !known.keys.isEmpty()).toList(), true);
    }
  }

  /** When {@link #loadMissingKeys} is due again for a lane that it has left incomplete. */
  long nextLoad() {
    boolean incomplete =
        lanes.values().stream()
            .anyMatch(
                known -> !known.claimed || known.isOutdated() || known.inherited.isOutdated());
    return incomplete ? clock.nanos() + AGAIN : Long.MAX_VALUE;
  }

  private void claimLane(KnownKeys known) {
    long asked = known.arrived;
    known.claimAt = clock.nanos() + AGAIN;
    known.claimAfterArrival = Long.MAX_VALUE;
    state.tryCall(
        "claim a lane in the retry store",
        () -> known.recordClaim(store.claim(known.lane.lane), asked));
  }

  private void reloadKeys(List<KnownKeys> wanted, boolean whole) {
    if (wanted.isEmpty()) {
      return;
    }
    long[] asked = wanted.stream().mapToLong(known -> known.arrived).toArray();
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
