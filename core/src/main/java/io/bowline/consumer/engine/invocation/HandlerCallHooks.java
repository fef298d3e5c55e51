// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.failure.AttemptNotRecorded;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.failure.DedupeFailed;
import io.bowline.consumer.engine.health.ConsumerHealthMonitor;
import io.bowline.consumer.engine.health.HandlerCallMeters;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import org.jspecify.annotations.Nullable;

/**
 * Everything that happens before and after a call of the handler. Thread-safe.
 *
 * @param attemptCounter null if no store counts attempts
 * @param dedupeClaims null if no store remembers processed messages
 * @param earlierDeliveries what is known of redelivered messages
 */
public record HandlerCallHooks(
    CallAdmissionGate gate,
    ConsumerHealthMonitor healthMonitor,
    HandlerCallMeters meters,
    @Nullable AttemptCounter attemptCounter,
    @Nullable DedupeClaimTracker dedupeClaims,
    RedeliveryTracker earlierDeliveries) {

  /** The handler is about to be called, by this thread. */
  public void onCallStarted(HandlerInvocation call) {
    call.forgetInboxCommits();
    meters.onCallStarted(call);
    healthMonitor.onCallStarted(call);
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
  public boolean claimAndCountAttempt(HandlerInvocation call) {
    call.handlerSkipped =
        (call.size() == 1 && earlierDeliveries.wasHandled(call.firstMessage.delivery))
            || (dedupeClaims != null && !dedupeClaims.claimUnlessProcessed(call.firstMessage));
    if (attemptCounter != null && !call.handlerSkipped) {
      attemptCounter.beginAttempt(call);
    }
    return !call.handlerSkipped;
  }

  /**
   * Records a successful call in the dedupe store.
   *
   * @return why the message must not be acknowledged; null if it may be
   */
  public @Nullable Throwable recordProcessed(HandlerInvocation call, @Nullable Throwable failure) {
    Throwable remainingFailure =
        dedupeClaims == null ? failure : dedupeClaims.completeClaim(call.firstMessage, failure);
    // The broker may redeliver the messages of a revoked or lost lane at once, so they are
    // remembered as handled. Messages from the retry store are not: if the broker delivers two
    // messages of a key again and the first runs again, the second must run again too.
    if (remainingFailure == null
        && !call.firstMessage.lane.isOpen()
        && call.firstMessage.inboxCommits.isEmpty()
        && call.firstMessage.deliverySource.isBroker()) {
      call.messages().forEach(message -> earlierDeliveries.rememberHandled(message.delivery));
    }
    return remainingFailure;
  }

  /**
   * The call has ended.
   *
   * @return whether a failure counts against its message
   */
  public boolean onCallEnded(HandlerInvocation call, @Nullable Throwable failure) {
    call.firstMessage.attempts.unblockKey();
    if (!(failure instanceof ClaimBusy)) {
      meters.onCallEnded(call, failure == null);
    }
    boolean countsAsAttempt = gate.onCallEnded(call, failure);
    healthMonitor.onCallEnded(call, failure);
    if (attemptCounter != null) {
      attemptCounter.onCallEnded(call, failure, countsAsAttempt && call.firstMessage.lane.isOpen());
    }
    return countsAsAttempt;
  }
}
