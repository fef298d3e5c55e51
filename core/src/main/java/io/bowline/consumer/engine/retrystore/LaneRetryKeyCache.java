// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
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
final class LaneRetryKeyCache {
  final AssignedLaneState lane;

  /** Whether other members receive the lane in between, and may store keys of it. */
  final boolean isSharedLane;

  final Set<String> storedKeys = ConcurrentHashMap.newKeySet();

  final InheritedRetryKeyCache inheritedKeys;

  /** The number of the newest message of the lane; written by the polling thread. */
  volatile long newestArrivalNumber;

  /** The keys were loaded after the arrival of the message with this number. */
  private volatile long loadedUpToArrivalNumber;

  boolean isLaneClaimed;

  /**
   * The earliest time at which this member tries again to become the lane's owner in the retry
   * store, after a failure or a refusal.
   */
  long nextClaimNanos;

  /**
   * Once more messages than this have arrived, the member tries to become the lane's owner in the
   * retry store without waiting for {@link #nextClaimNanos}.
   */
  long reclaimAfterArrivalNumber = Long.MAX_VALUE;

  long loadedKeysVersion;
  private long fencingToken;

  /**
   * Starts with no key known.
   *
   * @param topicLaneCount how many lanes the topic has; 0 if unknown
   */
  LaneRetryKeyCache(AssignedLaneState lane, boolean isSharedLane, int topicLaneCount) {
    this.inheritedKeys = new InheritedRetryKeyCache(lane.lane, topicLaneCount);
    this.lane = lane;
    this.isSharedLane = isSharedLane;
  }

  /** Whether every key that was stored before this message arrived is known. */
  boolean isCompleteFor(InFlightMessage inFlight) {
    return inFlight.arrivalNumber() <= loadedUpToArrivalNumber && !inheritedKeys.isOutdated();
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

  /**
   * Whether this member has failed to become the lane's owner in the retry store, or was replaced
   * there, and has not succeeded since.
   */
  boolean hasClaimFailed() {
    return !isLaneClaimed && nextClaimNanos > 0;
  }

  boolean isOutdated() {
    return newestArrivalNumber > loadedUpToArrivalNumber;
  }

  /**
   * Records that this member now owns the lane in the retry store, and which keys are stored there.
   *
   * @param arrivalNumberAtRequest the value of {@link #newestArrivalNumber} before the store was
   *     asked
   */
  void recordClaim(LaneKeys laneKeys, long arrivalNumberAtRequest) {
    isLaneClaimed = true;
    fencingToken = laneKeys.claim();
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
    loadedUpToArrivalNumber = isSharedLane ? arrivalNumberAtRequest : Long.MAX_VALUE;
  }

  /**
   * The number by which the retry store checks, at an append, that this member still owns the lane.
   * It is empty if members share the lane, or if the key is stored under its former lane.
   */
  OptionalLong fencingTokenFor(int storedLane) {
    return isSharedLane || storedLane != lane.lane
        ? OptionalLong.empty()
        : OptionalLong.of(fencingToken);
  }
}
