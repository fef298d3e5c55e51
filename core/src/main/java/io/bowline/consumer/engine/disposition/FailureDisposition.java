// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import java.time.Duration;

/**
 * What becomes of a message whose call has failed. Later messages of its key wait, unless noted.
 */
sealed interface FailureDisposition {
  /** The message has used an attempt, and gets another one after the delay. */
  record TryAgain(Duration delay) implements FailureDisposition {}

  /** The default retries suspect an outage, so the message goes on beyond its attempts. */
  record AwaitEndOfOutage(Duration delay) implements FailureDisposition {}

  /**
   * A store or the handler cannot take the message now. It is retried without having used an
   * attempt.
   */
  record Defer(Duration delay) implements FailureDisposition {}

  /** The handler has refused the message as too early, so later messages of its key go first. */
  record LetLaterMessagesPass() implements FailureDisposition {}

  /**
   * The circuit breaker suspects an outage. The message has used no attempt, and waits until calls
   * are admitted again.
   */
  record AwaitCircuit() implements FailureDisposition {}

  /**
   * The message has failed permanently and cannot be dead-lettered. It must not be lost, so it is
   * retried rarely.
   */
  record RetryIndefinitely(Duration delay) implements FailureDisposition {}

  /** The message has failed permanently, and waits for an operator. */
  record Park() implements FailureDisposition {}

  /** The message has failed permanently, and is acknowledged once its dead letter is confirmed. */
  record DeadLetter() implements FailureDisposition {}
}
