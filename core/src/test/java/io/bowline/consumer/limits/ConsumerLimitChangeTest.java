// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The concurrency and the rate limit change on a running consumer. */
final class ConsumerLimitChangeTest {
  /** After its first call, this rate allows none for the rest of a test. */
  private static final double ONE_A_DAY = 1.0 / 86_400;

  private static final ThreadLocal<String> LOGIN = new InheritableThreadLocal<>();

  private final ConsumerFixture fixture = new ConsumerFixture();
  private final Queue<CompletableFuture<Void>> openCalls = new ConcurrentLinkedQueue<>();
  private final AtomicInteger mostOpenCalls = new AtomicInteger();

  enum Kind {
    BLOCKING,
    ASYNCHRONOUS,
    BATCHES,
    SHARED_TRANSACTIONS,
    BULKHEADS
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private synchronized CompletableFuture<Void> openCall() {
    CompletableFuture<Void> call = new CompletableFuture<>();
    openCalls.add(call);
    mostOpenCalls.accumulateAndGet(openCalls.size(), Math::max);
    return call;
  }

  private ReliableConsumer start(Kind kind) {
    ConsumerBuilder builder = fixture.builder.concurrency(2);
    return switch (kind) {
      case BLOCKING -> builder.start(_ -> openCall().get());
      case ASYNCHRONOUS -> builder.startAsync(_ -> openCall());
      case BATCHES -> builder.startBatchesAcrossKeys(2, _ -> openCall().get());
      case SHARED_TRANSACTIONS ->
          ConsumerInternals.of(builder)
              .startSharingTransactions(2, _ -> openCall().get(), IllegalStateException::new);
      case BULKHEADS -> builder.start(FakeDatabase.routed(_ -> openCall().get(), _ -> "one", 3));
    };
  }

  @ParameterizedTest
  @EnumSource
  void theConcurrencyRisesAtOnceAndFallsAsCallsEnd(Kind kind) throws InterruptedException {
    try (ReliableConsumer consumer = start(kind)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      for (int i = 0; i < 60; i++) {
        member.deliver("key" + i, "m" + i);
      }
      Await.until("two calls run", () -> mostOpenCalls.get() == 2 && member.handedOut() == 60);
      consumer.setConcurrency(20);
      Await.until("twenty calls run", () -> mostOpenCalls.get() == 20);
      consumer.setConcurrency(3);
      mostOpenCalls.set(0);
      for (int i = 0; i < 20; i++) {
        openCalls.remove().complete(null);
      }
      Await.until("further calls run", () -> mostOpenCalls.get() >= 3);
      Await.until(
          "all are handled",
          () -> {
            Optional.ofNullable(openCalls.poll()).ifPresent(call -> call.complete(null));
            return member.accepted().size() == 60;
          });
      assertEquals(3, mostOpenCalls.get());
      assertEquals(3, consumer.concurrency());
    }
  }

  @ParameterizedTest(name = "removed: {0}")
  @ValueSource(booleans = {false, true})
  void aNewRateAppliesToMessagesThatWait(boolean removes) throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    fixture.consumer().setRateLimit(ONE_A_DAY);
    List.of("a1", "a2", "a3").forEach(text -> member.deliver("a", text));
    ConsumerFixture.awaitAccepted(member, "a1");
    fixture.consumer().setRateLimit(2 * ONE_A_DAY);
    ConsumerFixture.turns(member, 10);
    assertEquals(List.of("a1"), fixture.begun, "a change grants no burst");
    if (removes) {
      fixture.consumer().removeRateLimit();
    } else {
      fixture.consumer().setRateLimit(1_000);
    }
    ConsumerFixture.awaitAccepted(member, "a1", "a2", "a3");
    assertEquals(
        removes ? OptionalDouble.empty() : OptionalDouble.of(1_000),
        fixture.consumer().rateLimit());
  }

