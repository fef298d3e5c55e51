// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.consumer.engine.handling.FailureClasses;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.random.RandomGenerator;

/** Decides what to do with a message whose handler threw. Pure. */
public final class FailurePolicy {
  private final Retry retry;
  private final FailureClasses failures;
  private final boolean deadLetters;

  /** What to do with the message. */
  sealed interface Next {
    /** Retry after this delay; later messages of the key wait. */
    record TryAgain(Duration delay) implements Next {}

    /** Send a copy to the dead letters, and acknowledge after it is confirmed. */
    record DeadLetter() implements Next {}

    /**
     * All attempts are used up and there is no dead-letter topic: keep the message and retry it
     * rarely, since it must not be lost.
     */
    record Hold(Duration delay) implements Next {}
  }

  public FailurePolicy(Retry retry, FailureClasses failures, boolean deadLetters) {
    this.retry = retry;
    this.failures = failures;
    this.deadLetters = deadLetters;
  }

  /** Decides after this many failed calls. */
  Next failed(int calls, Throwable failure, RandomGenerator random) {
    if (mayYetSucceed(calls, failure)) {
      return new Next.TryAgain(retry.delayAfter(calls, random));
    }
    return deadLetters ? new Next.DeadLetter() : new Next.Hold(heldFor());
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

  /** Whether the broker's own dead-lettering may take a message that would be held. */
  boolean rejects(Throwable failure) {
    return failures.isRejected(failure);
  }
}
