// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static io.bowline.gap.engine.Numbered.USUAL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a detector knows, given to the next one. */
class GapStateTest {
  private static final Duration GRACE = Duration.ofSeconds(5);
  private GapDetector detector = fresh();
  private long now = 1_000_000;

  GapStateTest() {
    ChainState.Extent extent = new ChainState.Extent(1, 1, true);
    ChainState other =
        new ChainState(
            "kept", 1, extent, List.of(), List.of(), List.of(), List.of(), ChainState.Counts.NONE);
    detector.restoreLane(0, List.of(other), now);
  }

  private static GapDetector fresh() {
    return new GapDetector("orders", "billing", GRACE);
  }

  private void arrive(long... numbers) {
    for (long number : numbers) {
      detector.onMessageArrived(0, USUAL.at(number), false, now);
    }
  }

  private void complete(long... numbers) {
    for (long number : numbers) {
      detector.markCompleted(0, USUAL.at(number), false);
    }
  }

  private void done(long... numbers) {
    for (long number : numbers) {
      arrive(number);
      complete(number);
    }
  }

  private boolean isCompleted(long number) {
    return detector.isCompleted(0, USUAL.at(number));
  }

  /** Saves, and continues with another detector. */
  private void restart() {
    Map<Integer, List<ChainState>> saved = detector.takeChangedStates();
    detector = fresh();
    detector.restoreLane(0, saved.getOrDefault(0, List.of()), now);
  }

  private List<String> reported() {
    return DueGaps.take(detector, now).stream()
        .map(gap -> gap.state() + " " + gap.from() + "-" + gap.to())
        .toList();
  }

  private List<String> afterGrace() {
    now += GRACE.toMillis();
    return reported();
  }

  @Test
  void itGoesOnWhereItWas() {
    done(1, 2, 3);
    restart();
    arrive(5);
    assertEquals(List.of("GAP 4-4"), afterGrace());
  }

  @Test
  void uncompletedMessageMayBeRedelivered() {
    done(1, 2);
    arrive(3, 4, 5);
    complete(4);
    restart();
    assertEquals(List.of(), afterGrace());
    assertEquals(SequenceCheckResult.LATE, detector.onMessageArrived(0, USUAL.at(3), true, now));
    assertEquals(
        SequenceCheckResult.DUPLICATE, detector.onMessageArrived(0, USUAL.at(4), true, now));
    assertEquals(
        SequenceCheckResult.IN_ORDER, detector.onMessageArrived(0, USUAL.at(5), true, now));
    assertEquals(List.of(), afterGrace());
  }

  @Test
  void uncompletedMessageFarAheadMayBeRedelivered() {
    done(1, 2);
    long far = 3 + CompletedSequenceSet.WINDOW_BITS;
    for (long number = 3; number < far + 100; number++) {
      arrive(number);
    }
    arrive(far + 110);
    restart();
    assertEquals(SequenceCheckResult.LATE, detector.onMessageArrived(0, USUAL.at(3), true, now));
    assertEquals(
        SequenceCheckResult.LATE, detector.onMessageArrived(0, USUAL.at(far + 50), true, now));
    assertFalse(isCompleted(far + 50));
  }

  @Test
  void messageLostBetweenArrivalAndCompletionIsReported() {
    done(1, 2);
    arrive(3, 4);
    complete(4);
    restart();
    arrive(5);
    assertEquals(List.of("GAP 3-3"), afterGrace());
  }

  @Test
  void aGapThatWasReportedIsNotReportedAgainAndStaysOpen() {
    done(1, 2, 4);
    assertEquals(List.of("GAP 3-3"), afterGrace());
    restart();
    arrive(5);
    assertEquals(List.of(), afterGrace());
    assertEquals(1, detector.openGaps().size());
    arrive(3);
    assertEquals(List.of("FILLED 3-3"), reported());
  }

  private void done(Received message) {
    detector.onMessageArrived(0, message, false, now);
    detector.markCompleted(0, message, false);
  }

  private List<KeyNumbers> keysOfTheGap() {
    assertEquals(1, detector.openGaps().size());
    return detector.openGaps().getFirst().keys();
  }

  @ParameterizedTest(name = "reported: {0}")
  @ValueSource(booleans = {true, false})
  void theKeyOfAGapIsSavedThoughTheMessageThatNamedItIsUnfinished(boolean reported) {
    done(USUAL.key("a", 1).at(1));
    done(USUAL.key("b", 1).at(3));
    assertEquals(reported ? List.of("GAP 2-2") : List.of(), reported ? afterGrace() : reported());
    ChainState withoutKey = state();
    detector.onMessageArrived(
        0, USUAL.key("a", 3).at(4), false, now); // waits for a:2, as with a guard

    List<ChainState> saved = detector.takeChangedStates().getOrDefault(0, List.of(withoutKey));
    detector = fresh();
    detector.restoreLane(0, saved, now);
    detector.onMessageArrived(0, USUAL.key("a", 3).at(4), true, now);
    assertEquals(List.of(new KeyNumbers("a", 2, 2)), keysOfTheGap());
  }

  @Test
  void aKeyIsNotGuessedFromItsFirstMessageAfterARestart() {
    done(USUAL.key("a", 1).at(1));
    restart();
    done(USUAL.key("a", 2).at(3)); // looks the same as if a:1 had been lost
    assertEquals(List.of(), keysOfTheGap());
  }

