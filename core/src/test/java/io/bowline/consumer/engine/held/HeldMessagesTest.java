// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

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
class HeldMessagesTest {

  private static InFlightMessage arrives(HeldMessages held, int lane, int bytes) {
    InFlightMessage inFlight = Arrivals.of(held.lane(lane), "k", bytes);
    held.arrived(inFlight);
    return inFlight;
  }

  @Test
  void keysAndHeadersAreCountedWithTheBody() {
    HeldMessages held = new HeldMessages();
    Delivery delivery = new Written(0, "key", Map.of("name", "x".repeat(996)), new byte[10], "0");
    InFlightMessage inFlight =
        new InFlightMessage(delivery, held.lane(0), delivery.asReceived(), done -> {});
    held.arrived(inFlight);
    assertEquals(1_013, held.bytes());
    held.settled(inFlight);
    assertEquals(0, held.bytes());
  }

  @Test
  void aRemovedLaneCountsNoMoreAndSettlingItsWorkChangesNothing() {
    HeldMessages held = new HeldMessages();
    InFlightMessage gone = arrives(held, 1, 5);
    InFlightMessage kept = arrives(held, 2, 5);
    List<LaneMessages> removed = held.remove(Set.of(1, 7));
    assertEquals(1, removed.size());
    assertFalse(removed.get(0).isOpen());
    assertEquals(1, held.messages());
    held.settled(gone);
    assertEquals(1, held.messages());
    arrives(held, 1, 5);
    held.settled(gone);
    assertEquals(2, held.messages(), "an older assignment's work is not the newer one's");
    held.settled(kept);
    assertEquals(1, held.messages());
  }

  @Test
  void theAccountsNeverDrift() {
    long seed = Seed.value();
    Random random = new Random(seed);
    HeldMessages held = new HeldMessages();
    List<InFlightMessage> open = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      if (held.messages() < 50 && random.nextBoolean()) {
        open.add(arrives(held, random.nextInt(4), random.nextInt(60)));
      } else if (random.nextInt(20) == 0) {
        held.remove(new HashSet<>(List.of(random.nextInt(4))));
      } else if (!open.isEmpty()) {
        held.settled(open.remove(random.nextInt(open.size())));
      }
      assertTrue(held.messages() >= 0 && held.messages() <= 50, "seed " + seed);
    }
    open.forEach(held::settled);
    assertEquals(0, held.messages(), "seed " + seed);
    assertEquals(0, held.bytes(), "seed " + seed);
  }

  @Test
  void closingStartsNoMoreMessagesAndReturnsTheLanesToWaitFor() {
    HeldMessages held = new HeldMessages();
    InFlightMessage waiting = arrives(held, 1, 5);

    assertEquals(List.of(waiting.lane), held.close());

    assertFalse(waiting.begin());
    assertEquals(List.of(waiting), held.list());
  }

  @Test
  void aMessageWaitsForTheGapStoreUntilItIsSettledOrItsLaneIsRemoved() {
    HeldMessages held = new HeldMessages();
    InFlightMessage first = arrives(held, 1, 5);
    InFlightMessage second = arrives(held, 2, 5);
    InFlightMessage unfinished = arrives(held, 3, 5);
    held.awaitsSave(first);
    held.awaitsSave(second);
    assertEquals(Set.of(1, 2), Set.copyOf(held.unsavedLanes()));
    assertEquals(1, held.unfinished());

    held.settled(first);
    held.remove(Set.of(2));
    held.awaitsSave(second);
    assertEquals(List.of(), held.unsavedLanes());
    assertEquals(1, held.unfinished());

    held.settled(unfinished);
    assertEquals(0, held.unfinished());
  }
}
