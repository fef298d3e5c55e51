// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Lanes;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Outgoing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Builds sample messages for transport tests, including edge cases that a faulty transport could
 * corrupt.
 */
public final class SampleMessages {
  private static final int MANY_HEADERS = 40;

  private SampleMessages() {}

  /**
   * Messages for lane 0: without a key, with an empty key, other alphabets, control characters,
   * empty and many headers.
   */
  public static List<Outgoing> edgeCaseMessages(String topic) {
    return List.of(
        messageWithHeaders(topic, "plain", Map.of("type", "Order"), bytesOfEveryValue(10)),
        messageWithHeaders(topic, null, Map.of(), bytesOfEveryValue(1)),
        messageWithHeaders(
            topic, "", Map.of("empty", "", "blank", "  ", "padded", " x "), bytesOfEveryValue(256)),
        messageWithHeaders(topic, "k\u00e4se \u4f60\u597d", Map.of(), new byte[0]),
        messageWithHeaders(
            topic, "\ud83e\uded8 = & % ; ,", unusualHeaders(), new byte[] {0, -1, 13, 10}),
        messageWithHeaders(topic, "many", manyHeaders(), bytesOfEveryValue(1_000)));
  }

  /** A message with this text and without a key. */
  public static Outgoing message(String topic, int lane, String text) {
    return message(topic, lane, null, text.getBytes(UTF_8));
  }

  public static Outgoing message(String topic, int lane, @Nullable String key, byte[] body) {
    return withIdAndStamp(new Outgoing("", topic, lane, key, Map.of(), body));
  }

  /** A key with this prefix that belongs to this lane; the same at each call. */
  public static String keyInLane(String prefix, int lane, int laneCount) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + "-" + i)
        .filter(key -> Lanes.of(key, laneCount) == lane)
        .findFirst()
        .orElseThrow();
  }

  public static byte[] bytesOfEveryValue(int length) {
    byte[] bytes = new byte[length];
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) (i * 31 + i / 256);
    }
    return bytes;
  }

  public static String[] numberedTexts(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
  }

  private static Map<String, String> unusualHeaders() {
    return Map.of(
        "letters", "\u00fc\u00df \u4f60\u597d \ud83d\ude00",
        "control", "tab\tline\nreturn\rone\u0001two\u0002end",
        "json", "{\"a\": [1, \"b;c=d&e%20\"]}",
        "X-Mixed.Case_name", "kept");
  }

  private static Map<String, String> manyHeaders() {
    Map<String, String> headers = new LinkedHashMap<>();
    for (int i = 0; i < MANY_HEADERS; i++) {
      headers.put("header-" + i, "value " + i);
    }
    return headers;
  }

  private static Outgoing messageWithHeaders(
      String topic, @Nullable String key, Map<String, String> headers, byte[] body) {
    return withIdAndStamp(new Outgoing("", topic, 0, key, headers, body));
  }

  private static Outgoing withIdAndStamp(Outgoing unstampedMessage) {
    String id = UUID.randomUUID().toString();
    Map<String, String> headers = new LinkedHashMap<>(unstampedMessage.headers());
    headers.put(StampCodec.HEADER, StampCodec.write(new Stamp(id, "conformance", 1, null)));
    return new Outgoing(
        id,
        unstampedMessage.topic(),
        unstampedMessage.lane(),
        unstampedMessage.key(),
        headers,
        unstampedMessage.body());
  }
}
