// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.engine.failure.AttemptCounter;
import io.bowline.consumer.engine.failure.DedupeClaims;
import io.bowline.consumer.engine.handling.AttemptNotRecorded;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.DedupeFailed;
import io.bowline.consumer.engine.handling.Gate;
import io.bowline.consumer.engine.health.CallMeters;
import io.bowline.consumer.engine.health.HealthMonitor;
import io.bowline.consumer.engine.held.EarlierDeliveries;
import io.bowline.consumer.engine.held.InFlightMessage;
import org.jspecify.annotations.Nullable;

/**
 * Everything that happens before and after a call of the handler. Thread-safe.
 *
 * @param attempts null if no store counts attempts
 * @param claims null if no store remembers processed messages
 * @param earlier what is known of redelivered messages
 */
record CallHooks(
    Gate gate,
    HealthMonitor monitor,
    CallMeters meters,
    @Nullable AttemptCounter attempts,
    @Nullable DedupeClaims claims,
    EarlierDeliveries earlier) {

  /** The handler is about to be called, by this thread. */
  void began(InFlightMessage inFlight) {
    meters.began(inFlight);
    monitor.began(inFlight);
  }

  /**
   * Claims the message and counts the attempt; if it throws, the handler must not be called.
   *
   * @return whether to call the handler; if not, the message was processed before
   * @throws ClaimBusy if another member is processing it
   * @throws DedupeFailed if it could not be claimed
   * @throws AttemptNotRecorded if the store did not count the attempt
   * @throws AttemptsExhausted if the store has counted enough attempts
   */
  boolean mayCall(InFlightMessage inFlight) {
    if (inFlight.followers.isEmpty() && earlier.wasHandled(inFlight.delivery)) {
      return false;
    }
    if (claims != null && !claims.mayCall(inFlight)) {
      return false;
    }
    if (attempts != null) {
      attempts.begin(inFlight);
    }
    return true;
  }

  /**
   * Records a successful call in the dedupe store.
   *
   * @return why the message must not be acknowledged; null if it may be
   */
  @Nullable Throwable remembered(InFlightMessage inFlight, @Nullable Throwable failure) {
    Throwable left = claims == null ? failure : claims.ended(inFlight, failure);
    // A broker's copy of a stored message follows copies of its predecessors, which run again.
    if (left == null && !inFlight.lane.isOpen() && !inFlight.isFromStore()) {
      earlier.handled(inFlight.delivery); // it may be redelivered immediately
      inFlight.followers.forEach(follower -> earlier.handled(follower.delivery));
    }
    return left;
  }

  /**
   * The call has ended.
   *
   * @return whether a failure counts against its message
   */
  boolean ended(InFlightMessage inFlight, @Nullable Throwable failure) {
    inFlight.failedLast = failure != null;
    if (failure != null) {
      inFlight.lastFailure = failure.getClass();
    }
    if (!(failure instanceof ClaimBusy)) {
      meters.ended(inFlight, failure == null);
    }
    boolean against = gate.ended(inFlight, failure);
    monitor.ended(inFlight, failure);
    if (attempts != null) {
      attempts.ended(inFlight, failure, against && inFlight.lane.isOpen());
    }
    return against;
  }
}
