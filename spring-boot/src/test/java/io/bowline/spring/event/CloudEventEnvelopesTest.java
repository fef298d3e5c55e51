// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.spring.Billing;
import io.bowline.spring.ValueCodecs;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;

/** A structured CloudEvent is read only by a class that can hold its envelope. */
final class CloudEventEnvelopesTest {
  private static final String DATA = "{'id':'order-17','cents':950}";
  private static final String ENVELOPE =
      "{'specversion':'1.0','id':'59','type':'placed','data':" + DATA + "}";

  record Order(String id, long cents) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes(@JsonSubTypes.Type(value = Placed.class, name = "placed"))
  interface Event {}

  record Placed(String id) implements Event {}

  record Envelope(Order data) {}

  record Aliased(@JsonAlias("data") Order order) {}

  record ExternallyTyped(
      @JsonTypeInfo(
              use = JsonTypeInfo.Id.NAME,
              include = JsonTypeInfo.As.EXTERNAL_PROPERTY,
              property = "type")
          Event data) {}

  record Unwrapping(String id) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Unwrapping of(Envelope envelope) {
      return new Unwrapping(envelope.data().id());
    }
  }

  private static Object read(ApplicationContext context, Class<?> type, String json) {
    return Received.of(
            new Received.Origin("orders", 0, "0", "id"),
            null,
            Map.of(Codec.CONTENT_TYPE, "application/cloudevents+json; charset=utf-8"),
            json.replace('\'', '"').getBytes(UTF_8))
        .body(context.getBean(ValueCodecs.class).of(type));
  }

  @Test
  void anEnvelopeIsNotReadAsItsEvent() {
    new Billing()
        .run(context -> {
          for (Class<?> type : List.of(Order.class, Event.class)) {
            assertThat(assertThrows(Undecodable.class, () -> read(context, type, ENVELOPE)))
                .hasMessageContaining("the envelope of a CloudEvent");
          }
        });
  }

  @Test
  void envelopesMapsCustomReadersAndUnwrappedBodiesAreRead() {
    new Billing()
        .run(context -> {
          for (Class<?> type :
              List.of(
                  Envelope.class,
                  Aliased.class,
                  ExternallyTyped.class,
                  Unwrapping.class,
                  Map.class)) {
            assertThat(read(context, type, ENVELOPE)).asString().contains("order-17");
          }
          assertEquals(new Order("order-17", 950), read(context, Order.class, DATA));
        });
  }
}
