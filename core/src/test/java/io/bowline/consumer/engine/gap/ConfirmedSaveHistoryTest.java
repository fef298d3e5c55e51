// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore.Change;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.engine.ChainRetentionPolicy;
import io.bowline.gap.engine.CommitsLost;
import io.bowline.gap.engine.ConfirmedSave;
import io.bowline.message.LaneNumber.Range;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which save shows whether a database has lost commits. */
class ConfirmedSaveHistoryTest {
  private static final Set<Integer> BOTH_LANES = Set.of(0, 1);

  private final ConfirmedSaveHistory history = new ConfirmedSaveHistory();

  ConfirmedSaveHistoryTest() {
    history.recordClaim(claim(0, 5));
    history.recordClaim(claim(1, 5));
  }

  private static Claim claim(int lane, long number) {
    return new Claim(new GroupLane("orders", "billing", lane), number, List.of());
  }

  private static ChainState chain(String source, long watermark) {
    return chain(source, watermark, List.of(), List.of());
  }

  private static ChainState chain(
      String source, long watermark, List<Long> window, List<Range> holes) {
    ChainState.Extent extent = new ChainState.Extent(1, watermark, true);
    return new ChainState(
        source, 1, extent, window, holes, List.of(), List.of(), ChainState.Counts.NONE);
  }

  private ConfirmedSave save(int lane, ChainState chain) {
    history.recordSave(new Change(claim(lane, 5), List.of(chain)));
    return new ConfirmedSave(claim(lane, 5), chain);
  }

  @Test
  void theLastSaveOfAClaimedLaneIsChosen() {
    assertNull(history.findLastSave(BOTH_LANES));
    ConfirmedSave first = save(1, chain("shop", 7));
    ConfirmedSave second = save(0, chain("shop", 3));

    assertEquals(second, history.findLastSave(BOTH_LANES));
    assertEquals(first, history.findLastSave(Set.of(1)));
    assertEquals(save(1, chain("shop", 8)), history.findLastSave(BOTH_LANES));
  }

  @Test
  void aSaveWithoutProgressIsNotChosen() {
    save(0, chain("idle", 3));
    ConfirmedSave progress = save(1, chain("shop", 7));
    save(0, chain("idle", 3));

    assertEquals(progress, history.findLastSave(BOTH_LANES));
  }

  @Test
  void aSaveCountsAcrossClaimsUntilAnotherMemberHasHadTheLane() {
    save(0, chain("shop", 3));

    history.recordClaim(claim(0, 6));
    assertEquals(
        new ConfirmedSave(claim(0, 6), chain("shop", 3)), history.findLastSave(BOTH_LANES));
    history.recordClaim(claim(0, 8));
    assertNull(history.findLastSave(BOTH_LANES));
  }

  @Test
  void aLossThatWasReportedIsNotFoundAgain() {
    save(0, chain("shop", 3));

    history.clear();
    history.recordClaim(claim(0, 4));

    assertNull(history.findLastSave(BOTH_LANES));
  }

  @Test
  void aChainThatMayHaveBeenTrimmedIsNotExpected() {
    save(0, chain("shop", 3));
    save(1, chain("shop", 3));
    List<ChainState> many =
        Collections.nCopies(ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS, chain("job", 1));

    history.forgetSaves(0);
    history.recordClaim(new Claim(claim(1, 6).lane(), 6, many));

    assertNull(history.findLastSave(BOTH_LANES));
  }

  @Test
  void aClaimThatIsGrantedAgainShowsALossUnlessTheLaneWasUnknown() {
    assertThrows(CommitsLost.class, () -> history.recordClaim(claim(0, 5)));
    history.recordClaim(claim(1, 1));
    history.recordClaim(claim(1, 2));
    assertThrows(CommitsLost.class, () -> history.recordClaim(claim(1, 2)));
  }

  @Test
  void aLaneThatWasHandedOverMayComeBackWithAnyClaim() {
    save(0, chain("shop", 3));

    history.forgetLanes(Set.of(0));
    history.recordClaim(claim(0, 2));

    assertNull(history.findLastSave(BOTH_LANES));
  }

  @Test
  void progressBehindAnUnfinishedMessageCounts() {
    ConfirmedSave inWindow = save(0, chain("shop", 3, List.of(0b110L), List.of()));
    assertFalse(inWindow.isContainedIn(chain("shop", 3, List.of(0b010L), List.of())));
    assertTrue(inWindow.isContainedIn(chain("shop", 6)));

    ConfirmedSave inHole = save(0, chain("shop", 9, List.of(), List.of(new Range(4, 4))));
    assertFalse(inHole.isContainedIn(chain("shop", 9, List.of(), List.of(new Range(4, 5)))));
    assertTrue(inHole.isContainedIn(inHole.chain()));
    assertFalse(inHole.isContainedIn(null));
    assertEquals(8, ConfirmedSave.progressOf(inHole.chain()));
  }

  @Test
  void aMissingSaveIsALossOnlyUnderTheSameOrAnEarlierClaim() {
    ConfirmedSave save = save(0, chain("shop", 3));

    save.throwIfLost(0);
    save.throwIfLost(6);
    assertThrows(CommitsLost.class, () -> save.throwIfLost(5));
    assertThrows(CommitsLost.class, () -> save.throwIfLost(4));
  }
}
