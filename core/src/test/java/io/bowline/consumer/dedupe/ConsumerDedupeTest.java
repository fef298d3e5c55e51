// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.dedupe;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.failure.DedupeFailed;
import io.bowline.consumer.retries.MemoryAttempts;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A consumer that has a store remember what took effect. */
class ConsumerDedupeTest {
  private static final String FIRST = "orders/0/0";
  private static final String SECOND = "orders/0/1";
  private static final Map<String, String> DONE = Map.of(FIRST, MemoryDedupe.DONE);

  private final ConsumerFixture fixture = new ConsumerFixture();
  private final MemoryDedupe store = new MemoryDedupe();

  @AfterEach
  void close() {
    fixture.close();
  }

  private ScriptedSubscription start() throws InterruptedException {
    fixture.builder.dedupe(store);
    return fixture.start();
  }

  @Test
  void aMessageIsClaimedBeforeItsHandlerAndDoneAfterIt() throws InterruptedException {
    fixture.hold("a1");
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    fixture.awaitBegun("a1");
    assertEquals(List.of("claim " + FIRST), store.calls);
    fixture.release("a1");
    awaitAccepted(member, "a1");
    assertEquals(List.of("claim " + FIRST, "done " + FIRST), store.calls);
    assertEquals(DONE, store.states);
  }

  @Test
  void aDuplicateIsAcknowledgedWithoutACall() throws InterruptedException {
    store.states.put(FIRST, MemoryDedupe.DONE);
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    member.deliver("a", "a2");
    awaitAccepted(member, "a1", "a2");
    assertEquals(List.of("a2"), fixture.begun);
  }

  @Test
  void aMessageClaimedElsewhereWaitsAndUsesNoAttempt() throws InterruptedException {
    MemoryAttempts attempts = new MemoryAttempts();
    attempts.counts.put(FIRST, 2); // of members whose process ended
    store.states.put(FIRST, "another");
    fixture.builder.deadLetters("dead").attempts(attempts).circuitBreaker(CircuitBreaker.after(2));
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    member.deliver("a", "a2");
    Await.until("it was asked again and again", () -> store.asked.get() > 20);
    assertEquals(List.of(), fixture.begun);
    assertEquals(List.of(), member.accepted());
    assertEquals(Map.of(FIRST, 2), attempts.counts, "neither counted nor forgiven");
    assertEquals(Status.UP, fixture.consumer().health().status(), "nothing is wrong");
    store.states.put(FIRST, MemoryDedupe.DONE);
    awaitAccepted(member, "a1", "a2");
    assertEquals(List.of("a2"), fixture.begun);
  }

  @Test
  void aClaimThatIsGivenUpElsewhereIsTakenOver() throws InterruptedException {
    store.states.put(FIRST, "another");
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    Await.until("it was asked", () -> store.asked.get() > 2);
    store.states.remove(FIRST);
    awaitAccepted(member, "a1");
    assertEquals(List.of("a1"), fixture.begun);
    assertEquals(1, fixture.seen.getFirst().attempt());
  }

  @Test
  void aFailedMessageIsReleasedAndClaimedForEachAttempt() throws InterruptedException {
    fixture.fail("a1", new IllegalStateException("one"), new IllegalStateException("two"));
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    awaitAccepted(member, "a1");
    List<String> failed = List.of("claim " + FIRST, "release " + FIRST);
    assertEquals(failed, store.calls.subList(0, 2));
    assertEquals(failed, store.calls.subList(2, 4));
    assertEquals(List.of("claim " + FIRST, "done " + FIRST), store.calls.subList(4, 6));
  }

