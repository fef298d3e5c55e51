// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.RawMessage.Header;
import io.bowline.message.Received.Origin;
import io.bowline.message.engine.StampCodec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What of an original goes out with its copy, whatever is changed in that. */
final class RawMessageTest {
  private static final byte[] KEY = {0, (byte) 0xff};
  private static final RawMessage RAW =
      new RawMessage(
          Optional.of(KEY),
          List.of(
              new Header(StampCodec.HEADER, Optional.of("a stamp")),
              new Header("größe", Optional.of("1")),
              new Header("twice", Optional.of("1")),
              new Header("twice", Optional.of("2"))),
          false,
          Map.of("tag", "t"));

  private final Message copy = Message.copyOf(received(), "elsewhere");

  private static Received received() {
    Received.Source source =
        new Received.Source() {
          @Override
          public Origin origin() {
            return new Origin("orders", 0, "7", "orders/0/7");
          }

          @Override
          public RawMessage raw() {
            return RAW;
          }
        };
    return Received.of(source, "0x00ff", Map.of("größe", "1", "twice", "2"), new byte[0]);
  }

  private static List<String> names(Message message) {
    return message.raw().orElseThrow().headers().stream().map(Header::name).toList();
  }

  @Test
  void allButTheStampGoesOutAsItWas() {
    RawMessage raw = copy.raw().orElseThrow();
    assertArrayEquals(KEY, raw.key().orElseThrow());
    assertFalse(raw.hasBody());
    assertEquals(Map.of("tag", "t"), raw.properties());
    assertEquals(List.of("größe", "twice", "twice"), names(copy));
    assertEquals(Map.of(Message.TAG, "t"), raw.rest(copy.headers()));
  }

  @Test
  void theBrokersTagIsThatOfTheMessageAndOfItsCopyUntilItIsChanged() {
    assertEquals(Optional.of("t"), received().tag());
    assertEquals(Optional.of("t"), copy.tag());
    assertEquals(Optional.of("u"), copy.tag("u").tag());
    assertEquals(Map.of(), copy.tag("u").raw().orElseThrow().properties());
    assertEquals(
        Map.of(), copy.withoutHeaders(Message.TAG::equals).raw().orElseThrow().properties());
  }

  @Test
  void changedPartsOfACopyAreSentAsText() {
    Message changed = copy.key("k").header("twice", "3").text("body");
    RawMessage raw = changed.raw().orElseThrow();
    assertArrayEquals(new byte[] {'k'}, raw.key().orElseThrow());
    assertTrue(raw.hasBody());
    assertEquals(List.of("größe"), names(changed));
    assertEquals(Map.of("twice", "3", Message.TAG, "t"), raw.rest(changed.headers()));
  }

  @Test
  void itsTextHasNoValues() {
    assertEquals(
        "RawMessage[headers=[bowline-stamp, größe, twice, twice], hasBody=false, properties=[tag]]",
        RAW.toString());
  }

  @Test
  void omittedPartsOfACopyAreNotSent() {
    assertEquals(
        List.of("twice", "twice"), names(copy.withoutHeaders(name -> name.startsWith("gr"))));
  }
}
