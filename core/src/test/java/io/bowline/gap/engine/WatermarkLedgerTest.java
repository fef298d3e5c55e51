// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.ConfirmedNumbers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class WatermarkLedgerTest {
  private static final long BROKER = 7;
  private static final Duration MARGIN = Duration.ofMillis(100);

  private final WatermarkLedger ledger =
      new WatermarkLedger(new InMemoryGapStore(), "orders", "billing");

  @BeforeEach
  void startAtOneSecond() {
    ledger.recordStart(BROKER, 1_000, MARGIN);
    ledger.saveWatermarks(List.of(confirmed(new Range(1, 5))), 1_500);
  }

  private static ConfirmedNumbers confirmed(Range... ranges) {
    return new ConfirmedNumbers("shop", 500L << 20, 0, List.of(ranges));
  }

  private static Gap.Chain run(String source, long began) {
    return new Gap.Chain("orders", "billing", source, began << 20, 0);
  }

  private static ChainState finished(long epoch, long upTo, boolean firm) {
    return new ChainState(
        "shop",
        epoch,
        new ChainState.Extent(1, upTo, firm),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        ChainState.Counts.NONE);
  }

  /** The first owed number of a run after a watermark of its numbers 1 to 5. */
  private long firstOwed(long runBegan, long laneBegan, long readAt) {
    ledger.saveWatermarks(
        List.of(
            new ConfirmedNumbers(
                "shop", runBegan << 20, 0, List.of(new Range(1, 5)), laneBegan, readAt)),
        readAt);
    return ledger.readFirstOwedNumbers(Map.of()).applyAsLong(run("shop", runBegan));
  }

  private boolean isOwedWhole(long runBegan) {
    return firstOwed(runBegan, 0, 0) == 1;
  }

  @Test
  void onlyARunAfterTheStartAndItsMarginIsOwedWhole() {
    assertTrue(isOwedWhole(1_101));
    assertFalse(isOwedWhole(1_100));
  }

  @Test
  void anOlderRunIsOwedWholeInALaneThatItBeganAfterTheMargin() {
    assertEquals(1, firstOwed(600, 1_101, 2_000));
  }

  @Test
  void anOlderLaneIsOwedAboveItsFirstWatermarkAfterTheMargin() {
    assertEquals(WatermarkLedger.NONE_OWED, firstOwed(600, 700, 1_100));
    assertEquals(6, firstOwed(600, 700, 1_101));

    ledger.saveWatermarks(
        List.of(new ConfirmedNumbers("shop", 600L << 20, 0, List.of(new Range(1, 9)), 700, 2_000)),
        2_000);
    assertEquals(6, ledger.readFirstOwedNumbers(Map.of()).applyAsLong(run("shop", 600)));
    ledger.recordBreak(3_000);
    assertEquals(
        WatermarkLedger.NONE_OWED,
        ledger.readFirstOwedNumbers(Map.of()).applyAsLong(run("shop", 600)));
  }

  @Test
  void aRestartKeepsTheRecordAndAnotherBrokerBeginsItAgain() {
    ledger.recordStart(BROKER, 3_000, MARGIN);
    assertTrue(isOwedWhole(2_000));
    ledger.recordStart(BROKER + 1, 3_000, MARGIN);
    assertFalse(isOwedWhole(2_000));
  }

  @Test
  void aMemberWithoutTheStoreBreaksTheRecord() {
    ledger.recordBreak(3_000);

    assertEquals(
        List.of(
            new WatermarkLedger.ComparedSource(
                "shop", Instant.ofEpochMilli(3_100), Instant.ofEpochMilli(1_500))),
        ledger.readComparedSources());
    assertFalse(isOwedWhole(2_000));
  }

  @Test
  void aChainThatAFullLaneMayHaveDroppedIsNotOwed() {
    List<ChainState> full =
        LongStream.range(3_000, 4_000).mapToObj(began -> finished(began << 20, 1, true)).toList();

    assertTrue(isOwedWhole(2_000) && isOwedWhole(5_000));
    var firstOwed = ledger.readFirstOwedNumbers(Map.of(0, full));
    assertEquals(WatermarkLedger.NONE_OWED, firstOwed.applyAsLong(run("shop", 2_000)));
    assertEquals(1, firstOwed.applyAsLong(run("shop", 5_000)));
  }

  @Test
  void aLateWatermarkDoesNotLowerTheSavedOne() {
    ledger.saveWatermarks(List.of(confirmed(new Range(1, 3))), 2_000);
    assertEquals(List.of(confirmed(new Range(1, 5))), ledger.readWatermarks());
  }

  @Test
  void aNumberThatWasNeverConfirmedIsNotReported() {
    assertEquals(List.of("6-6", "8-8"), gapsAfterProof(true, new Range(1, 6), new Range(8, 8)));
  }

  @Test
  void aLossThatIsLongerThanTheWatermarkBeginsBehindTheLastArrival() {
    assertEquals(List.of("6-131"), gapsAfterProof(true, new Range(100, 131)));
  }

  @Test
  void aChainWithoutACertainBaseRaisesNothing() {
    assertEquals(List.of(), gapsAfterProof(false, new Range(1, 9)));
  }

  /** The gaps of a chain that is finished up to 5. */
  private static List<String> gapsAfterProof(boolean firm, Range... ranges) {
    GapDetector detector = new GapDetector("orders", "billing", Duration.ofSeconds(1));
    detector.restoreLane(0, List.of(finished(500L << 20, 5, firm)), 0);
    detector.onLaneReadBeyond(confirmed(ranges), 0);
    return DueGaps.take(detector, 2_000).stream().map(gap -> gap.from() + "-" + gap.to()).toList();
  }
}
