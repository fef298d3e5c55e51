// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.deadletters;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.KeyParked;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Keys whose messages follow a dead letter. */
class ConsumerParkingTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private ScriptedSubscription startParking() throws InterruptedException {
    fixture.builder.deadLetters("dead").parkKey();
    fixture.fail("a1", new Unprocessable("no such bean"));
    return fixture.start();
  }

  /** The copy is confirmed, and was this one. */
  private Sent confirmNext(String text) throws InterruptedException {
    Sent copy = fixture.broker.nextSend();
    assertEquals(text, copy.text());
    copy.confirm();
    return copy;
  }

  @Test
  void laterMessagesOfTheKeyFollowInOrderUnhandledAndOthersGoOn() throws InterruptedException {
    ScriptedSubscription member = startParking();
    List.of("a1", "a2", "a3").forEach(text -> member.deliver("a", text));
    confirmNext("a1");
    Sent second = confirmNext("a2");
    confirmNext("a3");
    awaitAccepted(member, "a1", "a2", "a3");
    member.deliver("b", "b1");
    awaitAccepted(member, "a1", "a2", "a3", "b1");
    assertEquals(List.of("a1", "b1"), fixture.begun);
    assertEquals(Set.of("a"), fixture.consumer().parkedKeys());
    var headers = second.message().headers();
    assertEquals(KeyParked.class.getName(), headers.get("bowline-dead-exception"));
    assertEquals("0", headers.get("bowline-dead-attempts"));
    assertTrue(String.valueOf(headers.get("bowline-dead-reason")).contains("orders/0/0"));
  }

  @Test
  void aFollowerOfALostLaneKeepsNoThreadBusyDuringAPause() throws InterruptedException {
    CompletableFuture<Thread> handler = new CompletableFuture<>();
    ConsumerBuilder builder = fixture.builder.deadLetters("dead").parkKey().concurrency(1);
    try (ReliableConsumer consumer =
        builder.start(_ -> {
          handler.complete(Thread.currentThread());
          throw new Unprocessable("no such bean");
        })) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      List.of("a1", "a2").forEach(text -> member.deliver("a", text));
      Sent copy = fixture.broker.nextSend();
      Await.until("both arrived", () -> member.handedOut() == 2);
      consumer.pause();
      member.inPoll(() -> member.listener().lost(Set.of(0))).join();
      copy.confirm();
      awaitAccepted(member, "a1");
      Await.until("the thread is idle", () -> handler.join().getState() != Thread.State.RUNNABLE);
    }
  }

  @Test
  void aFollowerIsAcceptedOnlyAfterItsCopyWasConfirmedAndTheNextWaitsForIt()
      throws InterruptedException {
    ScriptedSubscription member = startParking();
    List.of("a1", "a2", "a3").forEach(text -> member.deliver("a", text));
    confirmNext("a1");
    fixture.broker.nextSend().fail(Verdict.NOT_STORED);
    Sent again = fixture.broker.nextSend();
    assertEquals("a2", again.text());
    ConsumerFixture.turns(member, 3);
    assertEquals(List.of("a1"), member.accepted());
    assertEquals(0, fixture.broker.sendsWaiting());
    again.confirm();
    confirmNext("a3");
    awaitAccepted(member, "a1", "a2", "a3");
  }

  @Test
  void anUnparkedKeyIsHandledFromItsNextMessageOn() throws InterruptedException {
    ScriptedSubscription member = startParking();
    List.of("a1", "a2").forEach(text -> member.deliver("a", text));
    confirmNext("a1");
    confirmNext("a2");
    awaitAccepted(member, "a1", "a2");
    assertTrue(fixture.consumer().unpark("a"));
    assertFalse(fixture.consumer().unpark("a"));
    member.deliver("a", "a3");
    awaitAccepted(member, "a1", "a2", "a3");
    assertEquals(List.of("a1", "a3"), fixture.begun);
    assertEquals(Set.of(), fixture.consumer().parkedKeys());
  }

  @Test
  void aMessageWithAnUnconfirmedCopyIsHandledAfterUnparking() throws InterruptedException {
    ScriptedSubscription member = startParking();
    List.of("a1", "a2").forEach(text -> member.deliver("a", text));
    confirmNext("a1");
    Sent copy = fixture.broker.nextSend();
    assertTrue(fixture.consumer().unpark("a"));
    fixture.broker.sending(sent -> {
      sent.fail(Verdict.REFUSED);
      return sent.answer();
    });
    copy.fail(Verdict.REFUSED);
    awaitAccepted(member, "a1", "a2");
    assertEquals(List.of("a1", "a2"), fixture.begun);
  }

  @Test
  void messagesWithoutKeyAreNeverParked() throws InterruptedException {
    ScriptedSubscription member = startParking();
    member.deliver(null, "a1");
    confirmNext("a1");
    awaitAccepted(member, "a1");
    member.deliver(null, "a2");
    awaitAccepted(member, "a1", "a2");
    assertEquals(Set.of(), fixture.consumer().parkedKeys());
  }

  @Test
  void beyondTheBoundTheKeyIsHeldInPlaceUntilThereIsRoom() throws InterruptedException {
    fixture.builder.parkKey(1);
    fixture.fail("b1", new Unprocessable("1"), new Unprocessable("2"), new Unprocessable("3"));
    ScriptedSubscription member = startParkingOnly();
    member.deliver("a", "a1");
    confirmNext("a1");
    awaitAccepted(member, "a1");
    member.deliver("b", "b1");
    member.deliver("b", "b2");
    Await.until("it is held and tried on", () -> count("b1") == 4);
    awaitAccepted(member, "a1", "b1", "b2");
    assertEquals(0, fixture.broker.sendsWaiting());
    assertEquals(Set.of("a"), fixture.consumer().parkedKeys());
  }

  private ScriptedSubscription startParkingOnly() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a1", new Unprocessable("no such bean"));
    return fixture.start();
  }

  private long count(String text) {
    return fixture.begun.stream().filter(text::equals).count();
  }

  @Test
  void withoutTheOptionLaterMessagesAreHandled() throws InterruptedException {
    ScriptedSubscription member = startParkingOnly();
    member.deliver("a", "a1");
    member.deliver("a", "a2");
    confirmNext("a1");
    awaitAccepted(member, "a1", "a2");
    assertEquals(Set.of(), fixture.consumer().parkedKeys());
    assertFalse(fixture.consumer().unpark("a"));
  }

  @Test
  void parkingWithoutDeadLettersIsRefused() {
    fixture.builder.parkKey();
    IllegalStateException error = assertThrows(IllegalStateException.class, fixture::start);
    assertTrue(String.valueOf(error.getMessage()).contains("deadLetters(topic)"));
  }

  @Test
  void laterMessagesOfABatchFollowItsDeadLetter() throws InterruptedException {
    List<String> handled = new CopyOnWriteArrayList<>();
    fixture.builder.deadLetters("dead").parkKey().concurrency(1);
    ReliableConsumer consumer =
        fixture.builder.startBatches(
            10,
            messages -> {
              if (messages.stream().anyMatch(message -> message.text().equals("a2"))) {
                throw new Unprocessable("no such bean");
              }
              messages.forEach(message -> handled.add(message.text()));
            });
    try (consumer) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      List.of("a1", "a2", "a3", "a4").forEach(text -> member.deliver("a", text));
      confirmNext("a2");
      confirmNext("a3");
      confirmNext("a4");
      awaitAccepted(member, "a1", "a2", "a3", "a4");
      assertEquals(List.of("a1"), handled);
    }
  }

  /**
   * What is redelivered, as after a crash, is the message that the others follow: not one of them.
   */
  @Test
  void theMessageThatParkedItsKeyIsNoFollower() throws InterruptedException {
    ScriptedSubscription member = startParking();
    Map<String, String> stamped =
        Map.of(
            "bowline-stamp",
            StampCodec.write(new Stamp("id-1", "shop", 1, new KeyNumber(1, 0, false))));
    member.deliver(0, "a", "a1", stamped);
    confirmNext("a1");
    awaitAccepted(member, "a1");
    member.deliver(0, "a", "a1", stamped);
    awaitAccepted(member, "a1", "a1");
    assertEquals(2, count("a1"));
    assertEquals(Set.of("a"), fixture.consumer().parkedKeys());
  }
}
