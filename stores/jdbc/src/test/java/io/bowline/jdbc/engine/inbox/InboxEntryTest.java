// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.inbox.engine.InboxDedupeIds;
import io.bowline.message.Received;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A row is taken for the record of a message only if it can be of no other. */
final class InboxEntryTest {
  private static final long HOUR = 3_600_000;

  private static InboxEntry entry(String id) {
    Received message =
        Received.of(
            new Received.Origin("orders", 0, "7", "orders/0/7"), null, Map.of(), new byte[0]);
    return new InboxEntry(message, "billing", InboxDedupeIds.only(id));
  }

  private static InboxEntry derived(String base, long timestamp, int fingerprint) {
    return entry("%s~%d.%016x".formatted(base, timestamp, fingerprint));
  }

  @Test
  void messagesOfOneBaseRecogniseOnlyTheirOwnRows() {
    for (String base : List.of("a", "a".repeat(300))) {
      List<InboxEntry> entries = List.of(entry(base), derived(base, 0, 1), derived(base, 0, 2));
      for (InboxEntry writer : entries) {
        for (InboxEntry reader : entries) {
          assertEquals(
              writer.equals(reader),
              reader.matchesStoredId(writer.messageIdColumnValue()),
              writer.messageIdColumnValue());
        }
      }
    }
  }

  @Test
  void aRowOfAReleasedVersionIsNotOfAMessageThatIsNewer() {
    assertFalse(derived("a", 2 * HOUR, 1).mayMatchLegacyRow(HOUR));
    assertTrue(derived("a", HOUR, 1).mayMatchLegacyRow(2 * HOUR));
    assertTrue(entry("a").mayMatchLegacyRow(HOUR));
  }
}
