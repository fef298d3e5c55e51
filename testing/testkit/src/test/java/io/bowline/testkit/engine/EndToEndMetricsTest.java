// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Verdict;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What is measured, from the address to the registry. */
final class EndToEndMetricsTest {
  private static final AtomicInteger BROKERS = new AtomicInteger();

  private final InMemoryBroker broker =
      InMemoryBroker.named("figures-" + BROKERS.incrementAndGet());
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final Bowline bowline = Bowline.at(broker.address()).metrics(registry).connect();
  private final ReliableProducer producer = bowline.producer("shop").open();

  @BeforeEach
  void topics() {
    bowline.admin().ensure(TopicSpec.of("orders"));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  private long ended(String topic, Outcome outcome) {
    return registry
        .get("bowline.producer.sends")
        .tags("source", "shop", "topic", topic, "outcome", outcome.name().toLowerCase(Locale.ROOT))
        .timer()
        .count();
  }

  @Test
  void aProducerHasMetrics() {
    broker.failNext(1, Verdict.NOT_STORED);
    Receipt stored = producer.send(Message.to("orders").text("100")).join();
    CompletableFuture<Receipt> nowhere = producer.send(Message.to("no such topic").text("100"));
    CompletionException refused = assertThrows(CompletionException.class, nowhere::join);
    assertEquals(
        Outcome.REJECTED, assertInstanceOf(SendException.class, refused.getCause()).outcome());
    assertEquals(1, ended(stored.topic(), Outcome.CONFIRMED));
    assertEquals(1, ended("no such topic", Outcome.REJECTED));
    assertEquals(0, ended("orders", Outcome.UNKNOWN));
    assertEquals(
        1, registry.get("bowline.producer.retries").tag("topic", "orders").counter().count());
  }

  @Test
  void messagesInFlightHaveMetrics() {
    Receipt first = producer.send(Message.to("orders").text("1")).join();
    Patience.until( // a future may complete a moment before its place is free
        "nothing is in flight",
        () -> registry.get("bowline.producer.inflight.messages").gauge().value() == 0);
    broker.pause();
    CompletableFuture<Receipt> sent = producer.send(Message.to("orders").text("100"));
    assertEquals(1, registry.get("bowline.producer.inflight.messages").gauge().value());
    assertEquals(3, registry.get("bowline.producer.inflight.bytes").gauge().value());
    broker.resume();
    assertEquals(first.topic(), sent.join().topic());
  }

  @Test
  void producersOfOneSourceShareTheirMeters() {
    Receipt first = producer.send(Message.to("orders").text("100")).join();
    try (ReliableProducer second = bowline.producer("shop").open()) {
      second.send(Message.to("orders").text("100")).join();
      assertEquals(2, ended(first.topic(), Outcome.CONFIRMED));
    }
    assertEquals(2, ended("orders", Outcome.CONFIRMED));
  }

  @Test
  void theBacklogOfAGroupIsCountedOnceForAllMembers() {
    bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
    Receipt first = producer.send(Message.to("orders").text("1")).join();
    Receipt second = producer.send(Message.to(first.topic()).text("2")).join();
    CountDownLatch hold = new CountDownLatch(1);
    try (var _ = member(hold);
        var _ = member(hold)) {
      awaitLag(2);
      hold.countDown();
      awaitLag(0);
    }
    assertEquals("orders", second.topic());
  }

  private ReliableConsumer member(CountDownLatch hold) {
    return bowline
        .consumer("orders", "billing")
        .lagEvery(Duration.ofMillis(20))
        .start(_ -> hold.await());
  }

  private void awaitLag(double messages) {
    Patience.until(
        "the lag is " + messages,
        () -> registry.get("bowline.consumer.lag").gauge().value() == messages);
  }

  @Test
  void closingLeavesNothingBehind() {
    producer.send(Message.to("orders").text("100")).join();
    bowline.close();
    assertTrue(registry.getMeters().isEmpty(), () -> registry.getMeters().toString());
  }
}
