// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A message is acknowledged only when the sends of its handler have ended. */
@SuppressWarnings("FutureReturnValueIgnored") // that is the subject
final class HandlerSendsTest {
  private static final TopicSpec ORDERS =
      TopicSpec.of("orders").lanes(1).groups("forward").deadLetters("orders.dead");
  private static final Message COPY = Message.to("copies").text("1");
  private static final Message TOO_LARGE = Message.to("copies").body(new byte[60_000]);

  private final InMemoryBroker broker = InMemoryBroker.named("sends-" + UUID.randomUUID());
  @AutoClose private final Bowline bowline = Bowline.connect(broker.address());
  private final ReliableProducer producer = bowline.producer("forward").open();

  @BeforeEach
  void createTopics() {
    broker.limitMessages(50_000);
    bowline.admin().ensure(ORDERS);
    bowline.admin().ensure(TopicSpec.of("copies").groups("reader"));
  }

  private int countDeadLetters(Function<ConsumerBuilder, ReliableConsumer> start) {
    int before = broker.stored("orders.dead").size();
    producer.send(Message.to("orders").key("anna")).join();
    try (ReliableConsumer consumer =
        start.apply(bowline.consumer(ORDERS, "forward").retry(Retry.attempts(1)))) {
      Patience.until(
          "it is settled", () -> broker.unaccepted("orders", "forward") == 0, consumer::health);
    }
    return broker.stored("orders.dead").size() - before;
  }

  private int deadLettersOf(Handler handler) {
    return countDeadLetters(builder -> builder.start(handler));
  }

  private int deadLettersOfAsync(AsyncHandler handler) {
    return countDeadLetters(builder -> builder.startAsync(handler));
  }

  private AsyncHandler ignoring(Supplier<?> send) {
    return _ -> CompletableFuture.completedFuture(send.get());
  }

  @Test
  void aFailureThatTheHandlerDidNotSeeFailsItsCall() {
    assertEquals(1, deadLettersOf(_ -> producer.send(TOO_LARGE)));
    assertEquals(1, deadLettersOf(_ -> producer.send(TOO_LARGE).whenComplete((_, _) -> {})));
    assertEquals(1, deadLettersOf(_ -> producer.sendAll(List.of(COPY, TOO_LARGE))));
    assertEquals(
        1, deadLettersOf(_ -> producer.sendAll(List.of(TOO_LARGE)).exceptionally(_ -> null)));
    assertEquals(
        1, deadLettersOf(_ -> producer.send(COPY).thenRun(() -> producer.send(TOO_LARGE))));
    assertEquals(1, deadLettersOfAsync(ignoring(() -> producer.send(TOO_LARGE))));
    assertEquals(1, deadLettersOfAsync(_ -> producer.sendAll(List.of(TOO_LARGE))));
  }

  @Test
  void aFailureThatTheHandlerSawIsLeftToIt() {
    assertEquals(
        0,
        deadLettersOf(_ ->
            assertThrows(
                CompletionException.class, producer.send(TOO_LARGE).thenRun(() -> {})::join)));
    assertEquals(0, deadLettersOf(_ -> producer.send(TOO_LARGE).exceptionally(_ -> null)));
    assertEquals(0, deadLettersOf(_ -> producer.sendAll(List.of(TOO_LARGE)).get()));
    assertEquals(0, deadLettersOfAsync(_ -> producer.send(TOO_LARGE).handle((_, _) -> 0)));
  }

  @Test
  void aStageThatComposesASendIsAStageOfThatSend() {
    Supplier<CompletableFuture<?>> chain =
        () -> producer.send(COPY).thenCompose(_ -> producer.send(TOO_LARGE));
    assertEquals(1, deadLettersOfAsync(ignoring(chain)));
    assertEquals(0, deadLettersOf(_ -> chain.get().exceptionally(_ -> null)));
    assertEquals(0, deadLettersOf(_ -> assertThrows(CompletionException.class, chain.get()::join)));
    assertEquals(0, deadLettersOfAsync(_ -> chain.get().handle((_, _) -> 0)));
  }

  @Test
  void aRecoveryBeforeAComposedSendHasNotSeenItsFailure() {
    assertEquals(
        1,
        deadLettersOf(_ ->
            producer
                .send(COPY)
                .exceptionally(_ -> null)
                .thenCompose(_ -> producer.send(TOO_LARGE))));
  }

  @Test
  void aConfirmedSendIsStoredBeforeItsMessageIsAcknowledged() {
    assertEquals(0, deadLettersOf(_ -> producer.send(COPY)));
    assertEquals(0, deadLettersOfAsync(ignoring(() -> producer.send(COPY))));
    assertEquals(2, broker.stored("copies").size());
  }

  @Test
  void aMessageIsStillOwedIfItsServiceStopsBeforeTheSendHasEnded() {
    producer.send(Message.to("orders").key("anna")).join();
    AtomicInteger attempts = new AtomicInteger();
    broker.failMatching(_ -> attempts.incrementAndGet() > 0);
    ReliableConsumer consumer = bowline.consumer(ORDERS, "forward").start(_ -> producer.send(COPY));
    Patience.until("the send is repeated", () -> attempts.get() > 1);
    consumer.close(Duration.ofMillis(100));
    producer.close(Duration.ZERO);
    assertEquals(1, broker.unaccepted("orders", "forward"));
  }
}
