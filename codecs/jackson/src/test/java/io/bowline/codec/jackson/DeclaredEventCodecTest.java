// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;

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

  @BowlineEvent(topic = "orders", key = "customer", type = "order.quoted")
  static final class Quoted {
    private final String customer;

    @JsonCreator
    Quoted(@JsonProperty("name") String customer) {
      this.customer = customer;
    }

    String customer() {
      return customer;
    }
  }

  @Test
  void aClassWithoutGettersIsReadButNotWritten() {
    JacksonCodec<Quoted> codec = JacksonCodec.of(Quoted.class);
    Quoted read = message("{\"name\":\"anna\"}").body(codec);
    assertEquals("anna", read.customer());
    Exception refusal = assertThrows(IllegalArgumentException.class, () -> Message.of(read, codec));
    assertTrue(refusal.toString().matches(".*fields .customer. of .*Quoted.*"), refusal::toString);
  }

  static final class Price {
    private final long cents;

    Price(long cents) {
      this.cents = cents;
    }

    @Override
    public String toString() {
      return cents + " cents";
    }
  }

  @BowlineEvent(topic = "orders", type = "order.priced")
  record Priced(Price price) {}

  @Test
  void aValueInsideAnEventIsNotWrittenAsAnEmptyObject() {
    Exception refusal =
        assertThrows(
            IllegalArgumentException.class,
            () -> Message.of(new Priced(new Price(1)), JacksonCodec.of(Priced.class)));
    assertTrue(refusal.toString().contains("fields [cents]"), refusal::toString);
  }

  @BowlineEvent(topic = "orders", key = "customer", type = "order.event")
  record Envelope<T>(String customer, T content) {}

  @Test
  void anEnvelopeIsReadOnlyWithAnyContentAndWithItsKey() {
    assertThrows(
        IllegalArgumentException.class,
        () -> JacksonCodec.of(new TypeReference<Envelope<List<Placed>>>() {}));
    var codec = JacksonCodec.of(new TypeReference<Envelope<JsonNode>>() {});
    assertEquals("anna", message("{\"customer\":\"anna\"}").body(codec).customer());
    assertThrows(Undecodable.class, () -> message("{\"content\":1}").body(codec));
  }

  private static Received message(String body) {
    return Received.of(
        new Received.Origin("orders", 0, "0", "id"), null, Map.of(), body.getBytes(UTF_8));
  }
}
