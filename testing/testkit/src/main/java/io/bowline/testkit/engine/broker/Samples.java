// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Lanes;
import io.bowline.message.Stamp;
import io.bowline.message.StampCodec;
import io.bowline.transport.Outgoing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Messages that a faulty transport could change. */
public final class Samples {
  private static final int MANY = 40;

  private Samples() {}

  /**
   * Messages for lane 0: without a key, with an empty key, other alphabets, control characters,
   * empty and many headers.
   */
  public static List<Outgoing> of(String topic) {
    return List.of(
        message(topic, "plain", Map.of("type", "Order"), bytes(10)),
        message(topic, null, Map.of(), bytes(1)),
        message(topic, "", Map.of("empty", "", "blank", "  ", "padded", " x "), bytes(256)),
        message(topic, "k\u00e4se \u4f60\u597d", Map.of(), new byte[0]),
        message(topic, "\ud83e\uded8 = & % ; ,", foreign(), new byte[] {0, -1, 13, 10}),
        message(topic, "many", many(), bytes(1_000)));
  }

  /** A message with this text and without a key. */
  public static Outgoing message(String topic, int lane, String text) {
    return message(topic, lane, null, text.getBytes(UTF_8));
  }

  public static Outgoing message(String topic, int lane, @Nullable String key, byte[] body) {
    return message(new Outgoing("", topic, lane, key, Map.of(), body));
  }

  /** A key with this prefix that belongs to this lane; the same at each call. */
  public static String key(String prefix, int lane, int lanes) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + "-" + i)
        .filter(key -> Lanes.of(key, lanes) == lane)
        .findFirst()
        .orElseThrow();
  }

  public static byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) (i * 31 + i / 256);
    }
    return bytes;
  }

  public static String[] texts(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
  }

  private static Map<String, String> foreign() {
    return Map.of(
        "letters", "\u00fc\u00df \u4f60\u597d \ud83d\ude00",
        "control", "tab\tline\nreturn\rone\u0001two\u0002end",
        "json", "{\"a\": [1, \"b;c=d&e%20\"]}",
        "X-Mixed.Case_name", "kept");
  }

  private static Map<String, String> many() {
    Map<String, String> headers = new LinkedHashMap<>();
    for (int i = 0; i < MANY; i++) {
      headers.put("header-" + i, "value " + i);
    }
    return headers;
  }

  private static Outgoing message(
      String topic, @Nullable String key, Map<String, String> headers, byte[] body) {
    return message(new Outgoing("", topic, 0, key, headers, body));
  }

  private static Outgoing message(Outgoing plain) {
    String id = UUID.randomUUID().toString();
    Map<String, String> headers = new LinkedHashMap<>(plain.headers());
    headers.put(StampCodec.HEADER, StampCodec.write(new Stamp(id, "conformance", 1, null)));
    return new Outgoing(id, plain.topic(), plain.lane(), plain.key(), headers, plain.body());
  }
}
