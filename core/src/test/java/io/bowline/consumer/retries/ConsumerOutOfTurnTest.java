// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Watermark;
import io.bowline.message.engine.StampCodec;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A handler that takes the messages of a key by a number of its own: the text of each. */
class ConsumerOutOfTurnTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final List<Integer> done = new CopyOnWriteArrayList<>();
  private final AtomicInteger refused = new AtomicInteger();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void inTurn(Received message) {
    int number = Integer.parseInt(message.text());
    assertEquals(1, message.attempt(), "nothing is held against it");
    if (number != done.size() + 1) {
      refused.incrementAndGet();
      throw new OutOfTurn("it is not the turn of " + number);
    }
    done.add(number);
  }

  private void handles(int... arrivals) throws InterruptedException {
    try (ReliableConsumer consumer = fixture.builder.start(this::inTurn)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      for (int number : arrivals) {
        member.deliver("a", Integer.toString(number));
      }
      Await.until("all are accepted", () -> member.accepted().size() == arrivals.length);
      assertEquals(0, fixture.broker.sendsWaiting(), "nothing died");
      assertEquals(Status.UP, consumer.health().status());
    }
    assertEquals(arrivals.length, done.size());
    assertEquals(done.stream().sorted().toList(), done);
  }

  @Test
  void theHandlerDecidesTheOrderWithinAKey() throws InterruptedException {
    MemoryAttempts store = new MemoryAttempts();
    fixture.builder.deadLetters("dead").attempts(store);
    handles(3, 2, 5, 7, 6, 4, 1, 8);
    assertEquals(Map.of(), store.counts);
  }

  /** Long waits would show: what is behind has its turn at once, also while all others wait. */
  @Test
  void theOneThatIsWaitedForIsNotKeptWaitingItself() throws InterruptedException {
    fixture.builder.retry(Retry.attempts(2).backoff(Duration.ofHours(1), Duration.ofHours(1)));
    try (ReliableConsumer consumer = fixture.builder.start(this::inTurn)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "2");
      Await.until("it was too early", () -> refused.get() == 1);
      ConsumerFixture.turns(member, 3);
      member.deliver("a", "3");
      Await.until("both were too early", () -> refused.get() >= 2);
      ConsumerFixture.turns(member, 3);
      member.deliver("a", "1");
      Await.until("all are accepted", () -> member.accepted().size() == 3);
      assertEquals(Status.UP, consumer.health().status());
    }
    assertEquals(List.of(1, 2, 3), done);
  }

  @Test
  void noCircuitOpensByIt() throws InterruptedException {
    fixture.builder.circuitBreaker(
        CircuitBreaker.after(2).backoff(Duration.ofHours(1), Duration.ofHours(1)));
    handles(5, 4, 3, 2, 1);
  }

  @Test
  void otherKeysGoOn() throws InterruptedException {
    try (ReliableConsumer consumer =
        fixture.builder.start(message -> {
          if (message.text().startsWith("early")) {
            throw new OutOfTurn("never");
          }
        })) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "early");
      member.deliver("b", "b");
      Await.until("b is accepted", () -> member.accepted().contains("b"));
      assertEquals(List.of("b"), List.copyOf(member.accepted()));
      assertEquals(Status.UP, consumer.health().status());
    }
  }

  @Test
  void messagesBeforeASealAreAcknowledgedOnceTheirCopiesAreConfirmed() throws InterruptedException {
    try (ReliableConsumer consumer = fixture.builder.start(this::inTurn)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "2");
      member.deliver("a", "3");
      member.deliver(0, null, "", Map.of(Watermark.HEADER, "2;seal=1"));
      fixture.broker.nextSend().fail(Verdict.REFUSED);
      for (String text : List.of("2", "3")) {
        ScriptedTransport.Sent copy = fixture.broker.nextSend();
        assertEquals(text, copy.text());
        assertEquals(consumer.topic(), copy.message().topic());
        ConsumerFixture.turns(member, 2);
        assertFalse(member.accepted().contains(text));
        copy.confirm();
        Await.until(text + " is accepted", () -> member.accepted().contains(text));
      }
      member.deliver("a", "1");
      Await.until("the key continues", () -> member.accepted().contains("1"));
    }
  }

  /** A version guard reads the number of the key from that stamp. */
  @Test
  void aCopyKeepsTheStampOfItsFirstSender() throws InterruptedException {
    String stamp = StampCodec.write(new Stamp("id", "shop", 1, null));
    try (ReliableConsumer consumer = fixture.builder.start(this::inTurn)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver(0, "a", "2", Map.of(StampCodec.HEADER, stamp));
      member.deliver(0, null, "", Map.of(Watermark.HEADER, "2;seal=1"));

      ScriptedTransport.Sent copy = fixture.broker.nextSend();
      copy.confirm();

      assertEquals(consumer.topic(), copy.message().topic());
      assertEquals(stamp, copy.message().headers().get(DeadLetterHeaders.REPLAYED_STAMP));
    }
  }
}
