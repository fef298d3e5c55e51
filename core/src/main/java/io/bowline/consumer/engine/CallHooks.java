// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.failure.AttemptCounter;
import io.bowline.consumer.engine.failure.DedupeClaims;
import io.bowline.consumer.engine.handling.AttemptNotRecorded;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.DedupeFailed;
import io.bowline.consumer.engine.health.CallMeters;
import io.bowline.consumer.engine.health.HealthMonitor;
import io.bowline.consumer.engine.held.Call;
import io.bowline.consumer.engine.held.EarlierDeliveries;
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
  void began(Call call) {
    meters.began(call);
    monitor.began(call);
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
  boolean mayCall(Call call) {
    call.skipped =
        (call.size() == 1 && earlier.wasHandled(call.first.delivery))
            || (claims != null && !claims.mayCall(call.first));
    if (attempts != null && !call.skipped) {
      attempts.begin(call);
    }
    return !call.skipped;
  }

  /**
   * Records a successful call in the dedupe store.
   *
   * @return why the message must not be acknowledged; null if it may be
   */
  @Nullable Throwable recordProcessed(Call call, @Nullable Throwable failure) {
    Throwable left = claims == null ? failure : claims.ended(call.first, failure);
    // The broker may redeliver the messages of a closed lane at once, so they are remembered as
    // handled. Messages of another source are not: if the broker delivers a1 and a2 again, a1
    // runs again, and so a2 must too.
    if (left == null && !call.first.lane.isOpen() && call.first.source.isBroker()) {
      call.messages().forEach(message -> earlier.handled(message.delivery));
    }
    return left;
  }

  /**
   * The call has ended.
   *
   * @return whether a failure counts against its message
   */
  boolean ended(Call call, @Nullable Throwable failure) {
    call.first.attempts.unblockKey();
    if (!(failure instanceof ClaimBusy)) {
      meters.ended(call, failure == null);
    }
    boolean counts = gate.ended(call, failure);
    monitor.ended(call, failure);
    if (attempts != null) {
      attempts.ended(call, failure, counts && call.first.lane.isOpen());
    }
    return counts;
  }
}
