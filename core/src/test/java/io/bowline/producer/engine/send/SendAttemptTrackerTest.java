// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import static io.bowline.transport.Verdict.NOT_STORED;
import static io.bowline.transport.Verdict.REFUSED;
import static io.bowline.transport.Verdict.UNKNOWN;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.send.SendAttemptTracker.GiveUpReason;
import io.bowline.producer.engine.send.SendAttemptTracker.RetryDecision;
import io.bowline.producer.engine.send.SendAttemptTracker.RetryDecision.GiveUp;
import io.bowline.producer.engine.send.SendAttemptTracker.RetryDecision.TryAgain;
import io.bowline.retry.Retry;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SendAttemptTrackerTest {
  private static final long START = Long.MAX_VALUE - 1_000;
  private static final long WITHIN = SECONDS.toNanos(10);
  private final Random random = new Random(1);

  private static SendAttemptTracker sending(int attempts) {
    Retry retry =
        Retry.attempts(attempts).backoff(Duration.ofSeconds(1), Duration.ofSeconds(1)).jitter(0);
    SendAttemptTracker sending = new SendAttemptTracker(retry, WITHIN);
    sending.startDeadlineAt(START);
    return sending;
  }

  private RetryDecision play(SendAttemptTracker sending, List<Verdict> verdicts) {
    RetryDecision next = new TryAgain(0);
    for (Verdict verdict : verdicts) {
      sending.beginAttempt();
      next = sending.decideAfterFailure(verdict, START, random);
    }
    return next;
  }

  /** All sequences of three verdicts, ended by whatever ends them. */
  @Test
  void onceUnknownItIsNeverRejected() {
    for (Verdict first : Verdict.values()) {
      for (Verdict second : Verdict.values()) {
        for (Verdict third : Verdict.values()) {
          List<Verdict> played = new ArrayList<>(List.of(first, second, third));
          int end = played.indexOf(REFUSED);
          List<Verdict> seen = end < 0 ? played : played.subList(0, end + 1);
          Outcome right = seen.contains(UNKNOWN) ? Outcome.UNKNOWN : Outcome.REJECTED;
          GiveUp over = assertInstanceOf(GiveUp.class, play(sending(3), seen), seen.toString());
          assertEquals(right, over.outcome(), seen.toString());
          assertEquals(end < 0 ? GiveUpReason.ATTEMPTS : GiveUpReason.REFUSED, over.reason());
        }
      }
    }
  }

  @Test
  void aFailedTryIsFollowedByAnotherAfterTheBackOff() {
    assertEquals(new TryAgain(SECONDS.toNanos(1)), play(sending(3), List.of(NOT_STORED)));
    assertEquals(new TryAgain(SECONDS.toNanos(1)), play(sending(3), List.of(UNKNOWN)));
  }

  @Test
  void noTryBeginsAfterTheLastMoment() {
    SendAttemptTracker sending = sending(99);
    assertTrue(sending.hasTimeForRetry(START));
    assertTrue(sending.hasTimeForRetry(START + WITHIN));
    assertFalse(sending.hasTimeForRetry(START + WITHIN + 1));
    sending.beginAttempt();
    RetryDecision inTime =
        sending.decideAfterFailure(NOT_STORED, START + SECONDS.toNanos(9), random);
    assertInstanceOf(TryAgain.class, inTime);
    sending.beginAttempt();
    RetryDecision late =
        sending.decideAfterFailure(NOT_STORED, START + SECONDS.toNanos(9) + 1, random);
    assertEquals(new GiveUp(Outcome.REJECTED, GiveUpReason.DEADLINE), late);
  }

  @Test
  void aMessageThatCameJustNowMayBeTriedOnceHoweverShortItsTime() {
    SendAttemptTracker sending = new SendAttemptTracker(Retry.forever(), 0);
    sending.startDeadlineAt(START);
    assertTrue(sending.hasTimeForRetry(START));
    sending.beginAttempt();
    RetryDecision next = sending.decideAfterFailure(UNKNOWN, START, random);
    assertEquals(new GiveUp(Outcome.UNKNOWN, GiveUpReason.DEADLINE), next);
  }

  @Test
  void aVeryLongDeadlineDoesNotOverflow() {
    SendAttemptTracker sending =
        new SendAttemptTracker(
            Retry.forever(), SteadyClock.nanos(Duration.ofSeconds(Long.MAX_VALUE)));
    sending.startDeadlineAt(START);
    assertTrue(sending.hasTimeForRetry(START + Duration.ofDays(1).toNanos()));
  }

  @Test
  void anAbandonedSendIsUnknownOnlyIfAnAttemptMayHaveStoredIt() {
    SendAttemptTracker fresh = sending(9);
    assertEquals(Outcome.REJECTED, fresh.outcomeIfAbandoned(false));
    assertEquals(Outcome.UNKNOWN, fresh.outcomeIfAbandoned(true));
    SendAttemptTracker failed = sending(9);
    play(failed, List.of(NOT_STORED));
    assertEquals(Outcome.REJECTED, failed.outcomeIfAbandoned(false));
    play(failed, List.of(UNKNOWN));
    assertEquals(Outcome.UNKNOWN, failed.outcomeIfAbandoned(false));
  }

  @Test
  void aStoredMessageIsNeverRejectedHoweverLateItsConfirm() {
    SendAttemptTracker sending = sending(9);
    sending.beginAttempt();
    sending.markStored();
    assertEquals(Outcome.UNKNOWN, sending.outcomeIfAbandoned(false));
  }

  @Test
  void triesAreCounted() {
    SendAttemptTracker sending = sending(9);
    assertEquals(0, sending.count());
    play(sending, List.of(NOT_STORED, UNKNOWN));
    assertEquals(2, sending.count());
  }
}
