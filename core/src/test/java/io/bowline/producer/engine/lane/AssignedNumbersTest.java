// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.send.RunPlace;
import io.bowline.producer.engine.send.SendAttempts;
import io.bowline.retry.Retry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The queue of a key whose numbers a store hands out. */
class AssignedNumbersTest {
  private final KeyOptions rules = new KeyOptions(1, true);
  private final KeySendQueue stored = new KeySendQueue(0, rules);
  private boolean inFlight;

  private KeyNumber confirmed(long drawn) {
    KeyNumber number = stored.number(drawn);
    assertFalse(stored.confirmed(number));
    return number;
  }

  private LaneSend admitted(long drawn) {
    LaneSend send = numbered(drawn);
    inFlight = stored.admit(send);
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
    KeyNumber behind = stored.number(4);
    assertEquals(new KeyNumber(4, 0, true), behind);
    assertEquals(new KeyNumber(5, 0, true), stored.number(5));
    assertFalse(stored.confirmed(behind));
    assertEquals(new KeyNumber(6, 0, false), stored.number(6));
  }

  @Test
  void aLateConfirmOfAnEarlierNumberKeepsTheFirstMark() {
    assertEquals(new KeyNumber(1, 0, true), confirmed(1));
    KeyNumber second = stored.number(2);
    assertEquals(new KeyNumber(9, 0, true), stored.number(9));
    assertFalse(stored.confirmed(second));
    assertEquals(new KeyNumber(10, 0, true), stored.number(10));
  }

  @Test
  void aRefusedNumberIsVoidedEvenIfItIsTheLast() {
    assertEquals(new KeyNumber(1, 0, true), confirmed(1));
    LaneSend refused = admitted(2);
    stored.begins(refused);
    stored.givenUp(refused, Outcome.REJECTED);
    assertEquals(new KeyNumber(3, 1, false), confirmed(3));
    assertEquals(new KeyNumber(4, 0, false), confirmed(4));
  }

  @Test
  void theNumberOfAnUnsentMessageIsVoided() {
    assertEquals(new KeyNumber(1, 0, true), confirmed(1));
    stored.neverBegins(admitted(2));
    assertTrue(stored.idle());
    assertEquals(new KeyNumber(3, 1, false), stored.number(3));
    stored.neverBegins(admitted(7));
    assertEquals(new KeyNumber(8, 1, true), stored.number(8), "nobody asks for 2 any more");
  }

  @Test
  void aNumberThatIsNotAboveAllBeforeIsTooLow() {
    LaneSend first = admitted(3);
    stored.begins(first);
    LaneSend second = admitted(5);
    assertFalse(inFlight);
    for (long number = 1; number <= 5; number++) {
      assertTrue(stored.tooLow(numbered(number)), "" + number);
    }
    assertFalse(stored.tooLow(numbered(6)));
    stored.answered();
    assertSame(second, stored.next());
  }

  private LaneSend numbered(long drawn) {
    LaneSend send =
        new LaneSend(Message.to("t").key("k"), "id", new SendAttempts(Retry.forever(), 0), 0);
    send.number = drawn;
    return send;
  }

  @Test
  void aKeyThatWasForgottenGoesOnExactly() {
    KeySendQueues queues = new KeySendQueues(new KeyMemory(() -> 1), rules);
    KeyNumber first = queues.queue("a").number(70);
    assertFalse(queues.queue("a").confirmed(first));
    for (String other : List.of("b", "c", "d")) {
      assertFalse(queues.queue(other).tooLow(numbered(1)), other);
    }
    for (int i = 0; i < 5; i++) {
      queues.forgetSome();
    }
    assertEquals(new KeyNumber(71, 0, true), queues.queue("a").number(71));
  }

  @Test
  void theNumberOfAFailedRowOfARunComesAgainAndNoEarlierOne() {
    confirmed(1);
    LaneSend failed = admitted(2);
    failed.place = RunPlace.ofRun(2).get(0);
    stored.begins(failed);
    stored.answered();
    stored.givenUp(failed, Outcome.REJECTED);

    assertTrue(stored.tooLow(numbered(1)));
    assertFalse(stored.tooLow(numbered(2)));
    assertEquals(new KeyNumber(2, 0, false), confirmed(2));
  }
}
