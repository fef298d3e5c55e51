// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.retry.Retry;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

class KeySendQueueTest {
  private final KeySendQueue queue = new KeySendQueue(0, new KeySendSettings(1, false));
  private boolean inFlight;
  private final KeySendQueue pipelined =
      new KeySendQueue(0, new KeySendSettings(Integer.MAX_VALUE, false));

  private KeyNumber confirmed() {
    KeyNumber number = queue.nextNumber();
    assertFalse(queue.recordConfirm(number));
    return number;
  }

  private LaneSend send(KeySendQueue queue) {
    LaneSend send =
        new LaneSend(Message.to("t").key("k"), "id", new SendAttemptTracker(Retry.forever(), 0), 0);
    inFlight = queue.startOrEnqueue(send);
    return send;
  }

  /** As many messages in flight as asked for, numbered, behind a first one that was confirmed. */
  private List<LaneSend> inFlight(int count) {
    send(pipelined);
    assertTrue(inFlight);
    pipelined.recordConfirm(pipelined.nextNumber());
    pipelined.decrementInFlight();
    List<LaneSend> sends = IntStream.range(0, count).mapToObj(_ -> send(pipelined)).toList();
    assertNull(pipelined.takeNext());
    for (LaneSend send : sends) {
      send.keyNumber = pipelined.nextNumber();
      send.keySequence = send.keyNumber.sequence();
    }
    return sends;
  }

  @Nested
  class Numbers {
    @Test
    void numbersFollowOneAnotherAndTheFirstIsMarked() {
      assertEquals(new KeyNumber(1, 0, true), confirmed());
      assertEquals(new KeyNumber(2, 0, false), confirmed());
      assertEquals(new KeyNumber(3, 0, false), confirmed());
    }

    @Test
    void aNumberTakenBackIsUsedAgain() {
      confirmed();
      assertEquals(2, queue.nextNumber().sequence());
      queue.takeBackNumber(2);
      assertEquals(new KeyNumber(2, 0, false), confirmed());
    }

    @Test
    void givenUpNumbersAreVoidedByTheNextOneThatArrives() {
      confirmed();
      assertEquals(2, queue.nextNumber().sequence());
      queue.voidNumber(2);
      assertEquals(new KeyNumber(3, 1, false), queue.nextNumber());
      queue.voidNumber(3);
      assertEquals(new KeyNumber(4, 2, false), queue.nextNumber());
      queue.takeBackNumber(4);
      assertEquals(new KeyNumber(4, 2, false), confirmed());
      assertEquals(new KeyNumber(5, 0, false), confirmed());
    }

    @Test
    void theFirstStaysMarkedUntilOneIsConfirmed() {
      assertEquals(1, queue.nextNumber().sequence());
      queue.takeBackNumber(1);
      assertEquals(new KeyNumber(1, 0, true), queue.nextNumber());
      queue.voidNumber(1);
      assertEquals(new KeyNumber(2, 1, true), confirmed());
      assertEquals(new KeyNumber(3, 0, false), confirmed());
    }

    @Test
    void aNumberInTheMidstIsVoidedNotTakenBack() {
      List<LaneSend> three = inFlight(3);
      pipelined.takeBackNumber(three.get(1).keySequence);
      assertEquals(new KeyNumber(5, 1, 3, false), pipelined.nextNumber());
    }

    @Test
    void rangesApartAreReportedOneByOneAndEachUntilItArrived() {
      inFlight(7);
      pipelined.voidNumber(3);
      pipelined.voidNumber(5);
      pipelined.voidNumber(6);
      KeyNumber ninth = pipelined.nextNumber();
      KeyNumber tenth = pipelined.nextNumber();
      assertEquals(new KeyNumber(9, 1, 3, false), ninth);
      assertEquals(new KeyNumber(10, 1, 3, false), tenth);
      pipelined.recordConfirm(ninth);
      assertEquals(new KeyNumber(11, 2, 6, false), pipelined.nextNumber());
      pipelined.recordConfirm(tenth);
      assertEquals(new KeyNumber(12, 2, 6, false), pipelined.nextNumber(), "reported by none yet");
    }

    @Test
    void aRangeThatGrewSinceItWasReportedLeavesTheRest() {
      inFlight(5);
      pipelined.voidNumber(3);
      KeyNumber seventh = pipelined.nextNumber();
      pipelined.voidNumber(4);
      pipelined.recordConfirm(seventh);
      assertEquals(new KeyNumber(8, 1, 4, false), pipelined.nextNumber());
    }

    @Test
    void rangesAreBounded() {
      inFlight(3 * KeySendQueue.MAX_VOIDED_RANGES);
      for (int i = 0; i <= KeySendQueue.MAX_VOIDED_RANGES; i++) {
        pipelined.voidNumber(2 + 2L * i);
      }
      assertEquals(4, pipelined.nextNumber().firstVoided(), "the oldest is forgotten");
    }
  }

  @Nested
  class Ways {
    @Test
    void strictlyOneGoesAtATime() {
      send(queue);
      assertTrue(inFlight);
      LaneSend second = send(queue);
      assertFalse(inFlight);
      assertNull(queue.takeNext());
      assertFalse(queue.hasNothingWaiting());
      queue.decrementInFlight();
      assertSame(second, queue.takeNext());
      assertTrue(queue.hasNothingWaiting());
      queue.decrementInFlight();
      assertTrue(queue.isIdle());
    }

