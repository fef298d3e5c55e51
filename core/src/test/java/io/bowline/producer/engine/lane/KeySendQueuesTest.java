// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.engine.send.SendAttempts;
import io.bowline.retry.Retry;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeySendQueuesTest {
  private final KeySendQueues queues = new KeySendQueues(2, new KeyOptions(1, false));

  private KeyNumber confirmed(String key) {
    KeySendQueue queue = queues.queue(key);
    KeyNumber number = queue.number();
    assertFalse(queue.confirmed(number));
    return number;
  }

  @Test
  void aKeyKeepsItsQueue() {
    assertSame(queues.queue("a"), queues.queue("a"));
    assertEquals(new KeyNumber(1, 0, true), confirmed("a"));
    assertEquals(new KeyNumber(2, 0, false), confirmed("a"));
    assertEquals(new KeyNumber(1, 0, true), confirmed("b"));
  }

  @Test
  void aForgottenKeyRestartsAboveItsEarlierNumbers() {
    confirmed("a");
    confirmed("a");
    confirmed("a");
    fourOthers();
    assertEquals(new KeyNumber(4, 0, true), confirmed("a"));
    assertEquals(new KeyNumber(5, 0, false), confirmed("a"));
  }

  @Test
  void theKeyThatWasIdleLongestIsForgotten() {
    confirmed("a");
    confirmed("b");
    confirmed("a");
    confirmed("c");
    assertEquals(new KeyNumber(3, 0, false), confirmed("a"));
  }

  @Test
  void forgettingAKeyNeverLowersTheNumbers() {
    for (int i = 0; i < 5; i++) {
      confirmed("a");
    }
    fourOthers();
    assertEquals(new KeyNumber(6, 0, true), confirmed("f"));
    assertEquals(new KeyNumber(6, 0, true), confirmed("g"));
  }

  /** So many that a key is forgotten even though it was used much before. */
  private void fourOthers() {
    confirmed("b");
    confirmed("c");
    confirmed("d");
    confirmed("e");
  }

  @Test
  void aBusyKeyIsNotForgotten() {
    KeySendQueue busy = queues.queue("a");
    assertTrue(
        busy.admit(new LaneSend(Message.to("t"), "id", new SendAttempts(Retry.forever(), 0), 0)));
    for (int i = 0; i < 10; i++) {
      confirmed("other-" + i);
    }
    assertSame(busy, queues.queue("a"));
  }

  @Test
  void aBinaryKeyContinuesAboveItsNumbersInWhicheverLaneItGets() {
    KeySendQueue binary = queues.queue("0xff");
    binary.binaryKey = true;
    long last = binary.number().sequence();
    List<KeySendQueues> lanes = List.of(queues, new KeySendQueues(2, new KeyOptions(1, false)));
    KeySendQueues.Moving moving = new KeySendQueues.Moving(lanes.size());
    queues.moveOut(0, moving);
    for (int lane = 0; lane < lanes.size(); lane++) {
      lanes.get(lane).moveIn(lane, moving, 2);
      assertEquals(last + 1, lanes.get(lane).queue("0xff").number().sequence());
    }
  }
}
