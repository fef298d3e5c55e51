// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.version.VersionGuardKeyRows.KeyOfSource;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.Decision;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.EpochMode;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.Verdict;
import io.bowline.message.Stamp.KeyNumber;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Here a missing number is waited for until 100 ms have passed. */
final class VersionGuardPolicyTest {
  private static final VersionGuardPolicy STRICT =
      new VersionGuardPolicy(EpochMode.SEPARATE_COUNTERS, false, 100, false);
  private static final VersionGuardPolicy THROUGH =
      new VersionGuardPolicy(EpochMode.CONTINUED, false, 100, false);
  private static final VersionGuardPolicy AGAIN =
      new VersionGuardPolicy(EpochMode.CONTINUED_WITH_RESENDS, false, 100, false);
  private static final VersionGuardPolicy ANYWHERE =
      new VersionGuardPolicy(EpochMode.SEPARATE_COUNTERS, true, 100, false);
  private static final VersionGuardPolicy LENIENT =
      new VersionGuardPolicy(EpochMode.SEPARATE_COUNTERS, false, 100, true);

  private VersionGuardKeyState state = VersionGuardKeyState.NEW;
  private long now = 1_000;

  private Verdict takes(VersionGuardPolicy rule, KeyNumber number, long epoch) {
    Decision step = rule.decide(state, number, epoch, now, true, NumberRanges.NONE);
    state = step.nextState();
    return step.verdict();
  }

  private Verdict takes(VersionGuardPolicy rule, long number) {
    return takes(rule, new KeyNumber(number, 0, false), 1);
  }

  @Test
  void theNextNumberIsAppliedAndALowerOneCountsAsUsed() {
    assertEquals(Verdict.APPLY, takes(STRICT, 1));
    assertEquals(Verdict.NUMBER_USED, takes(STRICT, 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 2));
    assertEquals(Verdict.NUMBER_USED, takes(STRICT, 1));
    assertEquals(2, state.lastNumber());
  }

  @Test
  void aHigherOneWaitsForThoseBetween() {
    assertEquals(Verdict.WAIT, takes(STRICT, 3));
    assertEquals(Verdict.WAIT, takes(STRICT, 2));
    assertEquals(2, state.lowestWaitingNumber());
    assertEquals(3, state.highestWaitingNumber());
    assertEquals(Verdict.APPLY, takes(STRICT, 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 2));
    assertEquals(Verdict.APPLY, takes(STRICT, 3));
    assertEquals(new VersionGuardKeyState(1, 3, NumberRanges.NONE, 0, 0, 0), state);
  }

  @Test
  void aNumberThatNeverArrivesIsReported() {
    assertEquals(Verdict.WAIT, takes(STRICT, 2));
    now += 99;
    assertEquals(Verdict.WAIT, takes(STRICT, 2));
    now++;
    assertEquals(Verdict.MISSING, takes(STRICT, 2));
    assertEquals(Verdict.MISSING, takes(STRICT, 3), "nor do later ones wait anew");
    assertEquals(Verdict.APPLY, takes(STRICT, 1), "it came after all");
    assertEquals(Verdict.APPLY, takes(STRICT, 2));
  }

  @Test
  void eachHoleIsWaitedForAnew() {
    assertEquals(Verdict.WAIT, takes(STRICT, 2));
    assertEquals(Verdict.WAIT, takes(STRICT, 4));
    now += 99;
    assertEquals(Verdict.APPLY, takes(STRICT, 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 2));
    now += 99;
    assertEquals(Verdict.WAIT, takes(STRICT, 4));
    now++;
    assertEquals(Verdict.MISSING, takes(STRICT, 4));
  }

  @Test
  void voidedNumbersAreNotWaitedForAndTakeNoEffectLater() {
    assertEquals(Verdict.APPLY, takes(STRICT, 1));
    assertEquals(Verdict.APPLY, takes(STRICT, new KeyNumber(4, 2, false), 1));
    assertEquals(Verdict.LATE, takes(STRICT, 2));
    assertEquals(Verdict.LATE, takes(STRICT, 3));
    assertEquals(Verdict.NUMBER_USED, takes(STRICT, 4));
  }