  @Test
  void aLoweredRateIsNoStandstill() throws InterruptedException {
    fixture.builder.stuckAfter(Duration.ofMillis(1));
    ScriptedSubscription member = fixture.start();
    fixture.consumer().setRateLimit(ONE_A_DAY);
    List.of("a1", "a2").forEach(text -> member.deliver("a", text));
    ConsumerFixture.awaitAccepted(member, "a1");
    ConsumerFixture.turns(member, 20);
    assertEquals(List.of(), fixture.consumer().health().reasons());
  }

  @Test
  void aRefusedValueLeavesTheOldLimits() throws InterruptedException {
    ConsumerInternals.of(fixture.builder.concurrency(4).rateLimit(7))
        .shareConcurrency(new SharedConcurrency(4, () -> 0));
    fixture.start();
    ReliableConsumer consumer = fixture.consumer();
    assertThrows(IllegalArgumentException.class, () -> consumer.setConcurrency(0));
    assertThrows(IllegalStateException.class, () -> consumer.setConcurrency(5));
    for (double rate : new double[] {0, -1, Double.NaN, Double.POSITIVE_INFINITY, 1_000_001}) {
      assertThrows(IllegalArgumentException.class, () -> consumer.setRateLimit(rate));
    }
    assertEquals(4, consumer.concurrency());
    assertEquals(OptionalDouble.of(7), consumer.rateLimit());
  }

  @Test
  void handlersInheritFromTheStartAndNotFromALaterCall() throws InterruptedException {
    Queue<String> logins = new ConcurrentLinkedQueue<>();
    LOGIN.set("service");
    try (ReliableConsumer consumer =
        fixture
            .builder
            .concurrency(1)
            .start(_ -> {
              logins.add(String.valueOf(LOGIN.get()));
              openCall().get();
            })) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      List.of("a", "b", "c", "d").forEach(key -> member.deliver(key, key + 1));
      Await.until("one call runs", () -> openCalls.size() == 1 && member.handedOut() == 4);
      ConsumerFixture.turns(member, 2);
      LOGIN.set("operator");
      consumer.setConcurrency(4);
      Await.until("four calls run", () -> openCalls.size() == 4);
      openCalls.forEach(call -> call.complete(null));
    } finally {
      LOGIN.remove();
    }
    assertEquals(Set.of("service"), Set.copyOf(logins));
  }

  @Test
  void aHandlerThatRaisesTheConcurrencyDoesNotPassItsLoginOn() throws InterruptedException {
    CompletableFuture<Void> begun = new CompletableFuture<>();
    CompletableFuture<ReliableConsumer> toRaise = new CompletableFuture<>();
    CompletableFuture<String> loginOfNewThread = new CompletableFuture<>();
    Handler handler =
        message -> {
          if (message.text().equals("raises")) {
            begun.complete(null);
            ReliableConsumer own = toRaise.get();
            LOGIN.set("operator");
            own.setConcurrency(2);
            Await.until("the other call has run", loginOfNewThread::isDone);
          } else {
            loginOfNewThread.complete(LOGIN.get());
          }
        };
    LOGIN.set("service");
    try (ReliableConsumer consumer = fixture.builder.concurrency(1).start(handler)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "raises");
      Await.until("the first call has begun", begun::isDone);
      member.deliver("b", "waits");
      Await.until("both arrived", () -> member.handedOut() == 2);
      ConsumerFixture.turns(member, 2);

      toRaise.complete(consumer);

      Await.until("both are acknowledged", () -> member.accepted().size() == 2);
    } finally {
      LOGIN.remove();
    }
    assertEquals("service", loginOfNewThread.join());
  }

  @Test
  void sharedTransactionsRefuseARateLimit() {
    try (ReliableConsumer consumer = start(Kind.SHARED_TRANSACTIONS)) {
      assertThrows(IllegalStateException.class, () -> consumer.setRateLimit(10));
      assertEquals(OptionalDouble.empty(), consumer.rateLimit());
    }
  }
}
