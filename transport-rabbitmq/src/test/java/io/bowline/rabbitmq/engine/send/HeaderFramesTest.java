// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.rabbitmq.client.AMQP;
import io.bowline.rabbitmq.engine.topology.RabbitMessages;
import io.bowline.transport.Outgoing;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Frames that the transport writes itself say the same as those of the client. */
final class HeaderFramesTest {
  private final HeaderFrames frames = new HeaderFrames();

  private static Outgoing message(String id, @Nullable String key, Map<String, String> headers) {
    return new Outgoing(id, "orders", 0, key, headers, new byte[300]);
  }

  private static AMQP.BasicProperties read(AMQP.BasicProperties written) throws IOException {
    ByteArrayOutputStream wire = new ByteArrayOutputStream();
    written.toFrame(1, 300).writeTo(new DataOutputStream(wire));
    // Without type, channel and size before the payload, and the end mark behind it.
    DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(wire.toByteArray(), 7, wire.size() - 8));
    assertEquals(written.getClassId(), in.readShort());
    AMQP.BasicProperties read = new AMQP.BasicProperties(in);
    assertEquals(300, read.getBodySize());
    assertEquals(0, in.available());
    return read;
  }

  private AMQP.BasicProperties assertAsByClient(Outgoing message, List<String> hidden)
      throws IOException {
    AMQP.BasicProperties own = frames.properties(message, new Route("0", hidden, false).headers());
    AMQP.BasicProperties expected =
        read(RabbitMessages.properties(message, new Route("0", hidden, false).headers()));
    assertEquals(expected, read(own));
    assertEquals(expected, read(own.builder().build()));
    return own;
  }

  @Test
  void ordinaryMessagesAreWrittenHere() throws IOException {
    for (Outgoing message :
        List.of(
            message("id", "key", Map.of("a", "1", "empty", "")),
            message("id", null, Map.of()),
            message("i".repeat(255), "", Map.of("n".repeat(255), "v")),
            message("größe-😀", "schlüssel\ud800", Map.of("naïve", "值")))) {
      assertNotEquals(AMQP.BasicProperties.class, assertAsByClient(message, List.of()).getClass());
    }
  }

  @Test
  void headersOfEverySizeArriveWhole() throws IOException {
    for (int size = 900; size < 1_100; size++) {
      assertAsByClient(message("id", "key", Map.of("a", "v".repeat(size))), List.of());
    }
  }

  @Test
  void longIdsEscapedHeadersAndHiddenKeysAreLeftToTheClient() throws IOException {
    assertAsByClient(message("é".repeat(128), "key", Map.of()), List.of());
    assertAsByClient(message("id", "key", Map.of("CC", "other")), List.of());
    assertAsByClient(message("id", "key", Map.of()), List.of("0"));
    Outgoing unwritable = message("id", "key", Map.of("n".repeat(256), "v"));
    assertThrows(
        IllegalArgumentException.class, () -> read(frames.properties(unwritable, Map.of())));
  }
}
