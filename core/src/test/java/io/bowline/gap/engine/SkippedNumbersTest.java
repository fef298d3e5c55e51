// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Received;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.message.engine.StampCodec;
import io.bowline.repair.engine.UnfinishedNumbers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a relay's messages skip before the baseline is lost if a watermark shows it was owed. */
final class SkippedNumbersTest implements ChainStateLoader {
  private GapDetector detector = restore(List.of());
  private List<ChainState> saved = List.of();
  private long firstOwed = 1;

  @Override
  public @Nullable ChainState load(Gap.Chain chain) {
    return null;
  }

  @Override
  public void onChainAdded(int lane) {}

  @Override
  public long findFirstOwedNumber(Gap.Chain chain) {
    return firstOwed;
  }

  private GapDetector restore(List<ChainState> states) {
    GapDetector next = new GapDetector("orders", "billing", Duration.ofSeconds(1), this);
    next.restoreLane(0, states, 0);
    return next;
  }

  private static Received message(long number, String furtherFields) {
    String stamp = "1;i=m;s=shop;e=7;k=%1$d;l=0;n=%1$d%2$s;a=1".formatted(number, furtherFields);
    return Received.of(
        new Received.Origin("orders", 0, "0", "m"),
        "anna",
        Map.of(StampCodec.HEADER, stamp),
        new byte[0]);
  }

  /** Each message goes to another member, which has only the saved state. */
  private void finish(long number, String furtherFields) {
    detector.onMessageArrived(0, message(number, furtherFields), false, 0);
    detector.markCompleted(0, message(number, furtherFields), false);
    handOver();
  }

  private void finish(long... numbers) {
    for (long number : numbers) {
      finish(number, "");
    }
  }

  private void handOver() {
    saved = detector.takeChangedStates().getOrDefault(0, saved);
    detector = restore(saved);
  }

  /** Also checks that the periodic check would ask for the proof of just these numbers. */
  private List<String> gapsAfterProofUpTo(long highest) {
    ConfirmedNumbers watermark = new ConfirmedNumbers("shop", 7, 0, List.of(new Range(1, highest)));
    List<Range> suspected =
        UnfinishedNumbers.of(watermark, saved.isEmpty() ? null : saved.getFirst(), firstOwed)
            .ranges();
    detector.onLaneReadBeyond(watermark, 0);
    List<Gap> gaps = DueGaps.take(detector, 2_000);
    assertEquals(suspected, gaps.stream().map(gap -> new Range(gap.from(), gap.to())).toList());
    return gaps.stream().map(gap -> gap.from() + "-" + gap.to()).toList();
  }

  @Test
  void numbersBeforeBetweenAndAfterTheFirstArrivalsAreReported() {
    finish(2, 4);

    assertEquals(List.of("1-1", "3-3", "5-6"), gapsAfterProofUpTo(6));
    assertFalse(detector.isCompleted(0, message(3, "")));
  }

  @Test
  void numbersFromBeforeTheRecordAreNot() {
    firstOwed = 8;
    finish(10);

    assertEquals(List.of("8-9"), gapsAfterProofUpTo(10));
  }

  @Test
  void nothingIsReportedUntilANumberIsOwed() {
    firstOwed = WatermarkLedger.NONE_OWED;
    finish(2, 4);

    assertEquals(List.of(), gapsAfterProofUpTo(6));
  }

  @Test
  void aChainWithoutAnyArrivalIsReportedFromItsFirstOwedNumber() {
    firstOwed = 8;

    assertEquals(List.of("8-9"), gapsAfterProofUpTo(9));
  }

  @Test
  void aSkippedNumberThatComesLateOrIsVoidIsNotReported() {
    finish(4, ";u=3");
    finish(2);
    finish(5, ";x=3-3");

    assertEquals(List.of("1-1"), gapsAfterProofUpTo(5));
  }

  @Test
  void aDismissedNumberIsNotReportedAgain() {
    finish(3);
    assertEquals(List.of("1-2"), gapsAfterProofUpTo(3));
    detector.closeGap(detector.openGaps().getFirst(), Gap.State.DISMISSED);
    handOver();

    assertEquals(List.of(), gapsAfterProofUpTo(3));
  }
}