  @Test
  void numbersConfirmedByAWatermarkStayConfirmed() {
    done(1, 2);
    detector.onMessageArrived(0, USUAL.open(4, 1), false, now);
    complete(4);
    restart();
    assertEquals(List.of(), afterGrace(), "3 may still come");
    Watermark mark = new Watermark("shop", 7, LaneNumber.of(0, 4), 0, 1_000, false);
    detector.onWatermarkArrived(0, mark, false, now);
    restart();
    assertEquals(List.of("GAP 3-3"), afterGrace());
  }

  @Test
  void numbersVoidedByAWatermarkAreNotMissingAfterwards() {
    done(1, 2);
    LaneNumber below = new LaneNumber(0, 4, 0, List.of(new Range(3, 3)), 0, LaneNumber.NOT_KNOWN);
    detector.onWatermarkArrived(0, new Watermark("shop", 7, below, 0, 1_000, false), false, now);
    restart();
    arrive(4);
    assertEquals(List.of(), afterGrace());
  }

  @Test
  void numbersThatAWatermarkVoidedInANewChainAreNotMissed() {
    detector = fresh();
    detector.restoreLane(0, List.of(), now);
    arrive(1);
    LaneNumber below = new LaneNumber(0, 3, 0, List.of(new Range(2, 2)), 0, LaneNumber.NOT_KNOWN);
    detector.onWatermarkArrived(0, new Watermark("shop", 7, below, 0, 1_000, false), false, now);
    Received other = USUAL.epoch(8).at(1);
    detector.onMessageArrived(0, other, false, now);
    detector.markCompleted(0, other, false);
    restart();
    arrive(1, 3);
    assertEquals(List.of(), afterGrace());
  }

  @Test
  void aSuspicionIsCarriedOn() {
    done(1, 2, 4);
    restart();
    assertEquals(List.of("GAP 3-3"), afterGrace());
  }

  @Test
  void explainedNumbersNeverCountAsCompleted() {
    done(1, 2);
    detector.onMessageArrived(0, USUAL.open(5, 0, new Range(3, 4)), false, now);
    complete(5);
    assertFalse(isCompleted(3));
    assertTrue(isCompleted(5));
    restart();
    assertFalse(isCompleted(3));
    assertEquals(SequenceCheckResult.LATE, detector.onMessageArrived(0, USUAL.at(3), false, now));
    assertFalse(isCompleted(3), "it came, and is not completed yet");
    complete(3);
    assertTrue(isCompleted(3));
    assertFalse(isCompleted(4));
    assertEquals(
        SequenceCheckResult.DUPLICATE, detector.onMessageArrived(0, USUAL.at(3), false, now));
  }

  @Test
  void aGapIsNeverTakenForCompletedHoweverFarTheChainGoesOn() {
    done(1, 2);
    for (long number = 4; number < 3 * CompletedSequenceSet.WINDOW_BITS; number++) {
      done(number);
    }
    assertEquals(List.of("GAP 3-3"), afterGrace());
    assertFalse(isCompleted(3));
    restart();
    assertFalse(isCompleted(3));
    assertTrue(isCompleted(4));
    arrive(3);
    assertEquals(List.of("FILLED 3-3"), reported());
  }

  @Test
  void deadLettersAndDuplicatesAreCounted() {
    done(1, 2);
    arrive(3, 4, 2);
    detector.markCompleted(0, USUAL.at(3), true);
    detector.markCompleted(0, USUAL.at(4), true);
    restart();
    arrive(1);
    done(5);
    ChainState.Counts counts = state().counts();
    assertEquals(List.of(new Range(3, 4)), counts.setAside());
    assertEquals(2, counts.duplicates());
    assertTrue(isCompleted(3), "a dead letter is an end, too");
  }

  @Test
  void theHighestNumbersSetAsideAreKept() {
    for (long number = 1; number <= 2 * ResolvedSequenceSet.MAX_RANGES + 2; number++) {
      arrive(number);
      detector.markCompleted(0, USUAL.at(number), number % 2 == 0);
    }
    List<Range> kept = state().counts().setAside();
    assertEquals(ResolvedSequenceSet.MAX_RANGES, kept.size());
    assertEquals(new Range(4, 4), kept.getFirst());
  }

  private ChainState state() {
    return detector.takeChangedStates().getOrDefault(0, List.of()).getFirst();
  }

  @Test
  void provisionalBaselineStaysProvisional() {
    detector = fresh();
    detector.restoreLane(0, List.of(), now);
    done(5); // perhaps a late copy
    restart();
    arrive(90);
    assertEquals(List.of(), afterGrace());
  }

  /** Version 1.0.0 took any long from a stamp, and saved such states. */
  @ParameterizedTest
  @ValueSource(longs = {Long.MAX_VALUE - 1_025, Long.MAX_VALUE - 1_024, Long.MAX_VALUE - 1})
  void aStateThatReachesTheLargestLongLoads(long watermark) {
    List<Long> window = new ArrayList<>(Collections.nCopies(16, 0L));
    int bit = (int) Math.min(1_023, Long.MAX_VALUE - watermark - 1);
    window.set(bit / Long.SIZE, 1L << bit);
    List<Range> holes = List.of(new Range(2, watermark));
    ChainState.Extent extent = new ChainState.Extent(1, watermark, true);
    ChainState huge =
        new ChainState(
            "shop", 7, extent, window, holes, List.of(), List.of(), ChainState.Counts.NONE);
    detector = fresh();
    detector.restoreLane(0, List.of(huge), now);
    done(2, 3);
    restart();
    assertTrue(isCompleted(3));
    assertFalse(isCompleted(4));
  }
}
