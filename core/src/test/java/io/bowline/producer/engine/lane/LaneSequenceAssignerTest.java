// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.retry.Retry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LaneSequenceAssignerTest {
  private final LaneSequenceAssigner chain = new LaneSequenceAssigner(3, LaneNumber.NOT_KNOWN);

  private static LaneNumber number(LaneSend send) {
    LaneNumber number = send.stampedLaneNumber;
    if (number == null) {
      throw new AssertionError("not numbered");
    }
    return number;
  }

  private LaneSend begun() {
    LaneSend send =
        new LaneSend(Message.to("t").key("k"), "id", new SendAttemptTracker(Retry.forever(), 0), 0);
    send.stampedLaneNumber = chain.assignNumber(send);
    return send;
  }

  private List<LaneSend> begun(int count) {
    List<LaneSend> sends = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      sends.add(begun());
    }
    return sends;
  }

  private void confirmOne() {
    chain.recordConfirm(begun());
  }

  private static LaneNumber reported(long sequence, long open, long opens, Range... voided) {
    return new LaneNumber(3, sequence, open, List.of(voided), opens, -1);
  }

  @Test
  void numbersFollowOneAnotherAndOpenTheChainUntilOneIsConfirmed() {
    assertEquals(reported(1, 0, 1), number(begun()));
    LaneSend second = begun();
    assertEquals(reported(2, 1, 1), number(second));
    chain.recordConfirm(second);
    assertEquals(reported(3, 2, 0), number(begun()));
  }

  @Test
  void aNumberWithoutOutcomeIsNotPromised() {
    confirmOne();
    List<LaneSend> three = begun(3); // 2, 3, 4
    chain.recordConfirm(three.get(2));
    chain.recordConfirm(three.get(1));
    assertEquals(reported(5, 3, 0), number(begun()));
    chain.recordConfirm(three.get(0));
    assertEquals(reported(6, 1, 0), number(begun()));
  }

  @Test
  void aWatermarkSaysWhatTheNextMessageWouldAndTakesNoNumber() {
    assertNull(chain.numberForWatermark(), "nothing was sent");
    List<LaneSend> three = begun(3);
    assertEquals(reported(4, 3, 1), chain.numberForWatermark());
    chain.recordConfirm(three.get(0));
    chain.recordConfirm(three.get(2));
    assertEquals(reported(4, 2, 0), chain.numberForWatermark());
    chain.recordConfirm(three.get(1));
    assertEquals(reported(4, 0, 0), chain.numberForWatermark());
    assertEquals(reported(4, 0, 0), number(begun()));
  }

  @Test
  void voidedNumbersOfAConfirmedWatermarkAreNotRepeated() {
    confirmOne();
    List<LaneSend> four = begun(4); // 2, 3, 4, 5
    chain.releaseNumber(four.getFirst(), Outcome.UNKNOWN);
    chain.releaseNumber(four.get(2), Outcome.UNKNOWN);
    LaneNumber both = reported(6, 3, 0, new Range(2, 2), new Range(4, 4));
    assertEquals(both, chain.numberForWatermark());
    chain.clearAnnouncedVoidsAndStart(both);
    assertEquals(reported(6, 3, 0), chain.numberForWatermark());
    assertEquals(reported(6, 3, 0), number(begun()));
  }

  @Test
  void aPreviousEpochIsReportedAsLongAsTheChainOpens() {
    LaneSequenceAssigner next = new LaneSequenceAssigner(0, 77);
    LaneSend send = begun();
    send.stampedLaneNumber = next.assignNumber(send);
    assertEquals(77, number(send).previousEpoch());
    next.recordConfirm(send);
    assertEquals(LaneNumber.NOT_KNOWN, next.assignNumber(begun()).previousEpoch());
  }

  @Test
  void aRejectedLastNumberIsGivenOutAgain() {
    confirmOne();
    chain.releaseNumber(begun(), Outcome.REJECTED);
    assertEquals(reported(2, 0, 0), number(begun()));
  }

  @Test
  void anUnknownNumberIsNeverGivenOutAgain() {
    confirmOne();
    chain.releaseNumber(begun(), Outcome.UNKNOWN);
    assertEquals(reported(3, 0, 0, new Range(2, 2)), number(begun()));
  }

  @Test
  void voidedNumbersAreRepeatedUntilAMessageWithThemIsConfirmed() {
    confirmOne();
    List<LaneSend> sends = begun(3); // 2, 3, 4
    chain.recordConfirm(sends.get(2));
    chain.releaseNumber(sends.get(0), Outcome.REJECTED);
    LaneSend fifth = begun();
    assertEquals(reported(5, 2, 0, new Range(2, 2)), number(fifth));
    chain.releaseNumber(sends.get(1), Outcome.UNKNOWN);
    LaneSend sixth = begun();
    assertEquals(reported(6, 1, 0, new Range(2, 3)), number(sixth));
    chain.recordConfirm(fifth);
    assertEquals(reported(7, 1, 0, new Range(3, 3)), number(begun()));
    chain.recordConfirm(sixth);
    assertEquals(reported(8, 1, 0), number(begun()));
  }

  @Test
  void unreportedVoidedNumbersAreNotPromised() {
    confirmOne();
    List<LaneSend> sends = begun(12); // 2 to 13
    for (int i = 0; i < 12; i++) {
      if (i % 2 == 0) {
        chain.releaseNumber(sends.get(i), Outcome.UNKNOWN);
      } else {
        chain.recordConfirm(sends.get(i));
      }
    }
    LaneNumber next = number(begun());
    assertEquals(LaneNumber.MAX_VOIDED, next.voided().size());
    assertEquals(9, next.promised(), "10 is voided, and this one does not say so");
  }

  @Test
  void aLateConfirmOfWhatWasGivenUpChangesNothing() {
    confirmOne();
    LaneSend second = begun();
    chain.releaseNumber(second, Outcome.UNKNOWN);
    chain.recordConfirm(second);
    chain.releaseNumber(second, Outcome.UNKNOWN);
    assertEquals(reported(3, 0, 0, new Range(2, 2)), number(begun()));
  }

  @Test
  void withMoreVoidsThanAreRememberedTheChainBeginsAnew() {
    confirmOne();
    List<LaneSend> sends = begun(2 * LaneSequenceAssigner.MAX_VOIDED_RANGES + 2);
    for (int i = 0; i < sends.size(); i += 2) {
      chain.releaseNumber(sends.get(i), Outcome.UNKNOWN);
    }
    long next = sends.size() + 2L;
    LaneNumber anew = number(begun());
    assertEquals(next, anew.sequence());
    assertEquals(next, anew.opens());
    assertEquals(List.of(), anew.voided());
  }

  /** Against a model that remembers all: a promise is never broken, and none is held back. */
  @RepeatedTest(50)
  @Tag("full")
  void promisedNumbersAreConfirmedOrReportedAsVoided(RepetitionInfo repetition) {
    new Model(new Random(20_261_121L * repetition.getCurrentRepetition())).play();
  }

  /** As who has the lane's lock does it. */
  private void settle() {
    chain.applyConfirms(
        new UnconfirmedSequenceTracker.ConfirmApplier() {
          @Override
          public void applyConfirmToKeyQueue(KeySendQueue queue, long keyNumber) {
            throw new AssertionError("no queue was given");
          }

          @Override
          public void applyConfirmToSend(LaneSend send) {
            chain.clearAnnouncedVoidsAndStart(send);
          }
        });
  }

  @Test
  void onlyTheFirstWithoutOutcomeIsConfirmedInOrder() {
    List<LaneSend> three = begun(3);
    assertFalse(chain.tryConfirmInOrder(three.get(1)));
    assertTrue(chain.tryConfirmInOrder(three.get(0)));
    assertTrue(chain.hasUnappliedConfirms());
    settle();
    assertFalse(chain.hasUnappliedConfirms());
    assertEquals(reported(4, 2, 0), number(begun()));
    assertFalse(chain.tryConfirmInOrder(three.get(0)), "once");
    assertTrue(chain.tryConfirmInOrder(three.get(1)));
  }

  @Test
  void aMessageThatWasConfirmedInOrderCanNoLongerBeGivenUp() {
    LaneSend confirmed = begun();
    assertTrue(chain.tryConfirmInOrder(confirmed));
    chain.releaseNumber(confirmed, Outcome.UNKNOWN);
    settle();
    assertEquals(reported(2, 0, 0), number(begun()));
  }

  @Test
  void aMessageIsOverOnceItsConfirmInOrderIsApplied() {
    confirmOne();
    LaneSend confirmed = begun();
    assertTrue(chain.tryConfirmInOrder(confirmed));
    assertFalse(chain.isConfirmApplied(confirmed));
    settle();
    assertTrue(chain.isConfirmApplied(confirmed));
  }

  private final class Model {
    final Random random;
    final List<LaneSend> open = new ArrayList<>();
    final TreeSet<Long> unresolved = new TreeSet<>();
    final TreeSet<Long> given = new TreeSet<>();
    final TreeSet<Long> reported = new TreeSet<>();
    long last;

    Model(Random random) {
      this.random = random;
    }

    void play() {
      for (int step = 0; step < 2_000; step++) {
        if (open.isEmpty() || random.nextInt(5) < 2) {
          begin();
        } else {
          end(open.remove(random.nextInt(Math.min(8, open.size()))));
        }
      }
    }

    void begin() {
      settle();
      LaneSend send = begun();
      LaneNumber number = number(send);
      assertEquals(++last, number.sequence());
      TreeSet<Long> known = new TreeSet<>(reported);
      number.voided().forEach(range -> addAll(range, known));
      TreeSet<Long> unknown = new TreeSet<>(given);
      unknown.removeAll(known);
      unknown.addAll(unresolved);
      unknown.add(last);
      assertEquals(unknown.first() - 1, number.promised());
      unresolved.add(last);
      open.add(send);
    }

    void end(LaneSend send) {
      LaneNumber number = number(send);
      unresolved.remove(number.sequence());
      int fate = random.nextInt(10);
      if (fate < 7) {
        if (random.nextBoolean() || !chain.tryConfirmInOrder(send)) {
          chain.recordConfirm(send);
        }
        number.voided().forEach(range -> addAll(range, reported));
        return;
      }
      chain.releaseNumber(send, fate == 7 ? Outcome.REJECTED : Outcome.UNKNOWN);
      if (fate == 7 && number.sequence() == last) {
        last--;
      } else {
        given.add(number.sequence());
      }
    }

    private static void addAll(Range range, Set<Long> to) {
      for (long n = range.from(); n <= range.to(); n++) {
        to.add(n);
      }
    }
  }
}
