// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.retrystore.RetryQueues.LaneKeys;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The stored keys of a lane during one assignment, so that healthy messages need no query. It may
 * have too many keys, never too few. Changed by the store's thread, except {@link
 * #newestArrivalNumber}; any thread may read it.
 */
final class KnownKeys {
  final LaneMessages lane;

  /** Whether other members receive the lane in between, and may store keys of it. */
  final boolean isSharedLane;

  final Set<String> storedKeys = ConcurrentHashMap.newKeySet();

  final InheritedKeys inheritedKeys;

  /** The number of the newest message of the lane; written by the polling thread. */
  volatile long newestArrivalNumber;

  /** The keys were loaded after the arrival of the message with this number. */
  private volatile long loadedUpToArrival;

  boolean isLaneClaimed;

  /** The lane is not claimed before this time, after a failure or a refusal. */
  long nextClaimNanos;

  /**
   * The lane is claimed before {@link #nextClaimNanos} once more messages than these have arrived.
   */
  long reclaimAfterArrivalNumber = Long.MAX_VALUE;

  long loadedKeysVersion;
  private long claimNumber;

  /**
   * Starts with no key known.
   *
   * @param topicLaneCount how many lanes the topic has; 0 if unknown
   */
  KnownKeys(LaneMessages lane, boolean isSharedLane, int topicLaneCount) {
    this.inheritedKeys = new InheritedKeys(lane.lane, topicLaneCount);
    this.lane = lane;
    this.isSharedLane = isSharedLane;
  }

  /** Whether every key that was stored before this message arrived is known. */
  boolean isCompleteFor(InFlightMessage inFlight) {
    return inFlight.arrivalNumber() <= loadedUpToArrival && !inheritedKeys.isOutdated();
  }

  /** Whether the retry store may hold messages of this key. */
  boolean mayHaveStoredMessages(@Nullable String key) {
    return storedKeys.contains(key) || inheritedKeys.storedLaneOf(key) >= 0;
  }

  /** The lane under which messages of this key are appended. */
  int storedLaneOf(@Nullable String key) {
    int parent = inheritedKeys.storedLaneOf(key);
    return parent < 0 || storedKeys.contains(key) ? lane.lane : parent;
  }

  /** Forgets a key that was found to have no queue in that lane. */
  void remove(int storedLane, String key) {
    if (storedLane == lane.lane) {
      storedKeys.remove(key);
    } else {
      inheritedKeys.remove(storedLane, key);
    }
  }

  /** Whether a claim has failed or was refused, and none has succeeded since. */
  boolean hasClaimFailed() {
    return !isLaneClaimed && nextClaimNanos > 0;
  }

  boolean isOutdated() {
    return newestArrivalNumber > loadedUpToArrival;
  }

  /**
   * Takes the result of a claim.
   *
   * @param arrivalNumberAtRequest the value of {@link #newestArrivalNumber} before the store was
   *     asked
   */
  void recordClaim(LaneKeys laneKeys, long arrivalNumberAtRequest) {
    isLaneClaimed = true;
    claimNumber = laneKeys.claim();
    replace(laneKeys);
    markLoaded(arrivalNumberAtRequest);
  }

  void replace(LaneKeys laneKeys) {
    add(laneKeys);
    storedKeys.retainAll(laneKeys.keys());
  }

  void add(LaneKeys newKeys) {
    storedKeys.addAll(newKeys.keys());
    loadedKeysVersion = newKeys.version();
  }

  void markLoaded(long arrivalNumberAtRequest) {
    loadedUpToArrival = isSharedLane ? arrivalNumberAtRequest : Long.MAX_VALUE;
  }

  /**
   * The claim that the store checks at an append. Empty for a shared lane, which has no owner, and
   * for a parent lane.
   */
  OptionalLong fencingClaimFor(int storedLane) {
    return isSharedLane || storedLane != lane.lane
        ? OptionalLong.empty()
        : OptionalLong.of(claimNumber);
  }
}
