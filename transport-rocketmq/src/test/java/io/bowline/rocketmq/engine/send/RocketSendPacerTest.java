// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rocketmq.engine.send.RocketSendPacer.SendTicket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RocketSendPacerTest {
  /** Two of these fill the first limit. */
  private static final int BODY =
      RocketSendPacer.MIN_IN_FLIGHT_LIMIT_BYTES / 2 - RocketSendPacer.REQUEST_OVERHEAD_BYTES;

  private final RocketSendPacer<String> pacing = new RocketSendPacer<>(Duration.ofSeconds(30), 0);

  private static long at(int seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }

  private SendTicket<String> add(int lane, int seconds) {
    return pacing.add("send", "topic", lane, BODY, at(seconds));
  }

  private List<SendTicket<String>> ready(int count, int lane, int seconds) {
    List<SendTicket<String>> tickets = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      tickets.add(add(lane, seconds));
      pacing.tryStart(tickets.get(i), at(seconds));
    }
    return tickets;
  }

  @Test
  void noSendIsOverdueWhileEarlierOnesAreAnswered() {
    List<SendTicket<String>> sends = ready(10, 0, 0);
    sends.addAll(ready(1, 1, 0));
    sends.add(2, sends.remove(10)); // it started third
    for (int i = 0; i < sends.size(); i++) {
      long now = at(29 * (i + 1));
      assertEquals(List.of(), pacing.findOverdue(now));
      pacing.endAndStartNext(sends.get(i), true, now);
    }
    assertEquals(List.of(), pacing.unfinishedTickets());
  }

  @Test
  void aLaneThatIsPassedOverIsOverdueWithItsWaitingSendsFirst() {
    List<SendTicket<String>> dead = ready(3, 0, 0);
    SendTicket<String> behindItsKey = add(0, 0);
    SendTicket<String> healthy = add(1, 1);
    assertTrue(pacing.tryStart(healthy, at(1)), "the limit is used up by another lane");
    assertEquals(List.of(), pacing.endAndStartNext(healthy, true, at(20)));
    assertEquals(List.of(), pacing.findOverdue(at(29)));
    assertEquals(
        List.of(dead.get(2), behindItsKey, dead.get(0), dead.get(1)), pacing.findOverdue(at(30)));
  }

  @Test
  void laterStartsInALaneWithoutAnswersDoNotKeepItsOtherSendsWaiting() {
    List<SendTicket<String>> dead = ready(5, 0, 0);
    SendTicket<String> healthy = ready(1, 1, 0).getFirst();
    assertEquals(List.of(dead.get(2)), pacing.endAndStartNext(healthy, true, at(5)));
    assertEquals(
        List.of(dead.get(3), dead.get(4), dead.get(0), dead.get(1)), pacing.findOverdue(at(30)));
  }

  @Test
  void aFailureWithoutAnAnswerIsNoProgress() {
    List<SendTicket<String>> sends = ready(2, 0, 0);
    pacing.endAndStartNext(sends.get(0), false, at(20));
    assertEquals(List.of(sends.get(1)), pacing.findOverdue(at(30)));
  }

  @Test
  void quickAnswersRaiseTheLimitAndSlowOnesLowerIt() {
    List<SendTicket<String>> sends = ready(10, 0, 0);
    assertEquals(sends.subList(2, 4), pacing.endAndStartNext(sends.get(0), true, at(1)));
    assertEquals(sends.subList(4, 5), pacing.endAndStartNext(sends.get(1), true, at(10)));
    assertEquals(sends.subList(5, 6), pacing.endAndStartNext(sends.get(2), true, at(20)));
    assertEquals(List.of(), pacing.endAndStartNext(sends.get(3), true, at(20)));
  }

  @Test
  void theLimitStartsAgainAfterAPause() {
    ready(10, 0, 0).forEach(each -> pacing.endAndStartNext(each, true, at(1)));
    ready(2, 0, 5);
    assertFalse(pacing.tryStart(add(0, 5), at(5)));
  }
}
