// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.Deferral;
import io.bowline.consumer.engine.handling.FailureClasses;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.random.RandomGenerator;

/** Decides what to do with a message whose handler threw. Pure. */
public final class FailurePolicy {
  private final Retry retry;
  private final FailureClasses failures;
  private final boolean deadLetters;

  public FailurePolicy(Retry retry, FailureClasses failures, boolean deadLetters) {
    this.retry = retry;
    this.failures = failures;
    this.deadLetters = deadLetters;
  }

  /**
   * Decides about a message whose failure or deferral has been counted.
   *
   * @param counts false if every call would have failed, as the circuit breaker knows
   * @param parks whether it waits for an operator instead of becoming a dead letter
   */
  Disposition decide(
      InFlightMessage message,
      Throwable failure,
      boolean counts,
      boolean parks,
      RandomGenerator random) {
    if (failure instanceof OutOfTurn) {
      return new Disposition.LetPass();
    }
    if (Deferral.isAny(failure)) {
      Duration delay = deferralDelay(message.attempts.deferrals(), random);
      return new Disposition.Defer(failure instanceof ClaimBusy busy ? busy.atMost(delay) : delay);
    }
    if (!counts) {
      return new Disposition.AwaitCircuit();
    }
    Disposition next = failed(message.attempts.counted(), failure, random);
    if (next instanceof Disposition.Hold
        && failures.isRejected(failure)
        && message.delivery.hasDeadLetterRoute()) {
      return new Disposition.DeadLetter();
    }
    return next instanceof Disposition.DeadLetter && parks ? new Disposition.Park() : next;
  }

  /**
   * Decides between a retry, a dead letter and holding the message, after this many failed calls.
   */
  Disposition failed(int calls, Throwable failure, RandomGenerator random) {
    if (mayYetSucceed(calls, failure)) {
      return new Disposition.TryAgain(retry.delayAfter(calls, random));
    }
    return deadLetters ? new Disposition.DeadLetter() : new Disposition.Hold(heldFor());
  }

  private boolean mayYetSucceed(int calls, Throwable failure) {
    return !failures.isFatal(failure) && retry.allowsAfter(calls);
  }

  /** The wait between retries of a message that cannot be dead-lettered. */
  Duration heldFor() {
    return retry.longest();
  }

  /**
   * The wait before a deferred message is retried.
   *
   * @param tries how often it was deferred in a row
   */
  Duration deferralDelay(int tries, RandomGenerator random) {
    return retry.delayAfter(tries, random);
  }

  /** The wait before an unconfirmed dead letter is sent again. */
  Duration deadLetterDelay(int sends, RandomGenerator random) {
    return retry.delayAfter(sends, random);
  }
}