  @Test
  void aDeadLetterIsNotRecordedAsDoneSoItsReplayIsHandled() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a1", new Unprocessable("never"));
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    Sent dead = fixture.broker.nextSend();
    assertEquals(Map.of(), store.states);
    dead.confirm();
    awaitAccepted(member, "a1");
    assertEquals(Map.of(), store.states);
  }

  @Test
  void whileItCannotBeClaimedNoHandlerIsCalledAndNothingIsLost() throws InterruptedException {
    store.fails = "claim";
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    Await.until("it was asked again and again", () -> store.asked.get() > 12);
    assertEquals(List.of(), fixture.begun);
    assertEquals(List.of(), member.accepted());
    Await.until("that is reported", () -> fixture.consumer().health().status() == Status.DEGRADED);
    String why = fixture.consumer().health().reason();
    assertTrue(why.contains(DedupeFailed.class.getName()), why);
    store.fails = "";
    awaitAccepted(member, "a1");
    assertEquals(1, fixture.seen.getFirst().attempt(), "nothing is held against it");
  }

  @Test
  void untilItIsWrittenDownThatItTookEffectItIsNeitherHandledAgainNorAcknowledged()
      throws InterruptedException {
    store.fails = "done";
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    member.deliver("a", "a2");
    Await.until("it was asked again and again", () -> store.asked.get() > 12);
    assertEquals(List.of("a1"), fixture.begun);
    assertEquals(List.of(), member.accepted());
    store.fails = "";
    awaitAccepted(member, "a1", "a2");
    assertEquals(List.of("a1", "a2"), fixture.begun);
  }

  @Test
  void aClaimThatCannotBeReleasedCostsNoMessage() throws InterruptedException {
    store.fails = "release";
    fixture.fail("a1", new IllegalStateException("one"));
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    Await.until("it waits for its own claim", () -> store.asked.get() > 6);
    assertEquals(List.of("a1"), fixture.begun);
    store.states.remove(FIRST); // as the end of its lease does
    awaitAccepted(member, "a1");
    assertEquals(List.of("a1", "a1"), fixture.begun);
  }

  @Test
  void aMessageWhoseClaimExpiredIsStillAcknowledged() throws InterruptedException {
    fixture.hold("a1");
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    fixture.awaitBegun("a1");
    store.states.put(FIRST, "another");
    fixture.release("a1");
    awaitAccepted(member, "a1");
    assertEquals(Map.of(FIRST, "another"), store.states);
  }

  @Test
  void aHandlerThatOutlastsTheLeaseIsExtended() throws InterruptedException {
    store.lease = Duration.ofMillis(30);
    fixture.hold("a1");
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    String extended = "extend " + FIRST;
    Await.until("it is extended", () -> store.calls.stream().filter(extended::equals).count() > 3);
    store.fails = "extend";
    int asked = store.asked.get();
    Await.until("that it fails ends nothing", () -> store.asked.get() > asked + 2);
    store.fails = "";
    fixture.release("a1");
    awaitAccepted(member, "a1");
    assertEquals(DONE, store.states);
  }

  @Test
  void aHandlerThatTheClosingInterruptsIsNotDoneHoweverItEnds() throws InterruptedException {
    CompletableFuture<Void> returned = new CompletableFuture<>();
    fixture.builder.dedupe(store);
    ReliableConsumer consumer =
        fixture.builder.start(_ -> {
          try {
            new CompletableFuture<Void>().get();
          } catch (InterruptedException _) {
            returned.complete(null);
          }
        });
    fixture.broker.nextSubscription().deliver("a", "a1");
    Await.until("it is claimed", () -> store.states.containsKey(FIRST));
    assertEquals(1, consumer.close(Duration.ofMillis(20)).stillRunning());
    returned.join();
    Await.until("it is released", store.states::isEmpty);
  }

  @Test
  void aStageIsDoneOnceItCompletedAndReleasedIfItFailed() throws InterruptedException {
    CompletableFuture<Void> stage = new CompletableFuture<>();
    fixture.builder.dedupe(store).deadLetters("dead");
    try (ReliableConsumer _ =
        fixture.builder.startAsync(message ->
            message.text().equals("a1")
                ? stage
                : CompletableFuture.failedFuture(new Unprocessable("never")))) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "a1");
      member.deliver("a", "a2");
      Await.until("it is claimed", () -> store.calls.contains("claim " + FIRST));
      assertEquals(List.of("claim " + FIRST), store.calls);
      stage.complete(null);
      fixture.broker.nextSend().confirm();
      awaitAccepted(member, "a1", "a2");
      assertEquals(DONE, store.states);
      assertTrue(store.calls.contains("release " + SECOND), store.calls::toString);
    }
  }

  @Test
  void batchesAreRefused() {
    fixture.builder.dedupe(store);
    IllegalStateException refused =
        assertThrows(IllegalStateException.class, () -> fixture.builder.startBatches(2, _ -> {}));
    String said = String.valueOf(refused.getMessage());
    assertTrue(said.contains("one by one"), said);
  }

  @Test
  void aStoreThatForgetsTooSoonIsRefused() {
    store.remembers = Duration.ofDays(6);
    IllegalStateException refused = assertThrows(IllegalStateException.class, this::start);
    String said = String.valueOf(refused.getMessage());
    assertTrue(said.contains("memory remembers processed messages for 6 d, but"), said);
  }

  /** A producer refuses such a copy, which would otherwise be lost. */
  @Test
  void aCopyUnderTheIdOfTheRunningMessageIsKnownToBeSkipped() throws InterruptedException {
    List<Boolean> skipped = new CopyOnWriteArrayList<>();
    Handler asking =
        message -> {
          for (String id : List.of(message.id(), "another")) {
            skipped.add(HandlerCallContext.wouldSkipAsDuplicate("orders", id, Map.of(), null));
          }
        };
    ReliableConsumer consumer = fixture.builder.dedupe(store).start(asking);
    try {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "a1");
      awaitAccepted(member, "a1");

      assertEquals(List.of(true, false), skipped);
    } finally {
      consumer.close();
    }
  }

  @Test
  void aStoreThatFailsShowsInTheMetricsUntilItWorks() throws InterruptedException {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    Connected measured = fixture.broker.connected().telemetry(Telemetry.NONE.meters(registry));
    ReliableConsumer consumer =
        new ConsumerBuilder(measured, "orders", "billing").dedupe(store).start(_ -> {});
    try (consumer) {
      Gauge unreachable = registry.get("bowline.consumer.store.unreachable").gauge();
      assertEquals(0, unreachable.value());
      store.fails = "claim";
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "a1");
      Await.until("the outage shows", () -> unreachable.value() == 1);
      store.fails = "";
      awaitAccepted(member, "a1");
      assertEquals(0, unreachable.value());
    }
  }

  /** It is in the long tier because the handler must get the processor within a second. */
  @Test
  @Tag("long")
  void closingWaitsUntilAnInterruptedHandlerHasReleasedItsClaim() throws InterruptedException {
    fixture.hold("a1");
    CountDownLatch closed = new CountDownLatch(1);
    store.beforeRelease = () -> assertDoesNotThrow(() -> closed.await(200, TimeUnit.MILLISECONDS));
    start().deliver("a", "a1");
    fixture.awaitBegun("a1");

    fixture.consumer().close(Duration.ZERO);

    assertEquals(Map.of(), store.states);
    closed.countDown();
  }
}
