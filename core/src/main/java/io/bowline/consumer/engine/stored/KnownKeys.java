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

  final Set<String> keys = ConcurrentHashMap.newKeySet();

  final InheritedKeys inheritedKeys;

  /** The number of the newest message of the lane; written by the polling thread. */
  volatile long newestArrivalNumber;

  /** The keys were loaded after the arrival of the message with this number. */
  private volatile long loadedUpToArrival;

  boolean claimed;

  /** The lane is not claimed before this time, after a failure or a refusal. */
  long nextClaimNanos;

  /**
   * The lane is claimed before {@link #nextClaimNanos} once more messages than these have arrived.
   */
  long claimAfterArrival = Long.MAX_VALUE;

  long version;
  private long claimNumber;

  /**
   * Starts with no key known.
   *
   * @param lanes how many lanes the topic has; 0 if unknown
   */
  KnownKeys(LaneMessages lane, boolean isSharedLane, int lanes) {
    this.inheritedKeys = new InheritedKeys(lane.lane, lanes);
    this.lane = lane;
    this.isSharedLane = isSharedLane;
  }

  /** Whether every key that was stored before this message arrived is known. */
  boolean isCompleteFor(InFlightMessage inFlight) {
    return inFlight.arrivalNumber() <= loadedUpToArrival && !inheritedKeys.isOutdated();
  }

  /** Whether this key may have a queue. */
  boolean mayHaveQueue(@Nullable String key) {
    return keys.contains(key) || inheritedKeys.laneOf(key) >= 0;
  }

  /** The lane under which messages of this key are appended. */
  int laneOf(@Nullable String key) {
    int parent = inheritedKeys.laneOf(key);
    return parent < 0 || keys.contains(key) ? lane.lane : parent;
  }

  /** Forgets a key that was found to have no queue in that lane. */
  void remove(int ofLane, String key) {
    if (ofLane == lane.lane) {
      keys.remove(key);
    } else {
      inheritedKeys.remove(ofLane, key);
    }
  }

  /** Whether a claim has failed or was refused, and none has succeeded since. */
  boolean cannotClaim() {
    return !claimed && nextClaimNanos > 0;
  }

  boolean isOutdated() {
    return newestArrivalNumber > loadedUpToArrival;
  }

  /**
   * Takes the result of a claim.
   *
   * @param asked the value of {@link #newestArrivalNumber} before the store was asked
   */
  void recordClaim(LaneKeys all, long asked) {
    claimed = true;
    claimNumber = all.claim();
    replace(all);
    markLoaded(asked);
  }

  void replace(LaneKeys all) {
    add(all);
    keys.retainAll(all.keys());
  }

  void add(LaneKeys entered) {
    keys.addAll(entered.keys());
    version = entered.version();
  }

  void markLoaded(long asked) {
    loadedUpToArrival = isSharedLane ? asked : Long.MAX_VALUE;
  }

  /**
   * The claim that the store checks at an append. Empty for a shared lane, which has no owner, and
   * for a parent lane.
   */
  OptionalLong fencingClaimFor(int ofLane) {
    return isSharedLane || ofLane != lane.lane
        ? OptionalLong.empty()
        : OptionalLong.of(claimNumber);
  }
}
