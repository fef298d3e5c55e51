// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.disposition.FailureDisposition.DeadLetter;
import io.bowline.consumer.engine.disposition.FailureDisposition.Park;
import io.bowline.consumer.engine.disposition.FailureDisposition.RetryIndefinitely;
import io.bowline.consumer.engine.disposition.FailureDisposition.TryAgain;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Undecodable;
import io.bowline.retry.Retry;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FailurePolicyTest {
  private final Retry retry = Retry.attempts(3).backoff(ofMillis(100), ofSeconds(30)).jitter(0);
  private final Random random = new Random(1);
  private final FailurePolicy withDeadLetters =
      new FailurePolicy(retry, HandlerFailureClassifier.DEFAULT, true, null);
  private final FailurePolicy without =
      new FailurePolicy(retry, HandlerFailureClassifier.DEFAULT, false, null);

  @Test
  void aFailureIsTriedAgainUpToTheLimit() {
    Exception failure = new Exception();
    assertEquals(
        new TryAgain(ofMillis(100)), withDeadLetters.dispositionAfterFailures(1, failure, random));
    assertEquals(
        new TryAgain(ofMillis(200)), withDeadLetters.dispositionAfterFailures(2, failure, random));
    assertEquals(new DeadLetter(), withDeadLetters.dispositionAfterFailures(3, failure, random));
  }

  @Test
  void anErrorIsAFailureLikeAnyOther() {
    assertEquals(
        new TryAgain(ofMillis(100)),
        withDeadLetters.dispositionAfterFailures(1, new StackOverflowError(), random));
  }

  @Test
  void anUnprocessableMessageIsNotRetried() {
    Unprocessable failure = new Unprocessable("no such bean");
    assertEquals(new DeadLetter(), withDeadLetters.dispositionAfterFailures(1, failure, random));
    assertEquals(
        new RetryIndefinitely(ofSeconds(30)), without.dispositionAfterFailures(1, failure, random));
  }

  @Test
  void anUndecodableMessageIsNotRetried() {
    Received message = Received.of(new Origin("t", 0, "1", "t/0/1"), null, Map.of(), new byte[0]);
    Undecodable failure = new Undecodable(message, "no bean");
    assertEquals(new DeadLetter(), withDeadLetters.dispositionAfterFailures(1, failure, random));
    assertEquals(
        new RetryIndefinitely(ofSeconds(30)), without.dispositionAfterFailures(1, failure, random));
  }

  @Test
  void withoutDeadLettersItIsHeldForEver() {
    assertEquals(
        new RetryIndefinitely(ofSeconds(30)),
        without.dispositionAfterFailures(3, new Exception(), random));
    assertEquals(
        new RetryIndefinitely(ofSeconds(30)),
        without.dispositionAfterFailures(9_999, new Exception(), random));
  }

  @Test
  void aDeadLetterIsSentAgainWithTheSameBackOff() {
    assertEquals(ofMillis(100), withDeadLetters.deadLetterResendDelay(1, random));
    assertEquals(ofSeconds(30), withDeadLetters.deadLetterResendDelay(99, random));
  }

  @Test
  void aKeyIsParkedOnlyInPlaceOfADeadLetter() {
    InFlightMessage message = Arrivals.of(new AssignedLaneState(0), "a", 0);
    Unprocessable fatal = new Unprocessable("no such bean");
    assertEquals(new Park(), withDeadLetters.chooseDisposition(message, fatal, true, true, random));
    assertEquals(
        new DeadLetter(), withDeadLetters.chooseDisposition(message, fatal, true, false, random));
    assertEquals(
        new RetryIndefinitely(ofSeconds(30)),
        without.chooseDisposition(message, fatal, true, true, random));
  }
}
