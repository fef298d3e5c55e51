// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.gaps.RestorableGapStore;
import io.bowline.engine.machine.Machine;
import io.bowline.gap.ChainState;
import io.bowline.gap.engine.CommitsLost;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each way to save checks the save before it, and leaves the evidence of a loss in the store. */
class GapProgressSaverTest {
  private final RestorableGapStore store = new RestorableGapStore();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final LostCommitGuard guard =
      new LostCommitGuard(
          new GapSettings(
              "orders", "billing", null, GapStoreChoice.named(store, HandlerStores.of(store))),
          () -> false,
          new GapMeters(new MeterSet(meters), Tags.empty()));
  private final GapProgressSaver saver =
      new GapProgressSaver(
          new GapSettings(
              "orders", "billing", null, GapStoreChoice.named(store, HandlerStores.of(store))),
          Machine.REAL.newClock(),
          () -> false,
          guard);

  private static ChainState finishedUpTo(long number) {
    ChainState.Extent extent = new ChainState.Extent(1, number, true);
    return new ChainState(
        "shop", 1, extent, List.of(), List.of(), List.of(), List.of(), ChainState.Counts.NONE);
  }

  @BeforeEach
  void loseASaveAndMakeProgress() {
    var _ = saver.claimLane(0);
    saver.addUnsavedStates(Map.of(0, List.of(finishedUpTo(5))));
    assertTrue(saver.trySaveAllLanes());
    assertEquals(0, countedLosses());
    store.restore(finishedUpTo(2), 0);
    saver.addUnsavedStates(Map.of(0, List.of(finishedUpTo(6))));
  }

  private double countedLosses() {
    return meters.get("bowline.consumer.commits.lost").counter().count();
  }

  private void assertLossIsNoticed() {
    assertThrows(CommitsLost.class, guard::throwIfMustRejoin);
    assertEquals(1, countedLosses());
    assertEquals(Map.of(0, List.of(finishedUpTo(2))), store.read("orders", "billing"));
  }

  @Test
  void aSaveInTheBackgroundNoticesTheLoss() {
    assertTrue(saver.saveInBackground(Machine.REAL, Runnable::run));

    assertFalse(saver.trySaveAllLanes());
    assertLossIsNoticed();
  }

  @Test
  void theSaveBeforeANewClaimNoticesTheLoss() {
    assertFalse(saver.trySaveLane(0));

    assertLossIsNoticed();
  }
}
