// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import java.util.Map;

/** Creates messages as a consumer passes them to its handler. */
public final class ReceivedMessageFactory {
  private ReceivedMessageFactory() {}

  /** Builds a received message with a stamp, as if Bowline had sent it. */
  public static Received withStamp(String topic, String key, String id) {
    String stamp = StampCodec.write(new Stamp(id, "trade", 1, null));
    Origin origin = new Origin(topic, 0, "0", topic + "/0/0");
    return Received.of(origin, key, Map.of(StampCodec.HEADER, stamp), utf8Bytes(id));
  }

  /** Builds a received message without a stamp, as if a plain client had sent it. */
  public static Received withoutStamp(String topic, String nativeId) {
    return Received.of(new Origin(topic, 0, "0", nativeId), "key", Map.of(), utf8Bytes(nativeId));
  }

  public static byte[] utf8Bytes(String text) {
    return text.getBytes(UTF_8);
  }

  /**
   * Builds the first message of a key that was sent to a topic with dots, and is read with two
   * dashes for each.
   *
   * @param asEarlierVersion whether it is read as by versions up to 1.4.0, which take its stamp as
   *     mismatched
   */
  public static Received withRespelledTopic(
      String sentTo, String id, String nativeId, boolean asEarlierVersion) {
    byte[] body = utf8Bytes(id);
    Stamp stamp =
        new Stamp(
            id, "trade", 1, new Stamp.KeyNumber(1, 0, true), null, new Digest(sentTo).of(body));
    Map<String, String> headers = Map.of(StampCodec.HEADER, StampCodec.write(stamp));
    RawMessage text = RawMessage.ofText(id, headers);
    Map<String, String> properties =
        asEarlierVersion ? Map.of() : Map.of(RawMessage.SENT_TO, sentTo);
    Received.Source source =
        new Received.Source() {
          @Override
          public Origin origin() {
            return new Origin(sentTo.replace(".", "--"), 0, "0", nativeId);
          }

          @Override
          public RawMessage raw() {
            return new RawMessage(text.key(), text.headers(), true, properties);
          }
        };
    return Received.of(source, id, headers, body);
  }
}
