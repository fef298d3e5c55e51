// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Received.Origin;
import io.bowline.message.engine.DerivedMessageId;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Which messages have the same id. */
class MessageIdentityTest {
  private static final Map<String, String> STAMP = stamp("orders", "a,b");

  private static Map<String, String> stamp(String topic, String body) {
    long digest = new Digest(topic).of(body.getBytes(UTF_8));
    Stamp stamp = new Stamp("order-1", "shop", 1, null, LaneNumber.of(0, 1), digest);
    return Map.of(StampCodec.HEADER, StampCodec.write(stamp));
  }

  private static Received logged(
      String topic, int lane, long offset, long timestamp, Map<String, String> all, String body) {
    Received.Source source =
        new Received.Source() {
          @Override
          public Origin origin() {
            return new Origin(topic, lane, "" + offset, topic + "/" + lane + "/" + offset);
          }

          @Override
          public RawMessage raw() {
            return RawMessage.ofText("k", all);
          }

          @Override
          public OptionalLong logTimestamp() {
            return OptionalLong.of(timestamp);
          }
        };
    return Received.of(source, "k", all, body.getBytes(UTF_8));
  }

  private static Received queued(int tag, Map<String, String> all, String body) {
    Origin origin = new Origin("lines", 0, "" + tag, "lines/0/" + tag);
    return Received.of(origin, "k", all, body.getBytes(UTF_8));
  }

  private static void assertAllDiffer(Received... messages) {
    List<String> ids = List.of(messages).stream().map(Received::id).toList();
    assertEquals(ids.stream().distinct().toList(), ids);
  }

  @Test
  void aMessageAsItWasSentHasTheIdOfItsStamp() {
    Received message = logged("orders", 0, 7, 5_000, STAMP, "a,b");
    assertFalse(message.stampMismatched());
    assertEquals("order-1", message.id());
  }

  @Test
  void derivedIdsNeverChange() {
    assertEquals(
        "orders/0/7~5000.265b64efd56af262",
        logged("orders", 0, 7, 5_000, Map.of("h", "v"), "a").id());
    assertEquals("order-1~5000.6f3645c8a5d25f44", logged("lines", 0, 7, 5_000, STAMP, "a").id());
    assertEquals("order-1~0.853755ee62c439bc", queued(1, STAMP, "a").id());
  }

  @Test
  void aPositionThatIsUsedAgainNamesAnotherMessage() {
    assertAllDiffer(
        logged("orders", 0, 7, 5_000, Map.of(), "a"),
        logged("orders", 0, 7, 5_001, Map.of(), "a"),
        logged("orders", 0, 7, 5_000, Map.of(), "b"),
        logged("orders", 0, 7, 5_000, Map.of("line", "2"), "a"),
        logged("orders", 0, 8, 5_000, Map.of(), "a"));
  }

  @Test
  void recordsWithACopiedStampDifferEvenIfTheyAreEqual() {
    assertAllDiffer(
        logged("orders", 0, 7, 5_000, STAMP, "a,b"),
        logged("orders", 0, 8, 5_000, STAMP, "a"),
        logged("lines", 0, 1, 5_000, STAMP, "a"),
        logged("lines", 0, 2, 5_000, STAMP, "a"),
        logged("lines", 0, 3, 5_000, STAMP, "a,b"));
  }

  @Test
  void inAQueueACopiedStampGivesTheSameIdAtEachDelivery() {
    assertEquals(queued(1, STAMP, "a").id(), queued(9, STAMP, "a").id());
    assertNotEquals(queued(1, STAMP, "a").id(), queued(1, STAMP, "b").id());
  }

  @Test
  void inAMirrorDuplicatesHaveOneIdAndCopiesUnderOtherKeysDoNot() {
    Received mirrored = logged("us.eu.orders", 0, 99, 5_000, STAMP, "a,b");
    assertFalse(mirrored.stampMismatched());
    assertEquals(mirrored.id(), logged("us.eu.orders", 0, 100, 6_000, STAMP, "a,b").id());
    assertAllDiffer(mirrored, Received.of(mirrored.origin(), "other", STAMP, mirrored.body()));
    assertTrue(logged("eu.orders", 0, 99, 5_000, STAMP, "a").stampMismatched());
  }

  @Test
  void aCopyHasTheDerivedIdOfItsOriginal() {
    Received line = logged("lines", 0, 1, 5_000, STAMP, "a");
    assertEquals(Optional.of(line.id()), Message.copyOf(line, "dead").id());
  }

  @Test
  void aDerivedIdShowsItsBaseAndWhetherItIsNewerThanARecord() {
    DerivedMessageId id =
        DerivedMessageId.parse(logged("orders", 0, 7, 5_000, Map.of(), "a").id()).orElseThrow();
    assertEquals(new DerivedMessageId("orders/0/7", 5_000), id);
    assertTrue(id.isNewerThan(3_999));
    assertFalse(id.isNewerThan(4_000));
    for (String other : List.of("order-1", "a~1.2", "~1.0123456789abcdef", "a~.0123456789abcdef")) {
      assertEquals(Optional.empty(), DerivedMessageId.parse(other));
    }
  }

  @Test
  void aMessageWithTheCopiedHeaderOfAWatermarkIsNone() {
    Origin origin = new Origin("lines", 0, "1", "lines/0/1");
    Map<String, String> mark = Map.of(Watermark.HEADER, "1");
    assertFalse(Watermark.is(Received.of(origin, null, mark, new byte[1])));
    assertFalse(Watermark.is(Received.of(origin, "k", mark, new byte[0])));
  }
}
