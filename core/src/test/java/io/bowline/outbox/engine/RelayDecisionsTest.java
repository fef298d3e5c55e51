// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Pending;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.leases.RelayRebalancePlan;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** How lanes are shared, and what is reported. */
final class RelayDecisionsTest {
  private static RelayRebalancePlan share(int mine, int relays, int free) {
    return RelayRebalancePlan.of(32, mine, new Standing(List.of(), relays, free));
  }

  @Test
  void eachRelayHasAsManyLanesAsTheOthersRoundedUp() {
    assertEquals(new RelayRebalancePlan(32, 0), share(0, 1, 32));
    assertEquals(new RelayRebalancePlan(0, 16), share(32, 2, 0));
    assertEquals(new RelayRebalancePlan(11, 0), share(0, 3, 20));
    assertEquals(new RelayRebalancePlan(5, 0), share(0, 3, 5));
    assertEquals(new RelayRebalancePlan(0, 0), share(11, 3, 0));
    assertEquals(new RelayRebalancePlan(0, 1), share(1 + 1, 32, 9));
    assertEquals(new RelayRebalancePlan(1, 0), share(0, 40, 9));
    assertEquals(new RelayRebalancePlan(32, 0), share(0, 0, 32));
  }

  /** However they come and go, shares of all suffice for all lanes, and nobody starves. */
  @Test
  void sharesOfAllRelaysCoverAllLanes() {
    for (int relays = 1; relays <= 40; relays++) {
      int share = share(0, relays, 32).lanesToTake();
      assertTrue(share * relays >= 32 && share >= 1, "relays " + relays);
      assertEquals(0, share(share, relays, 0).lanesToRelease());
    }
  }

  @Test
  void healthSaysWhatWaitsAndWhy() {
    Duration minute = Duration.ofMinutes(1);
    Pending fine = new Pending(7, minute, 0);
    assertEquals(
        OutboxHealth.Status.UP,
        RelayEngine.health(fine, minute, true, Optional.empty(), List.of()).status());
    Pending late = new Pending(7, minute.plusMillis(1), 2);
    OutboxHealth bad =
        RelayEngine.health(late, minute, false, Optional.of("OutOfMemoryError"), List.of());
    assertEquals(OutboxHealth.Status.DEGRADED, bad.status());
    assertEquals(4, bad.reasons().size(), () -> "" + bad);
  }

  @Test
  void aRowHasAnId() {
    Message without = Message.to("t");
    assertThrows(IllegalArgumentException.class, () -> new OutboxRow(1, 0, without));
    assertThrows(IllegalArgumentException.class, () -> new OutboxRow(1, -1, without.id("m")));
  }
}
