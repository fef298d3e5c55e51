// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ResentCopiesTest {
  private static final String STAMP = "1;i=a;s=billing.replay;e=ff";

  @Test
  void aCopyHasTheGoldenAddressAndNoHeaderOfAnEarlierReplay() {
    Message kept =
        Message.to("orders")
            .id("a")
            .key("anna")
            .tag("paid")
            .header("bowline-replays", "1")
            .header("bowline-replay-run", "earlier")
            .header("bowline-replayed-stamp", STAMP)
            .header("bowline-replay-for", "mail earlier")
            .header("bowline-replay-not-for", "billing earlier");

    Message copy = ResentCopies.addressTo("billing", kept);

    assertEquals(
        Map.of("bowline-tag", "paid", "bowline-replay-for", "billing null"), copy.headers());
    assertEquals(Optional.of("a"), copy.id());
    assertEquals(Optional.of("anna"), copy.key());
  }

  @Test
  void aMessageIsACopyOnlyWithTheSourceOfItsAddresseeAndWithoutARun() {
    String address = "bowline-replay-for";
    assertTrue(
        ResentCopies.isResentCopy(Map.of(StampCodec.HEADER, STAMP, address, "billing null")));
    assertFalse(ResentCopies.isResentCopy(Map.of(StampCodec.HEADER, STAMP, address, "mail null")));
    assertFalse(
        ResentCopies.isResentCopy(
            Map.of(StampCodec.HEADER, "1;i=a;s=shop;e=ff", address, "billing null")));
    assertFalse(
        ResentCopies.isResentCopy(
            Map.of(StampCodec.HEADER, STAMP, address, "billing null", "bowline-replay-run", "r")));
  }
}
