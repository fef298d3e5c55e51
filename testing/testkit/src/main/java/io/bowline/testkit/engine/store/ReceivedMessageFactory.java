// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.StampCodec;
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
}
