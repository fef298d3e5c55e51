// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.MemoryBudget;
import io.bowline.rocketmq.Views;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketDelivery;
import io.bowline.rocketmq.engine.receive.UnsettledMessageTracker.LeasedMessage;
import io.bowline.rocketmq.engine.receive.UnsettledMessageTracker.MessageState;
import io.bowline.rocketmq.engine.receive.UnsettledMessageTracker.ReceiveOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageId;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.junit.jupiter.api.Test;

final class UnsettledMessageTrackerTest {
  private final UnsettledMessageTracker bufferedMessages = new UnsettledMessageTracker();
  private final List<MessageId> ids =
      List.of(Views.newId(), Views.newId(), Views.newId(), Views.newId());

  private ReceiveOutcome arrive(int offset, long popTime) {
    MessageView view = Views.popped(ids.get(offset), offset, popTime);
    return arrive(view);
  }

  private LeasedMessage at(int offset) {
    return Objects.requireNonNull(
        bufferedMessages.findAt(
            new MessagePosition("broker-a/3", offset, ids.get(offset).toString())));
  }

  /** All arrive together and are handed out. */
  private void handOut(int many) {
    for (int i = 0; i < many; i++) {
      assertEquals(ReceiveOutcome.NEW, arrive(i, 1));
    }
    assertEquals(many, bufferedMessages.handOut(many, _ -> 99, 0).size());
  }

  private ReceiveOutcome arrive(MessageView view) {
    return arrive(view, 0);
  }

  private ReceiveOutcome arrive(MessageView view, int lane) {
    MessagePosition.ReceiptHandleInfo popped = MessagePosition.fromReceiptHandle(view);
    RocketDelivery read =
        new RocketDelivery(
            "topic", lane, null, Map.of(), new byte[0], Map.of(), popped.position(), 1, 10, null);
    return bufferedMessages.addReceived(popped, view, read, 0);
  }

  private static List<Long> offsets(List<LeasedMessage> some) {
    List<Long> offsets = new ArrayList<>();
    some.forEach(each -> offsets.add(each.position.offset()));
    return offsets;
  }

  @Test
  void aBatchIsIdleOnlyIfEachMessageIsUndeliveredOrAbandoned() {
    arrive(Views.popped(ids.get(0), 0, 1), 0);
    arrive(Views.popped(ids.get(1), 1, 1), 1);
    List<List<LeasedMessage>> whole = List.of(List.of(at(0), at(1)));
    assertEquals(whole, bufferedMessages.findIdleBatches(Set.of()));
    bufferedMessages.handOut(2, _ -> 99, 0);
    assertEquals(List.of(), bufferedMessages.findIdleBatches(Set.of(0)));
    assertEquals(whole, bufferedMessages.findIdleBatches(Set.of(0, 1)));
  }

  @Test
  void aBatchIsNotIdleUntilItsAcknowledgementsAreAnswered() {
    handOut(2);
    bufferedMessages.accept(at(0));
    assertEquals(List.of(), bufferedMessages.findIdleBatches(Set.of(0)));
    bufferedMessages.remove(at(0));
    assertEquals(List.of(List.of(at(1))), bufferedMessages.findIdleBatches(Set.of(0)));
  }

  @Test
  void theHandleNamesThePosition() {
    MessagePosition.ReceiptHandleInfo popped =
        MessagePosition.fromReceiptHandle(Views.popped(ids.getFirst(), 17, 99));
    assertEquals("broker-a/3", popped.position().queue());
    assertEquals(17, popped.position().offset());
    assertEquals("99", popped.popTime());
    assertTrue(popped.ordered());
  }

  @Test
  void aLaterOneWaitsForTheEarlierOnesOfItsQueue() {
    handOut(3);
    bufferedMessages.accept(at(2));
    assertEquals(List.of(), offsets(bufferedMessages.readyToAcknowledge(at(2))));
    bufferedMessages.accept(at(0));
    assertEquals(List.of(0L), offsets(bufferedMessages.readyToAcknowledge(at(0))));
    bufferedMessages.remove(at(0));
    bufferedMessages.accept(at(1));
    assertEquals(List.of(1L, 2L), offsets(bufferedMessages.readyToAcknowledge(at(1))));
  }

