// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.settings.RedeliveryWindow;
import io.bowline.dedupe.Remembers;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RedeliveryWindowCheckTest {
  private static final RedeliveryWindow WEEK = new RedeliveryWindow(ofDays(7), ofDays(3));
  private static final Retry FIVE = Retry.attempts(5).backoff(ofSeconds(1), ofSeconds(4));

  private static Remembers memory(Duration remembers) {
    return new Remembers() {
      @Override
      public Duration remembers() {
        return remembers;
      }

      @Override
      public String memory() {
        return "table inbox";
      }
    };
  }

  @Test
  void itIsTheWaitAtTheBrokerAndTheTriesOfTheOneBefore() {
    RedeliveryWindowCheck rule = new RedeliveryWindowCheck(FIVE, ofMinutes(1), WEEK, false);
    assertEquals(ofDays(7).plusMinutes(5).plusSeconds(1 + 2 + 4 + 4), rule.maxRedeliveryDelay());
  }

  @Test
  void copiesAddTheTimeInWhichTheyAreReplayed() {
    RedeliveryWindowCheck rule = new RedeliveryWindowCheck(FIVE, ofMinutes(1), WEEK, true);
    assertEquals(ofDays(10).plusMinutes(5).plusSeconds(11), rule.maxRedeliveryDelay());
  }

  @Test
  void aRetentionThatWasReadCountsIfItIsLonger() {
    assertEquals(WEEK, WEEK.extendedToRetention(Optional.of(ofDays(3))));
    assertEquals(WEEK, WEEK.extendedToRetention(Optional.empty()));
    RedeliveryWindowCheck rule =
        new RedeliveryWindowCheck(
            FIVE, ofMinutes(1), WEEK.extendedToRetention(Optional.of(ofDays(14))), true);
    assertEquals(ofDays(17).plusMinutes(5).plusSeconds(11), rule.maxRedeliveryDelay());
    String said = rule.findRefusalReason(memory(ofDays(11))).orElseThrow();
    assertTrue(said.contains("14 d from the broker (the topic's retention, as audited)"), said);
  }

  @Test
  void chanceShortensNoWait() {
    RedeliveryWindowCheck rule =
        new RedeliveryWindowCheck(FIVE.jitter(1), ofMinutes(1), WEEK, false);
    assertEquals(ofDays(7).plusMinutes(5).plusSeconds(11), rule.maxRedeliveryDelay());
  }

  @Test
  void ofTriesWithoutLimitOneCounts() {
    RedeliveryWindowCheck rule =
        new RedeliveryWindowCheck(Retry.forever(), ofMinutes(1), WEEK, false);
    assertEquals(ofDays(7).plusMinutes(1), rule.maxRedeliveryDelay());
  }

  @Test
  void oneTryHasNoWait() {
    RedeliveryWindowCheck rule =
        new RedeliveryWindowCheck(Retry.attempts(1), ofMinutes(1), WEEK, false);
    assertEquals(ofDays(7).plusMinutes(1), rule.maxRedeliveryDelay());
  }

  @Test
  void hugeSettingsAreCountedWithoutOverflow() {
    Duration forEver = ChronoUnit.FOREVER.getDuration();
    Retry most = Retry.attempts(Integer.MAX_VALUE - 1).backoff(ofSeconds(1), forEver);
    RedeliveryWindowCheck rule =
        new RedeliveryWindowCheck(most, forEver, new RedeliveryWindow(forEver, forEver), true);
    assertTrue(rule.maxRedeliveryDelay().compareTo(ofDays(36_500)) > 0);
    assertEquals(Optional.empty(), rule.findRefusalReason(memory(forEver)));
  }

  @Test
  void aMemoryThatLastsAsLongWillDo() {
    RedeliveryWindowCheck rule = new RedeliveryWindowCheck(FIVE, ofMinutes(1), WEEK, true);
    assertEquals(Optional.empty(), rule.findRefusalReason(memory(rule.maxRedeliveryDelay())));
  }

  @Test
  void aShorterMemoryIsRefusedWithTheArithmetic() {
    RedeliveryWindowCheck rule = new RedeliveryWindowCheck(FIVE, ofMinutes(1), WEEK, true);
    assertEquals(
        "table inbox remembers processed messages for 1 d 12 h 0.500 s, but they may be delivered"
            + " again up to 10 d 5 min 11 s later, and would then be processed twice: 7 d from the"
            + " broker (redeliveredFor) + 3 d among dead letters (replayedFor) + 5 min 11 s behind"
            + " an earlier message of the key (5 x 1 min stuckAfter, and 11 s of back-offs)."
            + " Increase the time that it remembers, or set redeliveredFor and replayedFor to your"
            + " values",
        rule.findRefusalReason(memory(ofDays(1).plusHours(12).plusMillis(500))).orElseThrow());
  }

  @Test
  void theRefusalOmitsReplaysAndCountsOneOfUnlimitedAttempts() {
    RedeliveryWindowCheck rule =
        new RedeliveryWindowCheck(Retry.forever(), ofMinutes(1), WEEK, false);
    String why =
        rule.findRefusalReason(memory(rule.maxRedeliveryDelay().minusNanos(1))).orElseThrow();
    assertTrue(
        why.contains(
            "twice: 7 d from the broker (redeliveredFor) + 1 min behind an earlier message of the"
                + " key (1 x 1 min stuckAfter, and 0 s of back-offs)"),
        why);
  }
}
