// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.retry.Retry;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeySendQueueCacheTest {
  /** For two keys of one letter. */
  private long limit = 400;

  private final KeyStateMemoryLimiter memory = new KeyStateMemoryLimiter(() -> limit);
  private final KeySendQueueCache queues = lane();

  private KeySendQueueCache lane() {
    KeySendQueueCache lane = new KeySendQueueCache(memory, new KeySendSettings(1, false));
    memory.registerLaneEvictor(lane::evictSomeIdleKeys);
    return lane;
  }

  private KeyNumber confirmed(String key) {
    KeySendQueue queue = queues.getOrCreate(key);
    KeyNumber number = queue.nextNumber();
    assertFalse(queue.recordConfirm(number));
    return number;
  }

  @Test
  void aKeyKeepsItsQueue() {
    assertSame(queues.getOrCreate("a"), queues.getOrCreate("a"));
    assertEquals(new KeyNumber(1, 0, true), confirmed("a"));
    assertEquals(new KeyNumber(2, 0, false), confirmed("a"));
    assertEquals(new KeyNumber(1, 0, true), confirmed("b"));
  }

  @Test
  void aForgottenKeyRestartsAboveItsEarlierNumbers() {
    confirmed("a");
    confirmed("a");
    confirmed("a");
    forgetTheOnlyKey();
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
    forgetTheOnlyKey();
    assertEquals(new KeyNumber(6, 0, true), confirmed("f"));
    assertEquals(new KeyNumber(6, 0, true), confirmed("g"));
  }

  /** The first check gives a key that was used a second chance. */
  private void forgetTheOnlyKey() {
    queues.evictSomeIdleKeys();
    queues.evictSomeIdleKeys();
  }

  @Test
  void topicsThatAreFilledInTurnStayWithinOneLimitAndKeepAKeyInUse() {
    limit = 100_000;
    KeySendQueue inUse = queues.getOrCreate("in use");
    for (int topic = 0; topic < 10; topic++) {
      KeySendQueueCache lane = lane();
      for (int i = 0; i < 5_000; i++) {
        lane.getOrCreate("order-" + i);
        assertSame(inUse, queues.getOrCreate("in use"));
        assertTrue(memory.bytes() <= limit + 200, () -> memory.bytes() + " bytes");
      }
    }
    assertTrue(memory.bytes() > limit / 2, () -> memory.bytes() + " bytes");
  }

  @Test
  void aBusyKeyIsNotForgotten() {
    KeySendQueue busy = queues.getOrCreate("a");
    assertTrue(
        busy.startOrEnqueue(
            new LaneSend(Message.to("t"), "id", new SendAttemptTracker(Retry.forever(), 0), 0)));
    for (int i = 0; i < 10; i++) {
      confirmed("other-" + i);
    }
    assertSame(busy, queues.getOrCreate("a"));
  }

  @Test
  void aBinaryKeyContinuesAboveItsNumbersInWhicheverLaneItGets() {
    KeySendQueue binary = queues.getOrCreate("0xff");
    binary.hasBinaryKey = true;
    long last = binary.nextNumber().sequence();
    List<KeySendQueueCache> lanes = List.of(queues, lane());
    KeySendQueueCache.KeyRedistribution moving =
        new KeySendQueueCache.KeyRedistribution(lanes.size());
    queues.moveOutKeysOfOtherLanes(0, moving);
    for (int lane = 0; lane < lanes.size(); lane++) {
      lanes.get(lane).moveInOwnKeys(lane, moving);
      assertEquals(last + 1, lanes.get(lane).getOrCreate("0xff").nextNumber().sequence());
    }
  }

  @Test
  void eachKeyContinuesItsNumbersAfterItsTopicHasGrown() {
    limit = 10_000;
    List<KeySendQueueCache> lanes = List.of(lane(), lane());
    List<String> keys = List.of("a", "b", "c", "d", "e", "f");
    keys.forEach(key -> lanes.get(0).getOrCreate(key).nextNumber());

    long before = memory.bytes();
    KeySendQueueCache.KeyRedistribution moving =
        new KeySendQueueCache.KeyRedistribution(lanes.size());
    lanes.get(0).moveOutKeysOfOtherLanes(0, moving);
    lanes.get(0).moveInOwnKeys(0, moving);
    lanes.get(1).moveInOwnKeys(1, moving);

    assertEquals(before, memory.bytes());
    assertEquals(2, keys.stream().map(key -> Lanes.of(key, 2)).distinct().count());
    for (String key : keys) {
      assertEquals(2, lanes.get(Lanes.of(key, 2)).getOrCreate(key).nextNumber().sequence(), key);
    }
  }

  /** A send to another topic makes every lane forget keys, also between the steps of a move. */
  @Test
  void aKeyThatIsForgottenWhileItsTopicGrowsContinuesAboveItsNumbers() {
    confirmed("a");
    confirmed("a");
    int lane = Lanes.of("a", 2);
    KeySendQueueCache.KeyRedistribution moving = new KeySendQueueCache.KeyRedistribution(2);
    queues.moveOutKeysOfOtherLanes(lane, moving);
    forgetTheOnlyKey();
    queues.moveInOwnKeys(lane, moving);
    assertEquals(new KeyNumber(3, 0, true), confirmed("a"));
  }

  @Test
  void ofTwoQueuesOfAKeyTheOneWithHigherNumbersStays() {
    limit = 10_000;
    KeySendQueueCache removed = lane();
    confirmed("a");
    confirmed("a");
    removed.getOrCreate("a").nextNumber();
    confirmed("b");
    removed.getOrCreate("b").nextNumber();
    removed.getOrCreate("b").nextNumber();

    KeySendQueueCache.KeyRedistribution moving = new KeySendQueueCache.KeyRedistribution(1);
    removed.moveOutKeysOfOtherLanes(1, moving);
    queues.moveInOwnKeys(0, moving);

    assertEquals(3, queues.getOrCreate("a").nextNumber().sequence());
    assertEquals(3, queues.getOrCreate("b").nextNumber().sequence());
  }
}
