// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.broker.BreakableBroker;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests how a transport sends messages and reports their outcomes. */
abstract class SendingConformance extends Conformance {
  /**
   * The size of a large body: almost 1 MiB, with room for headers, which every broker accepts by
   * default.
   */
  private static final int LARGE_BODY_BYTES = 1_000_000;

  @Test
  @Tag("long")
  final void confirmedIsReadableByAnotherProcess() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, "one");
    env().sendTextsAndConfirm(place, 1, "two");
    OtherMember reader = env().startKillableMember(place, 2);
    env()
        .await(
            "another process to read what was confirmed",
            () -> reader.received().containsAll(List.of("one", "two")),
            () -> reader);
  }

  @Test
  final void aReceiptNamesItsMessage() {
    TopicAndGroups place = env().createTopic(2);
    Outgoing message = SampleMessages.message(place.topic(), 1, "a");
    Receipt receipt = env().awaitReceipt(env().transport().send(message));
    assertEquals(message.messageId(), receipt.messageId());
    assertEquals(place.topic(), receipt.topic());
    assertEquals(1, receipt.lane());
  }

  @Test
  final void bodyKeyAndHeadersArriveUnchanged() {
    TopicAndGroups place = env().createTopic(1);
    List<Outgoing> sent = SampleMessages.edgeCaseMessages(place.topic());
    sent.forEach(message -> env().awaitReceipt(env().transport().send(message)));
    RecordingGroupMember member = env().startAcceptingMember(place);
    env()
        .await(
            sent.size() + " arrivals",
            () -> member.arrivals().size() >= sent.size(),
            member::receivedTexts);
    for (int i = 0; i < sent.size(); i++) {
      Outgoing expected = sent.get(i);
      Delivery got = member.arrivals().get(i).delivery();
      assertEquals(expected.key(), got.key(), "key of " + expected);
      assertEquals(expected.headers(), Map.copyOf(got.headers()), "headers of " + expected);
      assertArrayEquals(expected.body(), got.body(), "body of " + expected);
      assertEquals(place.topic(), got.topic());
      assertEquals(0, got.lane());
      assertThrows(UnsupportedOperationException.class, () -> got.headers().put("x", "y"));
    }
  }

  /**
   * Ids must differ across lanes, because an inbox skips any message whose id it has seen, in
   * whichever lane.
   */
  @Test
  final void messagesWithoutAStampHaveDifferentIdsInAllLanes() {
    TopicAndGroups place = env().createTopic(4);
    IntStream.range(0, 80)
        .mapToObj(
            i -> new Outgoing("plain-" + i, place.topic(), i % 4, null, Map.of(), new byte[] {1}))
        .map(env().transport()::send)
        .toList()
        .forEach(env()::awaitReceipt);
    RecordingGroupMember member = env().startAcceptingMember(place);
    LongSupplier ids =
        () ->
            member.arrivals().stream()
                .map(one -> one.delivery().asReceived().id())
                .distinct()
                .count();
    env()
        .await(
            "80 different ids, for which nativeId must be unique in the topic",
            () -> ids.getAsLong() >= 80,
            () -> ids.getAsLong() + " in " + member.arrivals().size() + " deliveries");
  }

  @Test
  final void aBodyNearOneMebibyteArrivesWhole() {
    TopicAndGroups place = env().createTopic(1);
    byte[] body = SampleMessages.bytesOfEveryValue(LARGE_BODY_BYTES);
    env()
        .awaitReceipt(env().transport().send(SampleMessages.message(place.topic(), 0, null, body)));
    RecordingGroupMember member = env().startAcceptingMember(place);
    env().await("the large body", () -> !member.arrivals().isEmpty(), () -> "nothing");
    assertArrayEquals(body, member.arrivals().getFirst().delivery().body());
  }

  @Test
  final void sendsOfALaneKeepTheirOrder() {
    TopicAndGroups place = env().createTopic(2);
    String[] texts = IntStream.range(0, 200).mapToObj(i -> "m" + i).toArray(String[]::new);
    env().sendTextsAndConfirm(place, 1, texts);
    RecordingGroupMember member = env().startAcceptingMember(place);
    env().awaitTexts(member, texts);
    assertEquals(List.of(texts), env().distinctReceivedTexts());
  }

  @Test
  final void manyThreadsMaySendAtOnce() throws InterruptedException {
    TopicAndGroups place = env().createTopic(4);
    BrokerTestEnvironment env = env();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      int lane = i;
      String[] texts = IntStream.range(0, 50).mapToObj(n -> lane + "-" + n).toArray(String[]::new);
      threads.add(new Thread(() -> env.sendTextsAndConfirm(place, lane, texts)));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join(env().awaitTimeout().toMillis());
    }
    env().startAcceptingMember(place);
    env()
        .await(
            "200",
            () -> env().distinctReceivedTexts().size() == 200,
            () -> env().distinctReceivedTexts());
  }

  @Test
  final void aMissingTopicIsRefusedOrNotStored() {
    String missing = BrokerTestEnvironment.uniqueTopicName();
    TransportException asked =
        assertThrows(TransportException.class, () -> env().transport().lanes(missing));
    assertEquals(Verdict.REFUSED, asked.verdict(), asked.getMessage());
    TransportException sent =
        env().awaitFailure(env().transport().send(SampleMessages.message(missing, 0, "nowhere")));
    assertNotEquals(Verdict.UNKNOWN, sent.verdict(), sent.getMessage());
  }

  @Test
  final void tooLargeIsRefusedAndItsNeighboursConfirm() {
    TopicAndGroups place = env().createTopic(1);
    Outgoing huge = SampleMessages.message(place.topic(), 0, null, new byte[fixture().tooLarge()]);
    var before = env().transport().send(SampleMessages.message(place.topic(), 0, "before"));
    var refused = env().transport().send(huge);
    var after = env().transport().send(SampleMessages.message(place.topic(), 0, "after"));
    TransportException failure = env().awaitFailure(refused);
    assertEquals(Verdict.REFUSED, failure.verdict(), failure.getMessage());
    env().awaitReceipt(before);
    env().awaitReceipt(after);
    env().awaitTexts(env().startAcceptingMember(place), "before", "after");
    assertEquals(List.of("before", "after"), env().distinctReceivedTexts());
  }

  @Test
  @ResourceLock(BROKER)
  final void aSeveredSendEndsUnknown() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(1);
    Transport transport = env().connect(fixture().config().confirmTimeout(shortTimeout()));
    RecordingGroupMember member = env().startAcceptingMember(place);
    env().sendUntilConfirmed(transport, place, 0, "warm");
    broker.pause();
    var severed = transport.send(SampleMessages.message(place.topic(), 0, "severed"));
    assertEquals(Verdict.UNKNOWN, env().awaitFailure(severed).verdict());
    broker.heal();
    env().awaitTexts(member, env().sendUntilConfirmed(transport, place, 0, "later"));
    assertEquals(Verdict.UNKNOWN, env().awaitFailure(severed).verdict(), "a send completes once");
  }

  @Test
  @ResourceLock(BROKER)
  final void sendNeverBlocksWhileTheBrokerIsPaused() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(2);
    // The confirm timeout is long, so a send that wrongly blocks until its timeout would block
    // until the broker is back.
    Transport transport = env().connect(fixture().config().confirmTimeout(env().awaitTimeout()));
    env().sendUntilConfirmed(transport, place, 0, "warm");
    broker.pause();
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    env()
        .runExpectingNoBlock(
            "20 sends to a paused broker",
            broker::heal,
            () -> {
              for (int i = 0; i < 20; i++) {
                sends.add(transport.send(SampleMessages.message(place.topic(), i % 2, "m" + i)));
              }
            });
    assertTrue(
        sends.stream().noneMatch(send -> send.isDone() && !send.isCompletedExceptionally()),
        "confirmed without the broker");
    broker.heal();
    sends.forEach(env()::awaitWhetherConfirmed);
  }

  @Test
  final void closeWaitsForSendsUnderWay() {
    TopicAndGroups place = env().createTopic(2);
    Transport transport = env().connect(fixture().config());
    // A producer also looks up the lanes before its first send.
    assertEquals(2, transport.lanes(place.topic()));
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      sends.add(transport.send(SampleMessages.message(place.topic(), i % 2, "m" + i)));
    }
    transport.close();
    assertTrue(sends.stream().allMatch(CompletableFuture::isDone), "close returned before them");
    sends.forEach(env()::awaitReceipt);
    transport.close();
  }

  @Test
  final void aSendAfterCloseIsRefused() {
    TopicAndGroups place = env().createTopic(1);
    Transport transport = env().connect(fixture().config());
    env().sendUntilConfirmed(transport, place, 0, "before");
    transport.close();
    TransportException failure =
        env().awaitFailure(transport.send(SampleMessages.message(place.topic(), 0, "after")));
    assertEquals(Verdict.REFUSED, failure.verdict(), failure.getMessage());
  }
}
