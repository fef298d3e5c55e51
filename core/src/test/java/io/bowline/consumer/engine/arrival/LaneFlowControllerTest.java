// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Seed.class)
class LaneFlowControllerTest {
  private static final int MESSAGES = 32_000;
  private static final long BYTES = 64L << 20;

  private final ConsumerMessageBuffer held = new ConsumerMessageBuffer();
  private LaneFlowController rooms = new LaneFlowController(held, MESSAGES, BYTES, () -> 64, 1);

  private InFlightMessage arrives(int lane, int bytes) {
    InFlightMessage inFlight = Arrivals.of(held.getOrCreateLane(lane), "k", bytes);
    held.addArrived(inFlight);
    return inFlight;
  }

  /** Polls until these lanes, whose backlogs have no end, take nothing more. */
  private void fill(int lanes, int bytes, int... backlogged) {
    int taken;
    do {
      int max = rooms.recomputePollCapacity(lanes);
      int[] room = new int[backlogged.length];
      for (int i = 0; i < room.length; i++) {
        room[i] = rooms.applyAsInt(backlogged[i]);
      }
      taken = 0;
      for (int i = 0; i < room.length; i++) {
        for (int n = 0; n < room[i] && taken < max; n++, taken++) {
          arrives(backlogged[i], bytes);
        }
      }
    } while (taken > 0);
  }

  @Test
  void aLaneWhoseKeysWaitForHandlersReadsOnlyALittleAhead() {
    held.getOrCreateLane(0).readyQueueCount.set(100);
    fill(16, 100, 0);
    assertTrue(
        held.messageCount() > 750 && held.messageCount() <= 1_000, "held " + held.messageCount());
    assertFalse(held.getOrCreateLane(0).wasFullSinceHealthCheck);
  }

  @Test
  void aLaneWhoseKeysWaitAtAnOpenCircuitReadsAsFarAsItMay() {
    held.getOrCreateLane(0).keysAwaitingAdmission.set(1_000);
    rooms.setReadAheadForProbe(true);
    fill(1, 100, 0);
    assertTrue(
        held.messageCount() > 31_900 && held.messageCount() <= MESSAGES,
        "held " + held.messageCount());
  }

  @Test
  void aLaneWithoutWorkForHandlersBorrowsUpToAQuarterOfTheWhole() {
    fill(16, 100, 0);
    assertTrue(
        held.messageCount() > 8_900 && held.messageCount() <= 9_000, "held " + held.messageCount());
    assertTrue(held.getOrCreateLane(0).wasFullSinceHealthCheck);
    assertTrue(rooms.applyAsInt(1) > 0);
  }

  @Test
  void theOnlyLaneOfATopicHasAllTheMemory() {
    fill(1, 100, 0);
    assertTrue(
        held.messageCount() > 31_900 && held.messageCount() <= MESSAGES,
        "held " + held.messageCount());
  }

  @Test
  void lanesThatCannotBePausedAloneShareOneLimit() {
    rooms = new LaneFlowController(held, 100, BYTES, () -> 4, 1);
    fill(0, 10, 0);
    assertTrue(
        held.messageCount() > 90 && held.messageCount() <= 100, "held " + held.messageCount());
    assertEquals(0, rooms.recomputePollCapacity(0));
    assertTrue(held.getOrCreateLane(0).wasFullSinceHealthCheck);
  }

  @Test
  void howeverManyLanesStallTheLastOneGetsItsReserve() {
    Random random = new Random(Seed.value());
    for (int round = 0; round < 30; round++) {
      int lanes = 2 + random.nextInt(40);
      int most = 2 * lanes * (1 + random.nextInt(60));
      int size = 1 + random.nextInt(200);
      long bytes = 2L * lanes * (size + 1) * (1 + random.nextInt(60));
      held.removeLanes(Set.copyOf(held.laneNumbers()));
      for (int i = 0; i < 1_000; i++) {
        held.removeSettled(arrives(0, size));
      }
      int concurrency = 1 + random.nextInt(64);
      rooms = new LaneFlowController(held, most, bytes, () -> concurrency, 1);
      for (int lane = 0; lane < lanes - 1; lane++) {
        if (lane == lanes - 2 || random.nextBoolean()) { // some stall together, some one by one
          fill(lanes, size, IntStream.rangeClosed(0, lane).toArray());
        }
      }
      fill(lanes, size, lanes - 1);
      long reserve = Math.min(most, bytes / (size + 1)) / (2L * lanes);
      String trace = "round " + round + ", reserve " + reserve;
      assertTrue(
          held.getOrCreateLane(lanes - 1).messageCount >= Math.max(1, reserve * 3 / 4), trace);
      assertTrue(held.messageCount() <= most && held.bytes() <= bytes, trace);
    }
  }

  @Test
  void largeMessagesOfOneLaneLeaveRoomForTheOthers() {
    fill(16, 1 << 20, 0);
    assertTrue(held.bytes() <= 18L << 20, "held " + held.bytes());
    fill(16, 100, 1);
    assertTrue(
        held.getOrCreateLane(1).messageCount > 8_000,
        "held " + held.getOrCreateLane(1).messageCount);
  }

  @Test
  void aLaneThatOvershootsByOnePollStopsNoOther() {
    rooms = new LaneFlowController(held, MESSAGES, 1_000, () -> 4, 1);
    arrives(0, 5_000);
    assertTrue(rooms.recomputePollCapacity(4) > 0);
    assertEquals(0, rooms.applyAsInt(0));
    assertEquals(1, rooms.applyAsInt(1));
  }