  @Test
  void aVoidedNumberThatCameInTimeTookEffect() {
    assertEquals(Verdict.APPLY, takes(STRICT, 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 2));
    assertEquals(Verdict.APPLY, takes(STRICT, new KeyNumber(3, 1, false), 1));
    assertEquals(Verdict.NUMBER_USED, takes(STRICT, 2));
  }

  /** Number 5 voids 2, and 6 voids 4, though they come the other way round. */
  @Test
  void numbersVoidedByWaitingMessagesAreRemembered() {
    assertEquals(Verdict.WAIT, takes(STRICT, new KeyNumber(6, 1, 4, false), 1));
    assertEquals(Verdict.WAIT, takes(STRICT, new KeyNumber(5, 1, 2, false), 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 3));
    assertEquals(Verdict.APPLY, takes(STRICT, 5));
    assertEquals(Verdict.APPLY, takes(STRICT, 6));
    assertEquals("2-2,4-4", state.skippedNumbers().format());
  }

  @Test
  void aVoidedNumberMayStillBeTheNextOne() {
    assertEquals(Verdict.WAIT, takes(STRICT, new KeyNumber(4, 1, 2, false), 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 1));
    assertEquals(Verdict.APPLY, takes(STRICT, 2));
    assertEquals(Verdict.NUMBER_USED, takes(STRICT, 2));
    assertEquals(Verdict.APPLY, takes(STRICT, 3));
    assertEquals(Verdict.APPLY, takes(STRICT, 4));
    assertEquals(NumberRanges.NONE, state.skippedNumbers());
  }

  @Test
  void theFirstOfAProducerBeginsAndWhatComesFromBeforeIsLate() {
    assertEquals(Verdict.APPLY, takes(STRICT, new KeyNumber(7, 0, true), 1));
    assertEquals(Verdict.LATE, takes(STRICT, 6));
    assertEquals(Verdict.APPLY, takes(STRICT, 8));
    assertEquals(Verdict.APPLY, takes(STRICT, new KeyNumber(20, 0, true), 1), "it forgot the key");
    assertEquals(Verdict.LATE, takes(STRICT, 9));
  }

  @Test
  void numbersThatGoThroughEpochsBeginOnce() {
    assertEquals(Verdict.WAIT, takes(THROUGH, new KeyNumber(2, 0, true), 2), "1 is another's");
    assertEquals(Verdict.APPLY, takes(THROUGH, new KeyNumber(1, 0, true), 1));
    assertEquals(Verdict.APPLY, takes(THROUGH, new KeyNumber(2, 0, true), 2));
    assertEquals(Verdict.NUMBER_USED, takes(THROUGH, new KeyNumber(1, 0, true), 1));
    assertEquals(Verdict.APPLY, takes(THROUGH, new KeyNumber(3, 0, true), 1));
    assertEquals(Verdict.NUMBER_USED, takes(THROUGH, new KeyNumber(2, 0, true), 2));
  }

  @Test
  void aLaterProducerThatCountsAnewIsFoundOut() {
    assertEquals(Verdict.APPLY, takes(THROUGH, new KeyNumber(1, 0, true), 1));
    assertEquals(Verdict.APPLY, takes(THROUGH, new KeyNumber(2, 0, false), 1));
    assertEquals(Verdict.NUMBERS_WENT_BACK, takes(THROUGH, new KeyNumber(1, 0, true), 2));
    assertEquals(Verdict.NUMBER_USED, takes(THROUGH, new KeyNumber(1, 0, true), 1));
  }

