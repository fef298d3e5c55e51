// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static io.bowline.message.RespelledMessages.order;
import static io.bowline.message.RespelledMessages.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.message.engine.FormerIdSuffix;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The ids of a message that is read under another spelling of its topic. */
final class FormerIdTest {
  /** What 1.4.0 has stored for the order. */
  private static final String FORMER = "m~0.f5cc1eae070aaf46";

  @Test
  void itKeepsItsIdAndKnowsTheOneThatEarlierVersionsStored() {
    for (Received order : new Received[] {order("N1"), order("N1").withBody(new byte[0])}) {
      assertEquals("m", order.id());
      assertFalse(order.stampMismatched());
      assertEquals(Optional.of(FORMER), order.formerId());
    }
  }

  @Test
  void itsDeadLetterAndReplayHaveBothIds() {
    Message letter = FormerIdSuffix.copyWithFormerId(order("N1"), "orders.dead");
    Received listed = read(letter, "orders--dead", "N2", true);
    Message replay = FormerIdSuffix.copyWithIdsOfStamp(listed, "orders--eu");

    assertEquals(Map.of("bowline-id-suffix", "~0.f5cc1eae070aaf46"), letter.headers());
    assertEquals("m", listed.id());
    assertEquals(Optional.of(FORMER), replay.id(), "the id that earlier versions read");
    assertEquals("m", read(replay, "orders--eu", "N3", true).id());
    assertEquals(Optional.of(FORMER), read(replay, "orders--eu", "N3", true).formerId());
    assertEquals("m", read(replay, "orders.eu", "N3", true).id());
  }

  @Test
  void aToolsSpellingOfTheDeadLetterTopicLeavesNoTraceInAReplay() {
    Received listed = read(Message.to("orders.dead").id("m"), "orders--dead", "N2", true);
    Message replay = FormerIdSuffix.copyWithIdsOfStamp(listed, "orders");

    assertEquals(Optional.of("m"), replay.id());
    assertEquals(Map.of(), replay.headers());
  }

  @Test
  void aCopiedHeaderGivesNoOtherMessageTheId() {
    Message letter = FormerIdSuffix.copyWithFormerId(order("N1"), "orders.dead");
    Received derived = read(letter, "reports", "N2", false);
    Message itsLetter = Message.to("reports.dead").id(derived.id()).headers(letter.headers());

    assertNotEquals("m", derived.id());
    assertEquals(derived.id(), read(itsLetter, "reports.dead", "N3", true).id());
  }
}