    @Test
    void pipelinedTheFirstGoesAloneAndThenAllGo() {
      send(pipelined);
      LaneSend second = send(pipelined);
      assertFalse(inFlight);
      LaneSend third = send(pipelined);
      assertNull(pipelined.takeNext());
      pipelined.recordConfirm(pipelined.nextNumber());
      assertSame(second, pipelined.takeNext());
      send(pipelined);
      assertFalse(inFlight, "one waits before it");
      assertSame(third, pipelined.takeNext());
      assertNotNull(pipelined.takeNext());
      send(pipelined);
      assertTrue(inFlight);
    }

    @Test
    void afterAFailureNothingNewGoesAndTheFailedGoAgainInOrderOnceAllAreAnswered() {
      List<LaneSend> three = inFlight(3);
      pipelined.decrementInFlight();
      pipelined.addFailed(three.get(1), 7);
      LaneSend waiting = send(pipelined);
      assertFalse(inFlight);
      assertNull(pipelined.takeNext());
      assertEquals(-1, pipelined.planResendAndGetDelayNanos(), "two are in flight");
      pipelined.decrementInFlight();
      pipelined.addFailed(three.get(0), 5);
      assertEquals(-1, pipelined.planResendAndGetDelayNanos(), "one is in flight");
      pipelined.decrementInFlight();
      assertFalse(pipelined.recordConfirm(new KeyNumber(4, 0, false)));
      assertEquals(7, pipelined.planResendAndGetDelayNanos(), "the longest back-off");
      assertEquals(-1, pipelined.planResendAndGetDelayNanos(), "planned already");
      assertNull(pipelined.takeNext());
      pipelined.endBackOff();
      assertSame(three.get(0), pipelined.takeNext());
      assertSame(three.get(1), pipelined.takeNext());
      assertSame(waiting, pipelined.takeNext());
    }

    @Test
    void nothingNewGoesFromTheMomentAFailureIsReportedUntilItIsHandled() {
      inFlight(1);
      pipelined.stopForFailure();
      LaneSend next = send(pipelined);
      assertFalse(inFlight);
      assertNull(pipelined.takeNext());
      assertFalse(pipelined.hasNothingWaiting());
      pipelined.resumeAfterFailure();
      assertSame(next, pipelined.takeNext());
    }

    @Test
    void aSendConfirmedBehindALaterOneBreaksTheOrder() {
      List<LaneSend> two = inFlight(2);
      assertFalse(pipelined.recordConfirm(requireNonNull(two.get(1).keyNumber)));
      assertTrue(pipelined.recordConfirm(requireNonNull(two.get(0).keyNumber)));
    }

    @Test
    void aFailedOneThatWasStoredAfterAllIsNotSentAgain() {
      LaneSend only = inFlight(1).getFirst();
      pipelined.decrementInFlight();
      pipelined.addFailed(only, 7);
      assertEquals(7, pipelined.planResendAndGetDelayNanos());
      pipelined.removeFailed(only);
      send(pipelined);
      assertTrue(inFlight);
      pipelined.endBackOff();
      assertNull(pipelined.takeNext());
      assertEquals(-1, pipelined.planResendAndGetDelayNanos(), "nothing failed");
    }
  }

  @Nested
  class NumbersThatWereSentBefore {
    private final KeySendQueue drawn = new KeySendQueue(0, new KeySendSettings(1, true));

    private LaneSend numbered(long number, boolean again) {
      LaneSend send =
          new LaneSend(
              Message.to("t").key("k"), "id", new SendAttemptTracker(Retry.forever(), 0), 0);
      send.keySequence = number;
      send.isResend = again;
      return send;
    }

    private KeyNumber sent(LaneSend send) {
      assertFalse(drawn.isNumberTooLow(send));
      assertTrue(drawn.startOrEnqueue(send));
      drawn.assignNumber(send);
      drawn.decrementInFlight();
      drawn.recordConfirm(requireNonNull(send.keyNumber));
      return send.keyNumber;
    }

    @Test
    void areTakenAndChangeNothingForTheNextOnes() {
      assertEquals(new KeyNumber(7, 0, true), sent(numbered(7, false)));
      assertTrue(drawn.isNumberTooLow(numbered(3, false)));
      assertEquals(new KeyNumber(3, 0, true), sent(numbered(3, true)));
      assertTrue(drawn.isNumberTooLow(numbered(7, false)));
      assertEquals(new KeyNumber(8, 0, true), sent(numbered(8, false)));
      assertEquals(new KeyNumber(9, 0, false), sent(numbered(9, false)));
    }

    @Test
    void areNotVoidedIfTheyAreGivenUp() {
      sent(numbered(7, false));
      LaneSend lower = numbered(3, true);
      assertTrue(drawn.startOrEnqueue(lower));
      drawn.assignNumber(lower);
      drawn.decrementInFlight();
      drawn.releaseNumber(lower, Outcome.REJECTED);
      LaneSend never = numbered(4, true);
      assertTrue(drawn.startOrEnqueue(never));
      drawn.discardUnsent(never);
      assertEquals(0, sent(numbered(8, false)).voided());
    }
  }
}
