// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.retry.Retry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The queue of a key whose numbers a store hands out. */
class AssignedNumbersTest {
  private final KeySendSettings rules = new KeySendSettings(1, true);
  private final KeySendQueue stored = new KeySendQueue(0, rules);
  private boolean inFlight;

  private KeyNumber confirmed(long drawn) {
    KeyNumber number = stored.continueWithStoredNumber(drawn);
    assertFalse(stored.recordConfirm(number));
    return number;
  }

  private LaneSend admitted(long drawn) {
    LaneSend send = numbered(drawn);
    inFlight = stored.startOrEnqueue(send);
    return send;
  }

  @Test
  void numbersAreThoseOfTheStore() {
    assertEquals(new KeyNumber(4, 0, true), confirmed(4));
    assertEquals(new KeyNumber(5, 0, false), confirmed(5));
  }

  @Test
  void behindNumbersOfOthersAConsumerBeginsAnewUntilOneIsConfirmed() {
    assertEquals(new KeyNumber(1, 0, true), confirmed(1));
    KeyNumber behind = stored.continueWithStoredNumber(4);
    assertEquals(new KeyNumber(4, 0, true), behind);
    assertEquals(new KeyNumber(5, 0, true), stored.continueWithStoredNumber(5));
    assertFalse(stored.recordConfirm(behind));
    assertEquals(new KeyNumber(6, 0, false), stored.continueWithStoredNumber(6));
  }

  @Test
  void aLateConfirmOfAnEarlierNumberKeepsTheFirstMark() {
    assertEquals(new KeyNumber(1, 0, true), confirmed(1));
    KeyNumber second = stored.continueWithStoredNumber(2);
    assertEquals(new KeyNumber(9, 0, true), stored.continueWithStoredNumber(9));
    assertFalse(stored.recordConfirm(second));
    assertEquals(new KeyNumber(10, 0, true), stored.continueWithStoredNumber(10));
  }

  @Test
  void aRefusedNumberIsVoidedEvenIfItIsTheLast() {
    assertEquals(new KeyNumber(1, 0, true), confirmed(1));
    LaneSend refused = admitted(2);
    stored.assignNumber(refused);
    stored.releaseNumber(refused, Outcome.REJECTED);
    assertEquals(new KeyNumber(3, 1, false), confirmed(3));
    assertEquals(new KeyNumber(4, 0, false), confirmed(4));
  }

  @Test
  void theNumberOfAnUnsentMessageIsVoided() {
    assertEquals(new KeyNumber(1, 0, true), confirmed(1));
    stored.discardUnsent(admitted(2));
    assertTrue(stored.isIdle());
    assertEquals(new KeyNumber(3, 1, false), stored.continueWithStoredNumber(3));
    stored.discardUnsent(admitted(7));
    assertEquals(
        new KeyNumber(8, 1, true),
        stored.continueWithStoredNumber(8),
        "number 2 is no longer requested");
  }

  @Test
  void aNumberThatIsNotAboveAllBeforeIsTooLow() {
    LaneSend first = admitted(3);
    stored.assignNumber(first);
    LaneSend second = admitted(5);
    assertFalse(inFlight);
    for (long number = 1; number <= 5; number++) {
      assertTrue(stored.isNumberTooLow(numbered(number)), "" + number);
    }
    assertFalse(stored.isNumberTooLow(numbered(6)));
    stored.decrementInFlight();
    assertSame(second, stored.takeNext());
  }

  private LaneSend numbered(long drawn) {
    LaneSend send =
        new LaneSend(Message.to("t").key("k"), "id", new SendAttemptTracker(Retry.forever(), 0), 0);
    send.keySequence = drawn;
    return send;
  }

  @Test
  void aKeyThatWasForgottenGoesOnExactly() {
    KeySendQueueCache queues = new KeySendQueueCache(new KeyStateMemoryLimiter(() -> 1), rules);
    KeyNumber first = queues.getOrCreate("a").continueWithStoredNumber(70);
    assertFalse(queues.getOrCreate("a").recordConfirm(first));
    for (String other : List.of("b", "c", "d")) {
      assertFalse(queues.getOrCreate(other).isNumberTooLow(numbered(1)), other);
    }
    for (int i = 0; i < 5; i++) {
      queues.evictSomeIdleKeys();
    }
    assertEquals(new KeyNumber(71, 0, true), queues.getOrCreate("a").continueWithStoredNumber(71));
  }

  @Test
  void theNumberOfAFailedRowOfARunComesAgainAndNoEarlierOne() {
    confirmed(1);
    LaneSend failed = admitted(2);
    failed.pipelinePosition = KeyPipelinePosition.createPositions(2).getFirst();
    stored.assignNumber(failed);
    stored.decrementInFlight();
    stored.releaseNumber(failed, Outcome.REJECTED);

    assertTrue(stored.isNumberTooLow(numbered(1)));
    assertFalse(stored.isNumberTooLow(numbered(2)));
    assertEquals(new KeyNumber(2, 0, false), confirmed(2));
  }
}
