// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.replay.ReplayReport.Fate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What becomes of a dead letter, and what goes out for it. */
final class ReplayRequestTest {
  private final ReplayRequest all = selection(true);

  private static ReplayRequest selection(boolean selected) {
    DeadLetterCriteria criteria = new DeadLetterCriteria();
    criteria.selectWhere(_ -> selected);
    return new ReplayRequest(
        "run-1",
        "dead",
        "billing",
        new ReplayRequest.Spellings(List.of("dead"), List.of("billing", "Billing")),
        criteria,
        3,
        new ReplayRequest.ReplayAction(false, false, null, null));
  }

  private static Received letter(Map<String, String> headers) {
    return letterFrom("billing.dead-letters", headers);
  }

  private static Received letterFrom(String source, Map<String, String> headers) {
    Map<String, String> all = new HashMap<>(headers);
    Stamp own = new Stamp("id-1", source, 9, null);
    all.put(StampCodec.HEADER, StampCodec.write(own));
    return Received.of(new Origin("dead", 0, "3", "native"), "k", all, new byte[] {1});
  }

  private static Map<String, String> dead(String... more) {
    Map<String, String> headers = new HashMap<>();
    headers.put("bowline-dead-topic", "orders");
    headers.put("bowline-dead-group", "billing");
    for (int i = 0; i < more.length; i += 2) {
      headers.put(more[i], more[i + 1]);
    }
    return headers;
  }

  @Test
  void itIsTheMessageAsItWasWithoutTheHeadersOfADeadLetter() {
    Received letter =
        letter(
            dead(
                "h", "v",
                "bowline-dead-reason", "no such bean",
                "bowline-dead-source", "shop",
                "bowline-dead-epoch", "ff",
                "bowline-dead-number", "7"));
    Message message = all.copyForOriginalTopic(letter);
    assertEquals("orders", message.topic());
    assertEquals("id-1", message.id().orElseThrow());
    assertEquals("k", message.key().orElseThrow());
    assertArrayEquals(new byte[] {1}, message.body());
    assertEquals(
        Map.of(
            "h", "v",
            "bowline-replays", "1",
            "bowline-replay-run", "run-1",
            "bowline-replayed-stamp", "1;i=id-1;s=shop;e=ff;k=7"),
        message.headers());
  }

  @Test
  void replaysAreCountedAndTheFirstStampIsKept() {
    Message again =
        all.copyForOriginalTopic(
            letter(
                dead(
                    "bowline-replays", "1",
                    "bowline-replay-run", "run-0",
                    "bowline-replayed-stamp", "the first",
                    "bowline-dead-source", "billing.replay",
                    "bowline-dead-epoch", "100")));
    assertEquals(
        Map.of(
            "bowline-replays", "2",
            "bowline-replay-run", "run-1",
            "bowline-replayed-stamp", "the first"),
        again.headers());
  }

  @Test
  void rotatedCopyIsTheDeadLetterItself() {
    Message back = all.copyForWriteBack(letter(dead("bowline-dead-reason", "no such bean")));
    assertEquals("dead", back.topic());
    assertEquals("id-1", back.id().orElseThrow());
    assertEquals(
        dead("bowline-dead-reason", "no such bean", "bowline-replay-run", "run-1"), back.headers());
  }

  @Test
  void copiesOfThisRunAreRecognisedByItsName() {
    assertTrue(all.wasSentByThisReplay(letter(dead("bowline-replay-run", "run-1"))));
    assertFalse(all.wasSentByThisReplay(letter(dead("bowline-replay-run", "run-0"))));
    assertFalse(all.wasSentByThisReplay(letter(dead())));
  }

  @Test
  void eachLetterHasOneFate() {
    assertEquals(Fate.REPLAYED, all.decideFate(letter(dead())));
    assertEquals(Fate.REPLAYED, all.decideFate(letter(dead("bowline-replays", "2"))));
    assertEquals(Fate.REPLAYED_TOO_OFTEN, all.decideFate(letter(dead("bowline-replays", "3"))));
    assertEquals(Fate.OTHER_GROUP, all.decideFate(letter(dead("bowline-dead-group", "shipping"))));
    assertEquals(Fate.NO_ORIGIN, all.decideFate(letter(Map.of())));
    assertEquals(Fate.NO_ORIGIN, all.decideFate(letter(dead("bowline-dead-topic", "dead"))));
    ReplayRequest none = selection(false);
    assertEquals(Fate.NOT_SELECTED, none.decideFate(letter(dead())));
  }

  /** That run is a discard, so a letter that it selected would be lost. */
  @Test
  void aRunThatOnlyVisitsLettersSelectsNone() {
    Received letter = letter(dead());
    List<Received> visited = new ArrayList<>();
    assertEquals(Fate.NOT_SELECTED, all.selectingNothing("run-2", visited::add).decideFate(letter));
    assertEquals(List.of(letter), visited);
  }

  /** The consumer would skip a replay for another spelling. */
  @Test
  void aReplayForOneGroupNamesItAsItsConsumerDoes() {
    Received letter = letter(dead("bowline-dead-group", "Billing"));
    Message replay = all.restrictToGroup(all.copyForOriginalTopic(letter), letter);
    assertEquals("Billing run-1", replay.headers().get(DeadLetterHeaders.REPLAY_FOR));
  }

  /** Letters that were written back are replayed before the others of their key. */
  @Test
  void aReplayedMessageThatFailedAgainWasNotWrittenBack() {
    Map<String, String> headers = dead("bowline-replay-run", "run-0");
    assertEquals(Optional.empty(), all.idOfReplayThatWroteBack(letter(headers)));
    assertEquals(
        Optional.of("run-0"), all.idOfReplayThatWroteBack(letterFrom("billing.replay", headers)));
  }

  @Test
  void aCountThatCannotBeReadIsNone() {
    for (String garbled : new String[] {"many", "", "-5", "99999999999999"}) {
      Received letter = letter(dead("bowline-replays", garbled));
      assertEquals(Fate.REPLAYED, all.decideFate(letter));
      assertEquals("1", all.copyForOriginalTopic(letter).headers().get("bowline-replays"));
    }
  }

  @Test
  void garbledStampIsLeftOut() {
    Received letter =
        letter(dead("bowline-dead-source", "shop", "bowline-dead-epoch", "not hexadecimal"));
    assertFalse(all.copyForOriginalTopic(letter).headers().containsKey("bowline-replayed-stamp"));
  }
}
