// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation") // stores with the superseded methods must keep working
class OutboxStoreTest {
  private static final LaneLease LEASE = new LaneLease(0, "relay", 1);

  /** A relay takes a returned lane for a backlog, and would read it again without a pause. */
  @Test
  void anEmptyLaneThatReadFirstReturnsIsLeftOut() {
    OutboxStore store =
        new EmptyOutbox() {
          @Override
          public Map<LaneLease, List<OutboxRow>> readFirst(
              List<LaneLease> leases, int most, long bytes) {
            return Map.of(LEASE, List.of());
          }
        };

    assertEquals(Map.of(), store.readUnknown(List.of(new LaneRead(LEASE, Map.of(), 0, 9)), 1_000));
  }
}
