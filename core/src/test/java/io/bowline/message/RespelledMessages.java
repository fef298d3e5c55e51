// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Received.Origin;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** Messages as they arrive from a broker that has several spellings for a topic. */
public final class RespelledMessages {
  private RespelledMessages() {}

  /** The order {@code m}, sent to {@code orders.eu} and read from {@code orders--eu}. */
  public static Received order(String nativeId) {
    return read(
        Message.to("orders.eu").id("m").key("anna").body("1".getBytes(UTF_8)),
        "orders--eu",
        nativeId,
        true);
  }

  /**
   * Stamps a message and reads it from a topic.
   *
   * @param namesSpelling false for a transport up to 1.4.0
   */
  public static Received read(Message sent, String topic, String nativeId, boolean namesSpelling) {
    long digest = new Digest(sent.topic()).of(sent.body());
    Map<String, String> headers = new HashMap<>(sent.headers());
    headers.put(
        StampCodec.HEADER,
        StampCodec.write(new Stamp(sent.id().orElseThrow(), "shop", 1, null, null, digest)));
    String key = sent.key().orElse(null);
    RawMessage text = RawMessage.ofText(key, headers);
    Received.Source source =
        new Received.Source() {
          @Override
          public Origin origin() {
            return new Origin(topic, 0, "0", nativeId);
          }

          @Override
          public RawMessage raw() {
            return new RawMessage(
                text.key(),
                text.headers(),
                true,
                namesSpelling ? Map.of(RawMessage.SENT_TO, sent.topic()) : Map.of());
          }

          @Override
          public OptionalLong logTimestamp() {
            return OptionalLong.of(0);
          }
        };
    return Received.of(source, key, headers, sent.body());
  }
}
