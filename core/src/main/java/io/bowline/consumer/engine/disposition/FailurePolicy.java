// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Decides what to do with a message whose handler threw. Thread-safe. */
public final class FailurePolicy {
  private final Retry retry;
  private final HandlerFailureClassifier failureClasses;
  private final boolean hasDeadLetterTopic;
  private final @Nullable OutageDetector outages;

  /**
   * Creates the policy of one consumer.
   *
   * @param outages null if every failure uses an attempt
   */
  public FailurePolicy(
      Retry retry,
      HandlerFailureClassifier failureClasses,
      boolean hasDeadLetterTopic,
      @Nullable OutageDetector outages) {
    this.outages = outages;
    this.retry = retry;
    this.failureClasses = failureClasses;
    this.hasDeadLetterTopic = hasDeadLetterTopic;
  }

  void onCallStarted(HandlerInvocation call) {
    if (outages != null) {
      outages.onCallStarted(call);
    }
  }

  void onCallSucceeded(HandlerInvocation call) {
    if (outages != null) {
      outages.onCallSucceeded(call);
    }
  }

  /**
   * Decides about a message whose failure or deferral has been counted.
   *
   * @param countsAsAttempt false if every call would have failed, as the circuit breaker knows
   * @param parksInRetryStore whether it waits for an operator instead of becoming a dead letter
   */
  FailureDisposition chooseDisposition(
      InFlightMessage message,
      Throwable failure,
      boolean countsAsAttempt,
      boolean parksInRetryStore,
      RandomGenerator random) {
    if (failure instanceof OutOfTurn) {
      return new FailureDisposition.LetLaterMessagesPass();
    }
    if (Deferral.isDeferral(failure)) {
      Duration delay = deferralDelay(message.attempts.consecutiveDeferrals(), random);
      return new FailureDisposition.Defer(
          failure instanceof ClaimBusy busy ? busy.capToRemainingLease(delay) : delay);
    }
    OptionalInt backoffStep =
        outages == null || failureClasses.isFatal(failure)
            ? OptionalInt.empty()
            : outages.recordFailure(
                message, failure, maxBackoffAfter(message.attempts.usedAttempts()));
    if (!countsAsAttempt) {
      return new FailureDisposition.AwaitCircuit();
    }
    FailureDisposition next =
        dispositionAfterFailures(message.attempts.usedAttempts(), failure, random);
    if (outages != null && next instanceof FailureDisposition.DeadLetter) {
      if (backoffStep.isPresent() && !message.delivery.isLastDelivery()) {
        return new FailureDisposition.AwaitEndOfOutage(
            retry.delayAfter(backoffStep.getAsInt(), random));
      }
      outages.forget(message);
    }
    if (next instanceof FailureDisposition.RetryIndefinitely
        && failureClasses.mayUseDeadLetterRoute(failure)
        && message.delivery.hasDeadLetterRoute()) {
      return new FailureDisposition.DeadLetter();
    }
    return next instanceof FailureDisposition.DeadLetter && parksInRetryStore
        ? new FailureDisposition.Park()
        : next;
  }

  /**
   * Decides between a retry, a dead letter and retrying indefinitely, after this many failed calls.
   */
  FailureDisposition dispositionAfterFailures(
      int failedCalls, Throwable failure, RandomGenerator random) {
    if (canRetry(failedCalls, failure)) {
      return new FailureDisposition.TryAgain(retry.delayAfter(failedCalls, random));
    }
    return hasDeadLetterTopic
        ? new FailureDisposition.DeadLetter()
        : new FailureDisposition.RetryIndefinitely(permanentFailureRetryDelay());
  }

  private Duration maxBackoffAfter(int failedCalls) {
    return hasDeadLetterTopic || retry.allowsAfter(failedCalls)
        ? retry.jitter(0).delayAfter(Math.max(1, failedCalls), () -> 0)
        : permanentFailureRetryDelay();
  }

  private boolean canRetry(int failedCalls, Throwable failure) {
    return !failureClasses.isFatal(failure) && retry.allowsAfter(failedCalls);
  }

  /** The wait between retries of a message that cannot be dead-lettered. */
  Duration permanentFailureRetryDelay() {
    return retry.longest();
  }

  /**
   * The wait before a deferred message is retried.
   *
   * @param consecutiveDeferrals how often it was deferred in a row
   */
  Duration deferralDelay(int consecutiveDeferrals, RandomGenerator random) {
    return retry.delayAfter(consecutiveDeferrals, random);
  }

  /** The wait before an unconfirmed dead letter is sent again. */
  Duration deadLetterResendDelay(int failedSends, RandomGenerator random) {
    return retry.delayAfter(failedSends, random);
  }
}
