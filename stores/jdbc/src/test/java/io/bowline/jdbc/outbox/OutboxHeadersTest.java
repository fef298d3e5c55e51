// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a codec writes besides the body is kept in the format of an outbox. */
final class OutboxHeadersTest {
  private static final byte[] ID = {0, 0, 0, 0, 0, 0, 0, (byte) 200};

  private static final class WithSchemaId implements Codec<String> {
    @Override
    public String contentType() {
      return "text/plain";
    }

    @Override
    public byte[] encode(String value) {
      return Codec.text().encode(value);
    }

    @Override
    public Message write(String value, Message message) {
      return message.binaryHeader(message.topic() + ".schema", ID).body(encode(value));
    }

    @Override
    public String decode(Received message) {
      byte[] id = message.binaryHeader(message.originalTopic() + ".schema").orElseThrow();
      return message.text() + " " + HexFormat.of().formatHex(id);
    }
  }

  private static Message stored(Message message) {
    return OutboxCodec.decode(OutboxCodec.encode(message.id("m").key("k")));
  }

  @Test
  void aBinaryHeaderIsKeptAsBytesAndAsText() {
    Message read = stored(Message.to("orders").body("beans", new WithSchemaId()));
    assertArrayEquals(
        ID, (byte[]) read.raw().orElseThrow().headers().getFirst().value().orElseThrow());
    Received asText =
        Received.of(new Origin("orders", 0, "0", "m"), "k", read.headers(), read.body());
    assertEquals("beans 00000000000000c8", asText.body(new WithSchemaId()));
  }

  @Test
  void aTombstoneStaysOne() {
    assertFalse(stored(Message.to("orders").withoutBody()).raw().orElseThrow().hasBody());
  }

  @Test
  void repeatedAndNullHeadersKeepTheirValuesInOrder() {
    Message read =
        stored(
            Message.to("orders")
                .header("plain", "text")
                .header("hop", "a")
                .appendHeader("none", null)
                .appendHeader("hop", ID)
                .appendHeader("hop", null)
                .appendHeader("hop", new byte[] {'b'}));

    assertEquals(
        List.of("none=null", "hop=61", "hop=00000000000000c8", "hop=null", "hop=62"),
        read.raw().orElseThrow().headers().stream()
            .map(one -> one + "=" + one.bytes().map(HexFormat.of()::formatHex).orElse("null"))
            .toList());
    assertEquals(Map.of("plain", "text", "hop", "b", "none", ""), read.headers());
  }
}
