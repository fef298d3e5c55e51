// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.engine.send.PendingConfirms.MessageDestination;
import io.bowline.rabbitmq.engine.send.RabbitSend.ReturnReason;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PendingConfirmsTest {
  private static final ReturnReason NO_ROUTE = new ReturnReason(312, "NO_ROUTE");

  private final PendingConfirms pending = new PendingConfirms(200);

  @Test
  void aSingleConfirmEndsOneSend() {
    addUpTo(3);
    assertEquals(List.of("m2"), ids(pending.removeAnswered(2, false)));
    assertEquals(List.of(), ids(pending.removeAnswered(2, false)));
    assertEquals(List.of("m1", "m3"), ids(pending.removeAll()));
  }

  @Test
  void aMultipleConfirmEndsAllSendsUpToIt() {
    addUpTo(5);
    assertEquals(List.of("m2"), ids(pending.removeAnswered(2, false)));
    assertEquals(List.of("m1", "m3", "m4"), ids(pending.removeAnswered(4, true)));
    assertEquals(List.of("m5"), ids(pending.removeAll()));
  }

  @Test
  void aConfirmOfAnUnknownNumberEndsNoSend() {
    addUpTo(1);
    assertEquals(List.of(), ids(pending.removeAnswered(9, false)));
    assertEquals(List.of(), ids(pending.removeAnswered(0, false)));
    assertEquals(List.of("m1"), ids(pending.removeAnswered(9, true)));
    assertEquals(List.of(), ids(pending.removeAnswered(1, false)));
  }

  @Test
  void theWindowIsRenewedOnlyWhenFewAreUnanswered() {
    assertEquals(200, addAll(false));
    assertEquals(168, pending.removeAnswered(168, true).size());
    assertTrue(pending.isFull());
    assertEquals(0, addAll(false));
    assertEquals(1, pending.removeAnswered(169, false).size());
    assertFalse(pending.isFull());
    assertEquals(0, addAll(true), "another lane waits for the channel");
    assertEquals(169, addAll(false));
  }

  @Test
  void aTimedOutSendFillsTheWindowUntilItsLateAnswer() {
    addAll(false);
    assertEquals(200, pending.removeOverdue(_ -> true).size());
    assertNull(pending.oldestAwaited());
    assertEquals(0, addAll(false));
    assertEquals(200, pending.removeAnswered(200, true).size());
    assertEquals(200, addAll(false));
  }

  @Test
  void theReturnOfATimedOutSendDoesNotMarkItsNextAttempt() {
    assertTrue(add(Messages.publication("same", 0)));
    pending.removeOverdue(_ -> true);
    assertTrue(add(Messages.publication("same", 0)));
    pending.markReturned(address("same"), NO_ROUTE);
    assertNull(pending.removeAnswered(2, false).getFirst().returnReason());
  }

  @Test
  void aReturnMarksItsMessageBeforeTheAnswerComes() {
    addUpTo(3);
    pending.markReturned(address("m2"), NO_ROUTE);
    List<RabbitSend> answered = pending.removeAnswered(3, true);
    assertNull(answered.get(0).returnReason());
    assertEquals(NO_ROUTE, answered.get(1).returnReason());
    assertNull(answered.get(2).returnReason());
  }

  @Test
  void returnsOfOneIdSentTwiceMarkBoth() {
    assertTrue(add(Messages.publication("same", 0)));
    assertTrue(add(Messages.publication("same", 0)));
    pending.markReturned(address("same"), NO_ROUTE);
    assertEquals(NO_ROUTE, pending.removeAnswered(1, false).getFirst().returnReason());
    pending.markReturned(address("same"), NO_ROUTE);
    assertEquals(NO_ROUTE, pending.removeAnswered(2, false).getFirst().returnReason());
  }

  @Test
  void aReturnOfTheSameIdToAnotherPlaceMarksNothing() {
    assertTrue(add(Messages.publication("same", 0)));
    pending.markReturned(new MessageDestination("orders", "4", "same"), NO_ROUTE);
    pending.markReturned(new MessageDestination("others", "3", "same"), NO_ROUTE);
    assertNull(pending.removeAnswered(1, false).getFirst().returnReason());
  }

  @Test
  void theNumberOfAnUnpublishedMessageIsReused() {
    addUpTo(1);
    RabbitSend unpublished = Messages.publication("m2", 0);
    assertTrue(add(unpublished));
    assertTrue(pending.withdrawLast());
    assertTrue(add(Messages.publication("m3", 0)));
    assertEquals(List.of("m3"), ids(pending.removeAnswered(2, false)));
    assertEquals(List.of("m1"), ids(pending.removeAll()));
  }

  @Test
  void onlyTheLateOnesAreTakenOut() {
    assertTrue(add(Messages.publication("m1", 10)));
    assertTrue(add(Messages.publication("m2", 20)));
    assertTrue(add(Messages.publication("m3", 30)));
    assertEquals(
        List.of("m1", "m2"), ids(pending.removeOverdue(each -> each.acceptedAtNanos() <= 20)));
    assertEquals(List.of("m3"), ids(pending.removeAll()));
  }

  private boolean add(RabbitSend publication) {
    return pending.tryAdd(publication, 0, false);
  }

  private int addAll(boolean draining) {
    int added = 0;
    while (pending.tryAdd(Messages.publication("m", 0), 0, draining)) {
      added++;
    }
    return added;
  }

  private void addUpTo(int count) {
    for (int i = 1; i <= count; i++) {
      assertTrue(add(Messages.publication("m" + i, 0)));
    }
  }

  private static MessageDestination address(String id) {
    return new MessageDestination("orders", "3", id);
  }

  private static List<String> ids(List<RabbitSend> publications) {
    return publications.stream().map(each -> each.message().messageId()).toList();
  }
}
