// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class DeclaredEventCodecTest {
  @BowlineEvent(topic = "orders", type = "order.placed", formerTypes = "OrderPlaced")
  record Placed(long cents) {}

  private static Placed read(Map<String, String> headers, String body) {
    return Received.of(
            new Received.Origin("orders", 0, "0", "id"), null, headers, body.getBytes(UTF_8))
        .body(JacksonCodec.of(Placed.class));
  }

  @Test
  void aMessageOfAnotherTypeIsNeverReadIntoADeclaredClass() {
    String body = "{\"cents\":1}";
    assertEquals(new Placed(1), read(Map.of(), body));
    assertEquals(new Placed(1), read(Map.of(Message.TYPE, "OrderPlaced"), body));
    Exception refusal =
        assertThrows(Undecodable.class, () -> read(Map.of(Message.TYPE, "order.cancelled"), body));
    assertTrue(
        refusal.toString().matches(".*'order.cancelled'.*order.placed.*"), refusal::toString);
  }

  @Test
  void aMissingPrimitiveIsNamedAsMissing() {
    Exception refusal = assertThrows(Undecodable.class, () -> read(Map.of(), "{}"));
    assertTrue(
        refusal.toString().matches(".*a missing or null value for a primitive long.*in cents"),
        refusal::toString);
  }
}
