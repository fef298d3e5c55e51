// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** Binary keys on a broker that carries only text. */
final class BinaryKeyTest {
  private final byte[] key = {0, -56};
  private final Message binary = Message.to("orders").binaryKey(key);

  private static Received carried(Message sent) {
    return Received.of(
        new Received.Origin("orders", 0, "0", "id"),
        sent.key().orElseThrow(),
        sent.headers(),
        sent.body());
  }

  @Test
  void theBytesArriveAndStayInACopy() {
    assertArrayEquals(key, carried(binary).binaryKey().orElseThrow());
    assertArrayEquals(
        key, Message.copyOf(carried(binary), "dead").raw().flatMap(RawMessage::key).orElseThrow());
  }

  @Test
  void aTextThatLooksLikeThemStaysText() {
    Message text = binary.key("0x00c8");
    assertEquals(Map.of(), text.headers());
    assertArrayEquals("0x00c8".getBytes(UTF_8), carried(text).binaryKey().orElseThrow());
  }
}
