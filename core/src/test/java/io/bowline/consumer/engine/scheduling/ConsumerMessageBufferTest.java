// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import io.bowline.transport.Delivery;
import io.bowline.transport.ScriptedSubscription.Written;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Seed.class)
class ConsumerMessageBufferTest {

  private static InFlightMessage arrives(ConsumerMessageBuffer held, int lane, int bytes) {
    InFlightMessage inFlight = Arrivals.of(held.getOrCreateLane(lane), "k", bytes);
    held.addArrived(inFlight);
    return inFlight;
  }

  @Test
  void keysAndHeadersAreCountedWithTheBody() {
    ConsumerMessageBuffer held = new ConsumerMessageBuffer();
    Delivery delivery = new Written(0, "key", Map.of("name", "x".repeat(996)), new byte[10], "0");
    InFlightMessage inFlight =
        new InFlightMessage(delivery, held.getOrCreateLane(0), delivery.asReceived(), _ -> {});
    held.addArrived(inFlight);
    assertEquals(1_013, held.bytes());
    held.removeSettled(inFlight);
    assertEquals(0, held.bytes());
  }

  @Test
  void aRemovedLaneCountsNoMoreAndSettlingItsWorkChangesNothing() {
    ConsumerMessageBuffer held = new ConsumerMessageBuffer();
    InFlightMessage gone = arrives(held, 1, 5);
    InFlightMessage kept = arrives(held, 2, 5);
    List<AssignedLaneState> removed = held.removeLanes(Set.of(1, 7));
    assertEquals(1, removed.size());
    assertFalse(removed.getFirst().isOpen());
    assertEquals(1, held.messageCount());
    held.removeSettled(gone);
    assertEquals(1, held.messageCount());
    arrives(held, 1, 5);
    held.removeSettled(gone);
    assertEquals(2, held.messageCount(), "an older assignment's work is not the newer one's");
    held.removeSettled(kept);
    assertEquals(1, held.messageCount());
  }

  @Test
  void theAccountsNeverDrift() {
    long seed = Seed.value();
    Random random = new Random(seed);
    ConsumerMessageBuffer held = new ConsumerMessageBuffer();
    List<InFlightMessage> open = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      if (held.messageCount() < 50 && random.nextBoolean()) {
        open.add(arrives(held, random.nextInt(4), random.nextInt(60)));
      } else if (random.nextInt(20) == 0) {
        held.removeLanes(new HashSet<>(List.of(random.nextInt(4))));
      } else if (!open.isEmpty()) {
        held.removeSettled(open.remove(random.nextInt(open.size())));
      }
      assertTrue(held.messageCount() >= 0 && held.messageCount() <= 50, "seed " + seed);
    }
    open.forEach(held::removeSettled);
    assertEquals(0, held.messageCount(), "seed " + seed);
    assertEquals(0, held.bytes(), "seed " + seed);
  }

  @Test
  void closingStartsNoMoreMessagesAndReturnsTheLanesToWaitFor() {
    ConsumerMessageBuffer held = new ConsumerMessageBuffer();
    InFlightMessage waiting = arrives(held, 1, 5);

    assertEquals(List.of(waiting.lane), held.closeAllLanes());

    assertFalse(waiting.tryBeginWork());
    assertEquals(List.of(waiting), held.listMessages());
  }

  @Test
  void aMessageWaitsForTheGapStoreUntilItIsSettledOrItsLaneIsRemoved() {
    ConsumerMessageBuffer held = new ConsumerMessageBuffer();
    InFlightMessage first = arrives(held, 1, 5);
    InFlightMessage second = arrives(held, 2, 5);
    InFlightMessage unfinished = arrives(held, 3, 5);
    held.countAsAwaitingGapStore(first);
    held.countAsAwaitingGapStore(second);
    assertEquals(Set.of(1, 2), Set.copyOf(held.lanesAwaitingGapStore()));
    assertEquals(1, held.unfinishedCount());

    held.removeSettled(first);
    held.removeLanes(Set.of(2));
    held.countAsAwaitingGapStore(second);
    assertEquals(List.of(), held.lanesAwaitingGapStore());
    assertEquals(1, held.unfinishedCount());

    held.removeSettled(unfinished);
    assertEquals(0, held.unfinishedCount());
  }
}
