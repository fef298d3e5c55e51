// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import io.bowline.retry.Retry;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** How a relay finds the lanes of a topic. The clock is stopped, so no back-off ends. */
final class RelayDestinationRegistryTest {
  private final OutboxRow row = new OutboxRow(1, 0, Message.to("orders").key("k").id("m"));
  private final List<String> events = new ArrayList<>();
  private int lanes;

  private final RelayDestinationRegistry destinations =
      new RelayDestinationRegistry(
          this::lanesOf,
          Retry.forever(),
          new SplittableRandom(1),
          Runnable::run,
          _ -> List.of(),
          () -> events.add("found"),
          () -> 0);

  private int lanesOf(String topic) {
    if (lanes == 0) {
      throw new IllegalStateException("missing");
    }
    return lanes;
  }

  private void lookUp() {
    destinations.startLaneCountLookup(
        destinations.placeholderBeforeLookup(row),
        0,
        failure -> events.add(RelaySendStall.causeOf(failure)));
  }

  @Test
  void aFailedLookupIsRepeatedWithABackOffAndReportedUntilItSucceeds() {
    for (int i = 0; i < 5; i++) {
      lookUp();
    }
    RelayDestination unknown = destinations.destinationOf(row);
    assertFalse(unknown.isLaneCountKnown());
    assertTrue(unknown.pauseIfStalled(0));
    assertEquals("missing", unknown.toStall().cause());

    lanes = 4;
    destinations.retryNow();
    lookUp();
    lookUp();
    assertEquals(List.of("missing", "missing", "found"), events);
    assertFalse(unknown.pauseIfStalled(0));
    assertEquals(Lanes.of("k", 4), destinations.destinationOf(row).lane());
  }

  @Test
  void aConfirmInANewLaneLeadsToTheNewLanesEachTime() {
    lanes = 4;
    lookUp();
    for (int grown : List.of(16, 64)) {
      assertTrue(destinations.destinationOf(row).hadLaneAtLookup(lanes - 1));
      assertFalse(destinations.destinationOf(row).hadLaneAtLookup(lanes));
      lanes = grown;
      destinations.recountLanesInBackground("orders");
      assertEquals(Lanes.of("k", grown), destinations.destinationOf(row).lane());
    }
  }
}
