// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Seed.class)
class LaneRoomsTest {
  private static final int MESSAGES = 32_000;
  private static final long BYTES = 64L << 20;

  private final HeldMessages held = new HeldMessages();
  private LaneRooms rooms = new LaneRooms(held, MESSAGES, BYTES, 64, 1);

  private InFlightMessage arrives(int lane, int bytes) {
    InFlightMessage inFlight = Arrivals.of(held.lane(lane), "k", bytes);
    held.arrived(inFlight);
    return inFlight;
  }

  /** Polls until these lanes, whose backlogs have no end, take nothing more. */
  private void fill(int lanes, int bytes, int... backlogged) {
    int taken;
    do {
      int max = rooms.update(lanes);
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
    held.lane(0).readyKeys.set(100);
    fill(16, 100, 0);
    assertTrue(held.messages() > 750 && held.messages() <= 1_000, "held " + held.messages());
    assertFalse(held.lane(0).full);
  }

  @Test
  void aLaneWhoseKeysWaitAtAnOpenCircuitReadsAsFarAsItMay() {
    held.lane(0).gatedKeys.set(1_000);
    rooms.search(true);
    fill(1, 100, 0);
    assertTrue(held.messages() > 31_900 && held.messages() <= MESSAGES, "held " + held.messages());
  }

  @Test
  void aLaneWithoutWorkForHandlersBorrowsUpToAQuarterOfTheWhole() {
    fill(16, 100, 0);
    assertTrue(held.messages() > 8_900 && held.messages() <= 9_000, "held " + held.messages());
    assertTrue(held.lane(0).full);
    assertTrue(rooms.applyAsInt(1) > 0);
  }

  @Test
  void theOnlyLaneOfATopicHasAllTheMemory() {
    fill(1, 100, 0);
    assertTrue(held.messages() > 31_900 && held.messages() <= MESSAGES, "held " + held.messages());
  }

  @Test
  void lanesThatCannotBePausedAloneShareOneLimit() {
    rooms = new LaneRooms(held, 100, BYTES, 4, 1);
    fill(0, 10, 0);
    assertTrue(held.messages() > 90 && held.messages() <= 100, "held " + held.messages());
    assertEquals(0, rooms.update(0));
    assertTrue(held.lane(0).full);
  }

  @Test
  void howeverManyLanesStallTheLastOneGetsItsReserve() {
    Random random = new Random(Seed.value());
    for (int round = 0; round < 30; round++) {
      int lanes = 2 + random.nextInt(40);
      int most = 2 * lanes * (1 + random.nextInt(60));
      int size = 1 + random.nextInt(200);
      long bytes = 2L * lanes * (size + 1) * (1 + random.nextInt(60));
      held.remove(Set.copyOf(held.lanes()));
      for (int i = 0; i < 1_000; i++) {
        held.settled(arrives(0, size));
      }
      rooms = new LaneRooms(held, most, bytes, 1 + random.nextInt(64), 1);
      for (int lane = 0; lane < lanes - 1; lane++) {
        if (lane == lanes - 2 || random.nextBoolean()) { // some stall together, some one by one
          fill(lanes, size, IntStream.rangeClosed(0, lane).toArray());
        }
      }
      fill(lanes, size, lanes - 1);
      long reserve = Math.min(most, bytes / (size + 1)) / (2L * lanes);
      String trace = "round " + round + ", reserve " + reserve;
      assertTrue(held.lane(lanes - 1).messages >= Math.max(1, reserve * 3 / 4), trace);
      assertTrue(held.messages() <= most && held.bytes() <= bytes, trace);
    }
  }

  @Test
  void largeMessagesOfOneLaneLeaveRoomForTheOthers() {
    fill(16, 1 << 20, 0);
    assertTrue(held.bytes() <= 18L << 20, "held " + held.bytes());
    fill(16, 100, 1);
    assertTrue(held.lane(1).messages > 8_000, "held " + held.lane(1).messages);
  }

  @Test
  void aLaneThatOvershootsByOnePollStopsNoOther() {
    rooms = new LaneRooms(held, MESSAGES, 1_000, 4, 1);
    arrives(0, 5_000);
    assertTrue(rooms.update(4) > 0);
    assertEquals(0, rooms.applyAsInt(0));
    assertEquals(1, rooms.applyAsInt(1));
  }

  @Test
  void lanesThatStalledUnderAHigherLimitStopNoOther() {
    fill(16, 10_000, 0, 1, 2);
    long stalled = held.bytes();

    rooms.limitBytes(BYTES / 16);
    fill(16, 10_000, 0, 1, 2, 3);

    assertEquals(stalled, held.bytes() - held.lane(3).bytes);
    assertTrue(held.lane(3).messages > 10, "held " + held.lane(3).messages);
  }

  @Test
  void messagesThatWereNotSeenYetMayBeLarge() {
    rooms = new LaneRooms(held, 1_000, 8 << 20, 4, 1);
    assertEquals(8, rooms.update(1));
    for (int i = 0; i < 500; i++) {
      held.settled(arrives(0, 10));
    }
    assertEquals(500, rooms.update(1));
  }

  @Test
  void oneAtATimeWorks() {
    rooms = new LaneRooms(held, 1, 1, 1, 1);
    assertEquals(1, rooms.update(8));
    assertEquals(1, rooms.applyAsInt(3));
    InFlightMessage inFlight = arrives(3, 1_000);
    assertEquals(0, rooms.update(8));
    held.settled(inFlight);
    assertEquals(1, rooms.update(8));
    assertEquals(1, rooms.applyAsInt(3));
  }

  @Test
  void aShareThatIsSmallerThanTheConcurrencyLeavesNoHandlerIdle() {
    rooms = new LaneRooms(held, 64, BYTES, 64, 1);
    while (rooms.update(16) > 0 && rooms.applyAsInt(0) > 0) {
      arrives(0, 10).begin();
    }
    assertEquals(64, held.lane(0).running());
  }

  @Test
  void stalledLanesTakeNothingFromTheReadAheadOfAWorkingOne() {
    fill(4, 100, 0, 1, 2);
    held.lane(3).readyKeys.set(100);
    fill(4, 100, 3);
    assertTrue(held.lane(3).messages > 750, "held " + held.lane(3).messages);
  }

  /**
   * The gap tracker takes an empty poll of an unpaused lane as proof that nothing is on its way.
   */
  @Test
  void aLaneCountsAsReadOnlyIfItHadRoomSinceTheLastQuestion() {
    for (int lanes : new int[] {0, 1}) {
      held.remove(Set.of(0));
      assertTrue(rooms.takeUnpaused(0));
      rooms = new LaneRooms(held, 1, BYTES, 1, 1);
      held.settled(arrives(0, 10));
      rooms.update(lanes);
      assertTrue(rooms.takeUnpaused(0));

      InFlightMessage filling = arrives(0, 10);
      rooms.update(lanes);
      assertFalse(rooms.takeUnpaused(0));
      held.settled(filling);
      rooms.update(lanes);
      assertFalse(rooms.takeUnpaused(0), "it was paused until this update");
      assertTrue(rooms.takeUnpaused(0));
    }
  }

  @Test
  void aLaneReadsOnBehindARunOfOneKeyOnlyWhileHandlersAreFree() {
    rooms = new LaneRooms(held, MESSAGES, BYTES, 2, 1);
    held.lane(0).begin();
    held.lane(0).begin();
    fill(1, 100, 0);
    assertTrue(held.messages() <= 1_000, "held " + held.messages());

    held.lane(0).end();
    fill(1, 100, 0);

    assertTrue(held.messages() > 31_000, "held " + held.messages());
  }

  @Test
  void messagesThatWaitForTheGapStoreLeaveRoomToReadAhead() {
    held.lane(0).readyKeys.set(100);
    fill(16, 100, 0);
    int finished = held.messages();

    held.list().forEach(held::awaitsSave);
    fill(16, 100, 0);

    assertTrue(held.messages() > finished + 750, "held " + held.messages());
  }

  @Test
  void aChangedLimitOfBytesAppliesToTheNextPoll() {
    arrives(0, 1_000);
    assertTrue(rooms.left() > 0);

    rooms.limitBytes(1_000);

    assertEquals(0, rooms.update(1));
    assertEquals(0, rooms.applyAsInt(0));
  }

  @Test
  void pollsWaitForRoomOnlyWhileAllAssignedLanesArePaused() {
    fill(4, 100, 0);
    assertTrue(rooms.areAllPaused(1));
    assertFalse(rooms.areAllPaused(2), "the other lane has not delivered yet");

    arrives(1, 100);
    rooms.update(4);

    assertFalse(rooms.areAllPaused(2));
  }
}
