// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.impl.LongStringHelper;
import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import io.bowline.transport.Outgoing;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RabbitMessageConverterTest {

  @Test
  void aMessageSurvivesARoundTrip() {
    Map<String, String> headers = Map.of("empty", "", "letters", "ü 你好 😀", "x-own", "1");
    BasicProperties properties = written(outgoing("käse", headers));
    assertEquals("käse", RabbitMessageConverter.readKey(properties));
    assertEquals(headers, RabbitMessageConverter.readHeaders(properties));
    assertEquals("id-1", properties.getMessageId());
    assertEquals(2, properties.getDeliveryMode());
    assertNull(properties.getPriority());
  }

  @Test
  void noKeyIsNotAnEmptyKey() {
    assertNull(RabbitMessageConverter.readKey(written(outgoing(null, Map.of()))));
    assertEquals("", RabbitMessageConverter.readKey(written(outgoing("", Map.of()))));
  }

  @Test
  @SuppressWarnings("JavaUtilDate") // what the client makes of an AMQP timestamp
  void foreignHeadersAreShownAsText() {
    Date noon = Date.from(Instant.parse("2026-01-02T12:00:00Z"));
    Map<String, Object> typed =
        Map.of(
            "int",
            7,
            "flag",
            true,
            "when",
            noon,
            "bytes",
            new byte[] {'h', 'i'},
            "list",
            List.of(LongStringHelper.asLongString("a"), 1),
            "table",
            Map.of("b", LongStringHelper.asLongString("c"), "a", 1L));
    assertEquals(
        Map.of(
            "int", "7",
            "flag", "true",
            "when", "2026-01-02T12:00:00Z",
            "bytes", "hi",
            "list", "[a, 1]",
            "table", "{a=1, b=c}"),
        RabbitMessageConverter.readHeaders(with(typed)));
  }

  @Test
  void headersOfTheBrokerAreHidden() {
    assertEquals(
        Map.of(), RabbitMessageConverter.readHeaders(with(Map.of("x-delivery-count", 3L))));
    assertEquals(Map.of(), RabbitMessageConverter.readHeaders(new BasicProperties()));
    assertThrows(
        UnsupportedOperationException.class,
        () -> RabbitMessageConverter.readHeaders(new BasicProperties()).put("a", "b"));
  }

  @Test
  void onlyTheCountOfARedeliveryInTheQueuesOwnHeaderIsBelieved() {
    BasicProperties both = with(Map.of("x-delivery-count", 3L, "x-acquired-count", 7L));
    String old = QueueTraits.deliveryCountHeader(new RabbitVersion(4, 2, 6));
    assertEquals(0, RabbitMessageConverter.readRequeueCount(both, false, old));
    assertEquals(3, RabbitMessageConverter.readRequeueCount(both, true, old));
    assertEquals(
        7,
        RabbitMessageConverter.readRequeueCount(
            both, true, QueueTraits.deliveryCountHeader(new RabbitVersion(4, 3, 0))));
    assertEquals(1, RabbitMessageConverter.readRequeueCount(both, true, null));
    assertEquals(1, RabbitMessageConverter.readRequeueCount(new BasicProperties(), true, old));
  }

  @Test
  void aCopyCarriesTheDeathsOfItsOriginalUnderAnotherName() {
    List<Object> deaths = List.of(Map.of("queue", "q", "reason", "expired"));
    BasicProperties copy = written(copyOf(with(Map.of("x-death", deaths))));
    assertEquals(Map.of("bowline-header:x-death", deaths), copy.getHeaders());
    assertEquals(Set.of("x-death"), RabbitMessageConverter.readHeaders(copy).keySet());
    BasicProperties diedAgain = with(Map.of("bowline-header:x-death", deaths, "x-death", "new"));
    assertEquals(Map.of("x-death", "new"), RabbitMessageConverter.readHeaders(diedAgain));
  }

  @Test
  void headersThatImitateThoseOfTheTransportDoNotPreventACopy() {
    Map<String, Object> imitations =
        Map.of(
            "bowline-header:x-delivery-count", "41",
            "bowline-header:bowline-key", "other",
            "bowline-property:timestamp", "noon");
    Outgoing copy = copyOf(with(imitations));
    assertNull(RabbitMessageConverter.refusalReason(copy));
    assertEquals(imitations, written(copy).getHeaders());
  }

  @Test
  void anIdThatWasNoTextIdentifiesNothing() {
    String decoded = new String(new byte[] {'a', (byte) 0xfe}, UTF_8);
    assertEquals(decoded, new String(new byte[] {'a', (byte) 0xff}, UTF_8));
    assertNull(
        RabbitMessageConverter.readMessageId(
            new BasicProperties.Builder().messageId(decoded).build()));
    assertEquals(
        "ü",
        RabbitMessageConverter.readMessageId(new BasicProperties.Builder().messageId("ü").build()));
  }

  private static Outgoing copyOf(BasicProperties original) {
    Delivery received = new Delivery(new Envelope(1, false, "orders", "0"), original, new byte[0]);
    return new Outgoing(
        "id-1",
        "dead",
        0,
        null,
        RabbitMessageConverter.readHeaders(original),
        new byte[0],
        Optional.of(RabbitMessageConverter.toRawMessage("orders", null, 0, received)));
  }

  @Test
  void aLongIdIsLeftToTheStamp() {
    Outgoing message = new Outgoing("i".repeat(256), "t", 0, null, Map.of(), new byte[0]);
    assertNull(written(message).getMessageId());
  }

  @Test
  void aHeaderByWhichRabbitWouldRouteGoesUnderAnotherName() {
    Map<String, String> headers = Map.of("CC", "elsewhere", "BCC", "and there", "cc", "no matter");
    BasicProperties properties = written(outgoing(null, headers));
    assertEquals(
        Set.of("bowline-header:CC", "bowline-header:BCC", "cc"), properties.getHeaders().keySet());
    assertEquals(headers, RabbitMessageConverter.readHeaders(properties));
  }

  @Test
  void reservedHeadersAreRefused() {
    assertNull(RabbitMessageConverter.refusalReason(outgoing("k", Map.of("cc", "a"))));
    for (String name : List.of("bowline-key", "x-delivery-count")) {
      assertNotNull(RabbitMessageConverter.refusalReason(outgoing(null, Map.of(name, "a"))), name);
    }
  }

  private static Outgoing outgoing(@Nullable String key, Map<String, String> headers) {
    return new Outgoing("id-1", "orders", 0, key, headers, new byte[] {1});
  }

  private static BasicProperties with(Map<String, Object> headers) {
    return new BasicProperties.Builder().headers(headers).build();
  }

  private static BasicProperties written(Outgoing message) {
    return RabbitMessageConverter.toAmqpProperties(message, Map.of());
  }
}