  @Test
  void aNumberResentByALaterRelayCountsAsUsed() {
    assertEquals(Verdict.APPLY, takes(AGAIN, new KeyNumber(1, 0, true), 1));
    assertEquals(Verdict.WAIT, takes(AGAIN, new KeyNumber(3, 0, true), 2));
    assertEquals(Verdict.NUMBER_USED, takes(AGAIN, new KeyNumber(1, 0, true), 2));
    assertEquals(Verdict.APPLY, takes(AGAIN, new KeyNumber(2, 0, true), 2));
    assertEquals(Verdict.APPLY, takes(AGAIN, new KeyNumber(3, 0, true), 1));
    assertEquals(Verdict.NUMBER_USED, takes(AGAIN, new KeyNumber(2, 0, true), 3));
  }

  @Test
  void eachEpochHasARowUnlessNumbersGoThrough() {
    KeyOfSource one = new KeyOfSource("orders", "shop", 1, "user-7");
    KeyOfSource next = new KeyOfSource("orders", "shop", 2, "user-7");
    assertFalse(Arrays.equals(STRICT.rowKey(one, "g"), STRICT.rowKey(next, "g")));
    assertTrue(Arrays.equals(THROUGH.rowKey(one, "g"), THROUGH.rowKey(next, "g")));
    assertFalse(Arrays.equals(THROUGH.rowKey(one, "g"), THROUGH.rowKey(one, "h")));
    KeyOfSource other = new KeyOfSource("orders", "web", 1, "user-7");
    assertFalse(Arrays.equals(THROUGH.rowKey(one, "g"), THROUGH.rowKey(other, "g")));
  }

  @Test
  void aKeyMayBeginAnywhereIfThatIsChosen() {
    assertEquals(Verdict.APPLY, takes(ANYWHERE, 7));
    assertEquals(Verdict.WAIT, takes(ANYWHERE, 9), "only the first");
    assertEquals(Verdict.LATE, takes(ANYWHERE, 6));
  }

  @Test
  void aKeyDoesNotBeginAtANumberWhileALowerOneWaits() {
    state = state.withWaitingNumber(5, NumberRanges.NONE, now);
    assertEquals(Verdict.WAIT, takes(ANYWHERE, 7));
  }

  @Test
  void holesThatAreAcceptedArePassedOverAfterTheWaitByTheLowestThatWaits() {
    assertEquals(Verdict.APPLY, takes(LENIENT, 1));
    assertEquals(Verdict.WAIT, takes(LENIENT, 6));
    assertEquals(Verdict.WAIT, takes(LENIENT, 4));
    now += 100;
    assertEquals(Verdict.WAIT, takes(LENIENT, 6), "4 is there");
    assertEquals(Verdict.APPLY_PAST_HOLE, takes(LENIENT, 4));
    assertEquals(Verdict.WAIT, takes(LENIENT, 6), "5 may come");
    assertEquals(Verdict.LATE, takes(LENIENT, 3));
    assertEquals(Verdict.APPLY, takes(LENIENT, 5));
    assertEquals(Verdict.APPLY, takes(LENIENT, 6));
  }

  /** Its handler may have failed for good, so that it went to the dead letters. */
  @Test
  void theLowestThatWaitedIsNotWaitedForForEver() {
    assertEquals(Verdict.WAIT, takes(LENIENT, 2));
    assertEquals(Verdict.WAIT, takes(LENIENT, 3));
    now += 199;
    assertEquals(Verdict.WAIT, takes(LENIENT, 3));
    now++;
    assertEquals(Verdict.APPLY_PAST_HOLE, takes(LENIENT, 3));
    assertEquals(Verdict.LATE, takes(LENIENT, 2));
  }

  @Test
  void noLengthOfTimeLetsAMessagePassOneThatMayWaitInThisMember() {
    assertEquals(Verdict.WAIT, takes(LENIENT, 2));
    now += 1_000_000;
    assertEquals(
        Verdict.WAIT,
        LENIENT
            .decide(state, new KeyNumber(3, 0, false), 1, now, false, NumberRanges.NONE)
            .verdict());
  }
}
