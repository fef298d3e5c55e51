// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.handlers;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;

/** Code around the calls of a handler. */
class HandlerInterceptorTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final List<String> events = new CopyOnWriteArrayList<>();
  private @Nullable ReliableConsumer consumer;

  @AfterEach
  void close() {
    fixture.close();
    if (consumer != null) {
      consumer.close(Duration.ZERO);
    }
  }

  private HandlerInterceptor noting(String name) {
    return call -> {
      events.add(name + " " + call.messages().getFirst().text());
      call.proceed();
      events.add(name + " ends");
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"single", "async", "batches", "across keys"})
  void interceptorsSurroundEveryKindOfHandlerInOrder(String kind) throws InterruptedException {
    ConsumerBuilder builder = fixture.builder.intercept(noting("outer")).intercept(noting("inner"));
    consumer =
        switch (kind) {
          case "single" -> builder.start(_ -> events.add("handler"));
          case "async" ->
              builder.startAsync(_ -> CompletableFuture.completedFuture(events.add("handler")));
          case "batches" -> builder.startBatches(5, _ -> events.add("handler"));
          default -> builder.startBatchesAcrossKeys(5, _ -> events.add("handler"));
        };
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver("k", "a");
    awaitAccepted(member, "a");
    assertEquals(List.of("outer a", "inner a", "handler", "inner ends", "outer ends"), events);
  }

  private String reasonOfDeadLetter(HandlerInterceptor interceptor) throws InterruptedException {
    fixture.builder.deadLetters("dead").retry(Retry.attempts(1)).intercept(interceptor);
    fixture.start().deliver("k", "a");
    var letter = fixture.broker.nextSend();
    letter.confirm();
    return String.valueOf(letter.message().headers().get(DeadLetterHeaders.REASON));
  }

  @Test
  void returningWithoutProceedingFailsTheAttempt() throws InterruptedException {
    assertTrue(reasonOfDeadLetter(_ -> {}).contains("without calling proceed()"));
  }

  @Test
  void aCaughtFailureOfTheHandlerStillFailsTheAttempt() throws InterruptedException {
    fixture.fail("a", new IOException("refused"));
    assertEquals(
        "refused", reasonOfDeadLetter(call -> assertThrows(IOException.class, call::proceed)));
  }

  @Test
  void aFailureCanBeTranslated() throws InterruptedException {
    fixture.fail("a", new IOException("refused"));
    assertEquals(
        "translated",
        reasonOfDeadLetter(call -> {
          throw new Unprocessable("translated", assertThrows(IOException.class, call::proceed));
        }));
  }

  @Test
  void aPostponementThatAnInterceptorWrapsUsesNoAttempt() throws InterruptedException {
    fixture
        .builder
        .deadLetters("dead")
        .retry(Retry.attempts(1))
        .intercept(call -> {
          try {
            call.proceed();
          } catch (Exception failure) {
            throw new IllegalStateException(failure);
          }
        });
    consumer =
        fixture.builder.start(_ -> {
          events.add("call");
          if (events.size() == 1) {
            throw new Postponed("on purpose");
          }
        });
    fixture.broker.nextSubscription().deliver("k", "a");
    Await.until("it is decided", () -> events.size() == 2 || fixture.broker.sendsWaiting() > 0);
    assertEquals(0, fixture.broker.sendsWaiting());
  }

  @Test
  void theMdcOfABatchHasOnlyTheHeadersThatItsMessagesShare() throws InterruptedException {
    consumer =
        fixture
            .builder
            .intercept(HandlerInterceptor.mdc("tenant", "shop"))
            .startBatches(2, _ -> events.add(MDC.get("tenant") + " " + MDC.get("shop")));
    ScriptedSubscription member = fixture.broker.nextSubscription();
    consumer.pause();
    ConsumerFixture.turns(member, 2);
    member.deliver(0, "k", "a", Map.of("tenant", "us", "shop", "web"));
    member.deliver(0, "k", "b", Map.of("tenant", "eu", "shop", "web"));
    consumer.resume();
    Await.until("both are accepted", () -> member.accepted().size() == 2);
    assertEquals(List.of("null web"), events);
  }

  @Test
  void theHandlerCannotBeCalledTwice() throws InterruptedException {
    String reason =
        reasonOfDeadLetter(call -> {
          call.proceed();
          call.proceed();
        });
    assertTrue(reason.contains("only once"), reason);
    assertEquals(List.of("a"), fixture.begun);
  }

  @Test
  void aRetryWaitsForTheStageThatAFailedInterceptorLeftRunning() throws InterruptedException {
    CompletableFuture<Boolean> stage = new CompletableFuture<>();
    fixture.builder.intercept(call -> {
      call.proceed();
      if (events.size() == 1) {
        throw new IOException("made by the test");
      }
    });
    consumer =
        fixture.builder.startAsync(_ -> {
          events.add("done: " + stage.isDone());
          return stage;
        });
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver("k", "a");
    Await.until("it has begun", () -> !events.isEmpty());
    ConsumerFixture.turns(member, 5);
    stage.complete(true);
    awaitAccepted(member, "a");
    assertEquals(List.of("done: false", "done: true"), events);
  }

  @Test
  void theMdcDescribesTheMessageAndIsRestored() throws InterruptedException {
    List<Map<String, String>> contexts = new CopyOnWriteArrayList<>();
    fixture.builder.intercept(call -> {
      MDC.put("topic", "before");
      call.proceed();
      contexts.add(MDC.getCopyOfContextMap());
    });
    consumer =
        fixture
            .builder
            .intercept(HandlerInterceptor.mdc("tenant", "absent"))
            .start(message -> {
              events.add(message.id());
              contexts.add(MDC.getCopyOfContextMap());
            });
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver(1, "k", "a", Map.of("tenant", "north\n"));
    awaitAccepted(member, "a");
    assertEquals(
        Map.of(
            "topic",
            "orders",
            "group",
            "billing",
            "lane",
            "1",
            "messageId",
            events.getFirst(),
            "attempt",
            "1",
            "tenant",
            LogSafeText.escape("north\n")),
        contexts.get(0));
    assertEquals(Map.of("topic", "before"), contexts.get(1));
  }
}
