// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.Shop;
import io.bowline.spring.ValueCodecs;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.messaging.support.GenericMessage;

final class ValueMessageConverterTest {
  private static final Message ORDERS = Message.to("orders");

  record Placed(int amount) {}

  @Test
  void aValueIsJsonWithTheNameOfItsClassUnlessItHasAType() {
    run(values -> {
      Message placed = values.withSerializedBody(ORDERS, new Placed(3));
      assertEquals("{\"amount\":3}", new String(placed.body(), UTF_8));
      assertEquals(
          Map.of(Codec.CONTENT_TYPE, "application/json", Message.TYPE, "Placed"), placed.headers());
      assertEquals("own", type(values.withSerializedBody(ORDERS.type("own"), new Placed(3))));
      assertEquals(
          "", type(values.withSerializedBody(ORDERS.header("ce_type", "own"), new Placed(3))));
      Message list = values.withSerializedBody(ORDERS, List.of(new Placed(3)));
      assertEquals("[{\"amount\":3}]", new String(list.body(), UTF_8));
      assertEquals("", type(list));
    });
  }

  @Test
  void aCopyDoesNotKeepTheTypesOfItsOriginalsBody() {
    Map<String, String> headers = Map.of(Message.TYPE, "Cart", Codec.CONTENT_TYPE, "text/xml");
    Received original = Received.of(new Origin("carts", 0, "0", "id"), null, headers, new byte[0]);
    Message copy = Message.copyOf(original, "orders");
    run(values -> {
      assertEquals(
          Map.of(Codec.CONTENT_TYPE, "application/json", Message.TYPE, "Placed"),
          values.withSerializedBody(copy, new Placed(3)).headers());
      Message own = copy.type("own").header(Codec.CONTENT_TYPE, "application/own+json");
      assertEquals(own.headers(), values.withSerializedBody(own, new Placed(3)).headers());
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"ce_type", "__TypeId__", Message.TYPE})
  void aTypeThatTheCodecWritesIsKept(String header) {
    Codec<Object> naming =
        new Codec<>() {
          @Override
          public String contentType() {
            return "application/avro";
          }

          @Override
          public byte[] encode(Object value) {
            return new byte[1];
          }

          @Override
          public Message write(Object value, Message message) {
            return message.header(header, "order.placed").body(encode(value));
          }

          @Override
          public Object decode(Received message) {
            return message.body();
          }
        };
    ValueCodecs codecs = _ -> naming;
    StaticListableBeanFactory beans = new StaticListableBeanFactory(Map.of("codecs", codecs));

    Message placed =
        new ValueMessageConverter(beans.getBeanProvider(ValueCodecs.class))
            .withSerializedBody(ORDERS, new Placed(3));

    assertEquals(Map.of(header, "order.placed"), placed.headers());
  }

  @Test
  void textAndBytesAreSentAsTheyAre() {
    run(values -> {
      for (Object plain : List.of("ä", "ä".getBytes(UTF_8))) {
        Message message = values.withSerializedBody(ORDERS, plain);
        assertEquals("ä", new String(message.body(), UTF_8));
        assertEquals(Map.of(), message.headers());
      }
    });
  }

  @Test
  @SuppressWarnings("NullAway") // as a caller without such checks
  void nullAndMessagesAreNoValues() {
    run(values -> {
      Exception none =
          assertThrows(NullPointerException.class, () -> values.withSerializedBody(ORDERS, null));
      assertTrue(none.toString().contains("topic orders is null"), none::toString);
      for (Object message : List.of(ORDERS, new GenericMessage<>("text"))) {
        Exception refused =
            assertThrows(
                IllegalArgumentException.class, () -> values.withSerializedBody(ORDERS, message));
        assertTrue(refused.toString().contains("itself a message"), refused::toString);
      }
    });
  }

  private static String type(Message message) {
    return message.headers().getOrDefault(Message.TYPE, "");
  }

  private static void run(Consumer<ValueMessageConverter> test) {
    new ApplicationContextRunner()
        .withConfiguration(Shop.boot("jackson.Jackson"))
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
        .run(context -> test.accept(context.getBean(ValueMessageConverter.class)));
  }
}
