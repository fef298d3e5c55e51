// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.Gap.State;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A chain misses exactly what did not arrive, and calls nothing a duplicate that it never saw. */
final class ChainSequenceTrackerTest {
  private final ChainSequenceTracker chain =
      new ChainSequenceTracker(0, "shop", 7, 1, new Ignoring());

  private SequenceCheckResult arrive(long sequence) {
    return chain.onMessageArrived(LaneNumber.of(0, sequence), false, 0);
  }

  private void arriveWatermark(long nextSequence) {
    chain.onWatermarkArrived(LaneNumber.of(0, nextSequence), false, 0);
  }

  private List<Range> missing() {
    return chain.missingRanges().stream().map(one -> new Range(one.from(), one.to())).toList();
  }

  @Test
  void aWatermarkRevealsTheNumbersBeforeItAndMustBeSavedOnlyThen() {
    chain.skipBaselineSearch();
    arrive(1);
    arriveWatermark(2);
    assertFalse(chain.hasUnsavedChanges);
    arriveWatermark(4);
    assertEquals(List.of(new Range(2, 3)), missing());
    assertTrue(chain.hasUnsavedChanges);
  }

  @Test
  void aLossBehindAFirstWatermarkIsFound() {
    chain.skipBaselineSearch();
    arriveWatermark(4);
    arrive(6);
    assertEquals(List.of(new Range(4, 5)), missing());
  }

  @Test
  void aGapThatIsFilledMustBeSaved() {
    chain.skipBaselineSearch();
    arrive(1);
    arrive(3);
    assertEquals(SequenceCheckResult.LATE, arrive(2));
    assertTrue(chain.hasUnsavedChanges);
  }

  @Test
  void aNumberThatWasPassedBeforeCheckingBeganIsNoDuplicate() {
    arrive(5);
    arrive(9);
    assertEquals(SequenceCheckResult.BEFORE_BASELINE, arrive(7));
  }

  @Test
  void aMissingNumberThatIsNoLongerTrackedIsNoDuplicate() {
    chain.skipBaselineSearch();
    for (int gaps = 0; gaps <= MissingRangeList.DEFAULT_MAX_RANGES + 1; gaps++) {
      arrive(1 + 2L * gaps);
    }
    chain.reportOverdue(0, false);
    assertEquals(new Range(4, 4), missing().getFirst());
    assertEquals(SequenceCheckResult.BEFORE_BASELINE, arrive(2));
  }

  @Test
  void besideAnInboxTheLowestGapsAreJoinedInsteadOfDropped() {
    chain.skipBaselineSearch();
    for (int gaps = 0; gaps <= MissingRangeList.DEFAULT_MAX_RANGES + 2; gaps++) {
      arrive(1 + 2L * gaps);
    }
    chain.reportOverdue(0, true);
    assertEquals(MissingRangeList.DEFAULT_MAX_RANGES, missing().size());
    assertEquals(List.of(new Range(2, 6), new Range(8, 8)), missing().subList(0, 2));
  }

  @Test
  void aChainThatWaitsToBeSavedIsInUse() {
    assertFalse(chain.isInUse());
    chain.queuedForSave = true;
    assertTrue(chain.isInUse());
  }

  private static final class Ignoring implements ChainSequenceTracker.MissingRangeListener {
    @Override
    public void onRangeReported(ChainSequenceTracker chain, MissingRange range, State state) {}

    @Override
    public void onKeyAdded(ChainSequenceTracker chain, MissingRange range) {}

    @Override
    public void onUncheckedNumbers(
        ChainSequenceTracker chain, long first, long last, long absentCount) {}

    @Override
    public void onRangeDropped(ChainSequenceTracker chain, MissingRange range) {}

    @Override
    public void onSuspectedGapAdded(ChainSequenceTracker chain) {}

    @Override
    public void onSuspectedGapClosed(ChainSequenceTracker chain) {}
  }
}