  @Test
  void aHeldMessageContinuesUnderItsNewHandle() {
    handOut(2);
    RocketDelivery first = at(0).delivery;
    assertEquals(ReceiveOutcome.KNOWN, arrive(0, 2));
    assertEquals(ReceiveOutcome.KNOWN, arrive(1, 2));
    assertEquals(List.of(), bufferedMessages.dropSuperseded());
    assertNotNull(bufferedMessages.findHandedOut(first), "the same delivery settles it");
    assertEquals(List.of(), bufferedMessages.handOut(10, _ -> 99, 0), "it is not delivered twice");
    bufferedMessages.accept(at(0));
    assertEquals(List.of(0L), offsets(bufferedMessages.readyToAcknowledge(at(0))));
  }

  @Test
  void aRedeliveryOfAnAcceptedMessageIsSuppressed() {
    handOut(2);
    bufferedMessages.accept(at(1));
    assertEquals(
        List.of(1L),
        offsets(bufferedMessages.onLeaseLost(at(0))),
        "it would keep the queue closed");
    assertEquals(ReceiveOutcome.KNOWN, arrive(0, 2));
    assertEquals(ReceiveOutcome.DONE, arrive(1, 2));
    assertEquals(MessageState.ACCEPTED, at(1).state);
    assertEquals(
        List.of(), offsets(bufferedMessages.readyToAcknowledge(at(1))), "0 is still at work");
    bufferedMessages.accept(at(0));
    assertEquals(List.of(0L, 1L), offsets(bufferedMessages.readyToAcknowledge(at(0))));
  }

  @Test
  void anotherMessageAtTheSameOffsetIsNew() {
    handOut(1);
    bufferedMessages.accept(at(0));
    bufferedMessages.remove(at(0));
    MessageView other = Views.popped(Views.newId(), 0, 2);
    assertEquals(ReceiveOutcome.NEW, arrive(other));
  }

  @Test
  void nothingBehindALostOneIsAcknowledged() {
    handOut(3);
    bufferedMessages.accept(at(0));
    assertEquals(List.of(), offsets(bufferedMessages.onLeaseLost(at(1))), "the core has it still");
    assertEquals(List.of(0L), offsets(bufferedMessages.readyToAcknowledge(at(0))));
    bufferedMessages.accept(at(2));
    assertTrue(bufferedMessages.isAtOrAfterLostLease(at(2)));
    assertFalse(bufferedMessages.isAtOrAfterLostLease(at(0)));
    bufferedMessages.remove(at(1));
    bufferedMessages.remove(at(0));
    assertEquals(
        List.of(), offsets(bufferedMessages.readyToAcknowledge(at(2))), "not even when it is gone");
  }

  @Test
  void aSecondLostLeaseDoesNotFreeTheMessagesBehindTheFirst() {
    handOut(3);
    bufferedMessages.onLeaseLost(at(0));
    bufferedMessages.onLeaseLost(at(2));
    bufferedMessages.remove(at(0));
    bufferedMessages.accept(at(1));
    assertTrue(bufferedMessages.isAtOrAfterLostLease(at(1)));
    assertEquals(List.of(), offsets(bufferedMessages.readyToAcknowledge(at(1))));
  }

  @Test
  void aMessageMissingFromARedeliveryIsLost() {
    handOut(3);
    assertEquals(ReceiveOutcome.KNOWN, arrive(0, 2));
    assertEquals(List.of(), bufferedMessages.dropSuperseded());
    assertEquals(MessageState.DELIVERED, at(0).state);
    assertEquals(MessageState.LEASE_EXPIRED, at(1).state);
    assertEquals(MessageState.LEASE_EXPIRED, at(2).state);
    assertEquals(ReceiveOutcome.KNOWN, arrive(1, 3));
    assertEquals(MessageState.DELIVERED, at(1).state, "it is ours again, and no loss was reported");
  }

  @Test
  void aLostMessageThatWasNeverPolledIsForgotten() {
    assertEquals(ReceiveOutcome.NEW, arrive(0, 1));
    assertEquals(List.of(0L), offsets(bufferedMessages.onLeaseLost(at(0))));
    assertEquals(List.of(), bufferedMessages.handOut(10, _ -> 99, 0));
    assertEquals(ReceiveOutcome.NEW, arrive(0, 2));
    assertEquals(1, bufferedMessages.handOut(10, _ -> 99, 0).size());
  }