  @Test
  void lanesThatStalledUnderAHigherLimitStopNoOther() {
    fill(16, 10_000, 0, 1, 2);
    long stalled = held.bytes();

    rooms.limitBytes(BYTES / 16);
    fill(16, 10_000, 0, 1, 2, 3);

    assertEquals(stalled, held.bytes() - held.getOrCreateLane(3).bytes);
    assertTrue(
        held.getOrCreateLane(3).messageCount > 10, "held " + held.getOrCreateLane(3).messageCount);
  }

  @Test
  void messagesThatWereNotSeenYetMayBeLarge() {
    rooms = new LaneFlowController(held, 1_000, 8 << 20, () -> 4, 1);
    assertEquals(8, rooms.recomputePollCapacity(1));
    for (int i = 0; i < 500; i++) {
      held.removeSettled(arrives(0, 10));
    }
    assertEquals(500, rooms.recomputePollCapacity(1));
  }

  @Test
  void oneAtATimeWorks() {
    rooms = new LaneFlowController(held, 1, 1, () -> 1, 1);
    assertEquals(1, rooms.recomputePollCapacity(8));
    assertEquals(1, rooms.applyAsInt(3));
    InFlightMessage inFlight = arrives(3, 1_000);
    assertEquals(0, rooms.recomputePollCapacity(8));
    held.removeSettled(inFlight);
    assertEquals(1, rooms.recomputePollCapacity(8));
    assertEquals(1, rooms.applyAsInt(3));
  }

  @Test
  void aShareThatIsSmallerThanTheConcurrencyLeavesNoHandlerIdle() {
    rooms = new LaneFlowController(held, 64, BYTES, () -> 64, 1);
    while (rooms.recomputePollCapacity(16) > 0 && rooms.applyAsInt(0) > 0) {
      arrives(0, 10).tryBeginWork();
    }
    assertEquals(64, held.getOrCreateLane(0).runningCount());
  }

  @Test
  void stalledLanesTakeNothingFromTheReadAheadOfAWorkingOne() {
    fill(4, 100, 0, 1, 2);
    held.getOrCreateLane(3).readyQueueCount.set(100);
    fill(4, 100, 3);
    assertTrue(
        held.getOrCreateLane(3).messageCount > 750, "held " + held.getOrCreateLane(3).messageCount);
  }

  /**
   * The gap tracker takes an empty poll of an unpaused lane as proof that nothing is on its way.
   */
  @Test
  void aLaneCountsAsReadOnlyIfItHadRoomSinceTheLastQuestion() {
    for (int lanes : new int[] {0, 1}) {
      held.removeLanes(Set.of(0));
      assertTrue(rooms.getAndResetStayedUnpaused(0));
      rooms = new LaneFlowController(held, 1, BYTES, () -> 1, 1);
      held.removeSettled(arrives(0, 10));
      rooms.recomputePollCapacity(lanes);
      assertTrue(rooms.getAndResetStayedUnpaused(0));

      InFlightMessage filling = arrives(0, 10);
      rooms.recomputePollCapacity(lanes);
      assertFalse(rooms.getAndResetStayedUnpaused(0));
      held.removeSettled(filling);
      rooms.recomputePollCapacity(lanes);
      assertFalse(rooms.getAndResetStayedUnpaused(0), "it was paused until this update");
      assertTrue(rooms.getAndResetStayedUnpaused(0));
    }
  }

  @Test
  void aLaneReadsOnBehindARunOfOneKeyOnlyWhileHandlersAreFree() {
    rooms = new LaneFlowController(held, MESSAGES, BYTES, () -> 2, 1);
    held.getOrCreateLane(0).tryBeginWork();
    held.getOrCreateLane(0).tryBeginWork();
    fill(1, 100, 0);
    assertTrue(held.messageCount() <= 1_000, "held " + held.messageCount());

    held.getOrCreateLane(0).endWork();
    fill(1, 100, 0);

    assertTrue(held.messageCount() > 31_000, "held " + held.messageCount());
  }

  @Test
  void messagesThatWaitForTheGapStoreLeaveRoomToReadAhead() {
    held.getOrCreateLane(0).readyQueueCount.set(100);
    fill(16, 100, 0);
    int finished = held.messageCount();

    held.listMessages().forEach(held::countAsAwaitingGapStore);
    fill(16, 100, 0);

    assertTrue(held.messageCount() > finished + 750, "held " + held.messageCount());
  }

  @Test
  void aChangedLimitOfBytesAppliesToTheNextPoll() {
    arrives(0, 1_000);
    assertTrue(rooms.remainingCapacity() > 0);

    rooms.limitBytes(1_000);

    assertEquals(0, rooms.recomputePollCapacity(1));
    assertEquals(0, rooms.applyAsInt(0));
  }

  @Test
  void pollsWaitForRoomOnlyWhileAllAssignedLanesArePaused() {
    fill(4, 100, 0);
    assertTrue(rooms.areAllPaused(1));
    assertFalse(rooms.areAllPaused(2), "the other lane has not delivered yet");

    arrives(1, 100);
    rooms.recomputePollCapacity(4);

    assertFalse(rooms.areAllPaused(2));
  }
}