  @Test
  void waitingOnesDoNotOvertakeALostOne() {
    for (int i = 0; i < 3; i++) {
      arrive(i, 1);
    }
    bufferedMessages.onLeaseLost(at(1));
    assertEquals(List.of(0L), offsets(bufferedMessages.handOut(10, _ -> 99, 0)));
    assertEquals(0, bufferedMessages.undelivered().bytes());
  }

  @Test
  void lanesOfOneQueueAreServedInItsOrderWithinTheirRoom() {
    for (int i = 0; i < 9; i++) {
      arrive(Views.popped(Views.newId(), i, 1), i / 3);
    }
    IntUnaryOperator room = lane -> lane; // 0, 1 and 2
    assertEquals(List.of(3L), offsets(bufferedMessages.handOut(1, room, 0)));
    assertEquals(List.of(4L, 6L, 7L), offsets(bufferedMessages.handOut(10, room, 0)));
    assertEquals(
        List.of(0L, 1L, 2L), offsets(bufferedMessages.handOut(10, lane -> lane == 0 ? 9 : 0, 0)));
  }

  @Test
  void onlyStalledLanesAreReadPast() {
    for (int i = 0; i < 300; i++) {
      arrive(Views.popped(Views.newId(), i, 1));
    }
    UndeliveredMessageBuffer waiting = bufferedMessages.undelivered();
    long later = UndeliveredMessageBuffer.LANE_STALLED_AFTER.toNanos();
    assertEquals(0, waiting.countInStalledLanes(_ -> 0, later - 1));
    assertEquals(0, waiting.countInStalledLanes(_ -> 1, later));
    assertEquals(300, waiting.countInStalledLanes(_ -> 0, later));
    RocketReceiveLimits intake =
        RocketReceiveLimits.of(
            32_000, Duration.ofSeconds(30), 4, new MemoryBudget().fixedQuota(32 << 20));
    assertEquals(0, intake.remainingCapacity(300, waiting, 0));
    assertEquals(256, intake.remainingCapacity(300, waiting, 300));
    assertEquals(1, intake.remainingCapacity(3_999, waiting, 300));
  }

  @Test
  void theLimitOfBytesIsNamedAlsoAfterAReceiveHasExceededIt() {
    MessageView view = Views.popped(Views.newId(), 0, 1);
    MessagePosition.ReceiptHandleInfo popped = MessagePosition.fromReceiptHandle(view);
    RocketDelivery large =
        new RocketDelivery(
            "topic", 0, null, Map.of(), new byte[0], Map.of(), popped.position(), 1, 5 << 20, null);
    assertEquals(ReceiveOutcome.NEW, bufferedMessages.addReceived(popped, view, large, 0));
    RocketReceiveLimits intake =
        RocketReceiveLimits.of(
            10, Duration.ofSeconds(30), 4, new MemoryBudget().fixedQuota(2 << 20));
    String limit = intake.describeReachedLimit(1, bufferedMessages.undelivered()).orElseThrow();
    assertTrue(limit.contains("keeps 2 MiB"), limit);
  }

  @Test
  void attemptsDoNotFallWhenTheBrokerCountsLess() {
    handOut(1);
    arrive(Views.popped(ids.getFirst(), 0, 6, 6));
    assertEquals(6, at(0).attempt);
    bufferedMessages.onLeaseLost(at(0));
    bufferedMessages.remove(at(0));
    assertEquals(ReceiveOutcome.NEW, arrive(Views.popped(ids.getFirst(), 0, 2, 2)));
    assertEquals(7, at(0).attempt);
  }

  @Test
  void outsideOrderEachIsAcknowledgedByItself() {
    MessageView plain = Views.of(message());
    MessageView other = Views.of(message());
    arrive(plain);
    arrive(other);
    assertEquals(2, bufferedMessages.handOut(10, _ -> 99, 0).size());
    LeasedMessage later =
        Objects.requireNonNull(
            bufferedMessages.findAt(MessagePosition.fromReceiptHandle(other).position()));
    bufferedMessages.accept(later);
    assertEquals(List.of(later), bufferedMessages.readyToAcknowledge(later));
  }

  private static Message message() {
    return ClientServiceProvider.loadService()
        .newMessageBuilder()
        .setTopic("t")
        .setBody(new byte[] {1})
        .build();
  }
}
