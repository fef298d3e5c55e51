// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What holds up one key or lane does not reach the others. */
class ConsumerIsolationTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private ScriptedSubscription start() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.pausesLanes(2);
    ConsumerFixture.turns(member, 1);
    return member;
  }

  private static void deliver(ScriptedSubscription member, int lane, String key, int count) {
    for (int i = 0; i < count; i++) {
      member.deliver(lane, key, key + i, Map.of());
    }
  }

  private Health awaitHealth(Status status) {
    Await.until("it is " + status, () -> fixture.consumer().health().status() == status);
    return fixture.consumer().health();
  }

  @Test
  void behindAFailingKeyWithMoreMessagesThanFitOtherLanesGoOnAndHealthNamesIt() throws Exception {
    Duration hour = Duration.ofHours(1);
    fixture.builder.retry(Retry.attempts(3).backoff(hour, hour));
    fixture.fail("big0", new IllegalStateException("its account is locked"));
    ScriptedSubscription member = start();
    deliver(member, 0, "big", ConsumerBuilder.DEFAULT_MAX_MESSAGES + 1_000);
    String reason = awaitHealth(Status.DEGRADED).reason();
    assertTrue(reason.startsWith("lane 0 waits for key 'big'"), reason);
    assertTrue(reason.contains("java.lang.IllegalStateException"), reason);
    deliver(member, 1, "other", 2_000);
    Await.until("the other lane is handled", () -> member.accepted().size() == 2_000);
    assertTrue(member.handedOut() - 2_000 <= ConsumerBuilder.DEFAULT_MAX_MESSAGES / 2);
  }

  @Test
  void otherKeysOfTheLaneGoOnBehindThousandsOfMessagesOfABlockedKey() throws Exception {
    fixture.hold("big0");
    ScriptedSubscription member = start();
    deliver(member, 0, "big", 5_000);
    deliver(member, 0, "other", 1);
    ConsumerFixture.awaitAccepted(member, "other0");
  }

  @Test
  void runsOfOneKeyKeepAllHandlersBusy() throws Exception {
    fixture.builder.concurrency(64);
    ScriptedSubscription member = start();
    for (int key = 0; key < 64; key++) {
      fixture.hold(key + "-0");
      deliver(member, key / 32, key + "-", 250);
    }
    Await.until("all handlers are at work", () -> fixture.running.get() == 64);
  }

  @Test
  void aBacklogOfManyKeysIsNotReadFarAhead() throws Exception {
    fixture.builder.concurrency(1);
    fixture.hold("k0-0");
    ScriptedSubscription member = start();
    for (int key = 0; key < 5_000; key++) {
      deliver(member, 0, "k" + key + "-", 1);
    }
    Await.until("it has read ahead", () -> member.handedOut() > 750);
    ConsumerFixture.turns(member, 3);
    assertTrue(member.handedOut() <= 1_500, "read " + member.handedOut());
  }

  @Test
  void aKeyWithALongQueueTakesTurnsWithOtherKeysAndLanes() throws Exception {
    fixture.builder.concurrency(1);
    fixture.hold("hot0");
    ScriptedSubscription member = start();
    deliver(member, 0, "hot", 100);
    fixture.awaitBegun("hot0");
    deliver(member, 0, "a", 1);
    deliver(member, 0, "b", 1);
    deliver(member, 1, "x", 1);
    Await.until("all have arrived", () -> member.handedOut() == 103);
    ConsumerFixture.turns(member, 1);
    fixture.release("hot0");
    fixture.awaitBegun("hot1");
    assertEquals(
        List.of("hot0", "a0", "x0", "b0", "hot1"), List.copyOf(fixture.begun).subList(0, 5));
  }

  @Test
  void aKeyWithMostOfTheMessagesKeepsItsHandlerWhileOthersShareTheRest() throws Exception {
    fixture.builder.concurrency(4);
    fixture.hold("hot0");
    ScriptedSubscription member = start();
    deliver(member, 0, "hot", 100);
    fixture.awaitBegun("hot0");
    for (int key = 0; key < 10; key++) {
      fixture.hold(key + "-0");
      deliver(member, 0, key + "-", 1);
    }
    Await.until("all have arrived", () -> member.handedOut() == 110 && fixture.running.get() == 4);
    ConsumerFixture.turns(member, 1);
    fixture.release("hot0");
    fixture.awaitBegun("hot20");
  }

  /** The test ends one open stage at a time, the oldest first, as if all took equally long. */
  @Test
  void aKeyWithAFifthOfABacklogKeepsUpWithTheOtherKeysOfItsLane() throws Exception {
    record Call(Received message, CompletableFuture<Void> stage) {}
    BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    AsyncHandler handler =
        message -> {
          Call call = new Call(message, new CompletableFuture<>());
          calls.add(call);
          return call.stage();
        };
    ReliableConsumer consumer = fixture.builder.concurrency(3).startAsync(handler);
    try {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      for (int i = 0; i < 2_000; i++) {
        member.deliver(i % 5 == 0 ? "hot" : "k" + i % 61, "" + i);
      }
      int hot = 0;
      for (int ended = 0; ended < 1_000; ended++) {
        Await.until("three calls are open", () -> calls.size() == 3);
        Call call = calls.remove();
        hot += call.message().key().orElseThrow().equals("hot") ? 1 : 0;
        call.stage().complete(null);
      }
      assertTrue(hot >= 100, hot + " calls; its share is 200, and equal turns give it 17");
    } finally {
      consumer.close(Duration.ZERO);
    }
  }

  @Test
  void aRevokedLaneFinishesTheMessagesBehindWhichThousandsWereHandled() throws Exception {
    fixture.hold("first0");
    ScriptedSubscription member = start();
    deliver(member, 0, "first", 250);
    deliver(member, 0, "later", 2_000);
    Await.until("the later ones are handled", () -> member.accepted().size() == 2_000);
    CompletableFuture<Thread> poller = new CompletableFuture<>();
    var revoked =
        member.inPoll(() -> {
          poller.complete(Thread.currentThread());
          member.listener().revoking(Set.of(0));
        });
    Await.until(
        "the hand-over waits", () -> poller.join().getState() == Thread.State.TIMED_WAITING);
    fixture.release("first0");
    revoked.join();
    assertEquals(2_250, member.accepted().size());
  }

  @Test
  void manyKeysWhoseRetriesHangLeaveHandlersAndRoomForHealthyKeysOfAllLanes() throws Exception {
    CountDownLatch over = new CountDownLatch(1);
    fixture
        .builder
        .concurrency(8)
        .retry(Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(1)));
    AtomicInteger hanging = new AtomicInteger();
    Handler handler =
        message -> {
          if (!message.text().startsWith("bad")) {
            return;
          }
          if (message.attempt() == 1) {
            throw new IllegalStateException("its tenant is down");
          }
          hanging.incrementAndGet();
          over.await();
        };
    ReliableConsumer consumer = fixture.builder.start(handler);
    try {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.pausesLanes(2);
      ConsumerFixture.turns(member, 1);
      for (int i = 0; i < 3_000; i++) {
        member.deliver(0, "bad" + i % 100, "bad", Map.of());
      }
      Await.until("retries hang", () -> hanging.get() >= 6);
      deliver(member, 0, "same", 10);
      deliver(member, 1, "other", 10);
      Await.until("the healthy keys are handled", () -> member.accepted().size() == 20);
    } finally {
      over.countDown();
      consumer.close();
    }
  }

  @Test
  void aLimitOfTheTransportIsNamedIfAKeyCausesIt() throws Exception {
    Duration hour = Duration.ofHours(1);
    fixture.builder.retry(Retry.attempts(3).backoff(hour, hour));
    fixture.fail("k0", new Postponed("later"));
    ScriptedSubscription member = start();
    member.limit(1, "its batch is not settled");
    deliver(member, 1, "k", 1);
    Await.until(
        "the limit is named",
        () -> fixture.consumer().health().reason().contains("its batch is not settled"));
    assertEquals(Status.DEGRADED, fixture.consumer().health().status());
  }

  @Test
  void aLastingFailureToReadShowsInHealthUntilItIsOver() throws Exception {
    fixture.builder.stuckAfter(Duration.ofSeconds(2));
    ScriptedSubscription member = start();
    member.readFailure("no codec for lane 1");
    Await.until(
        "the failure is named",
        () -> fixture.consumer().health().reason().contains(": no codec for lane 1"));
    member.readFailure(null);
    awaitHealth(Status.UP);
  }
}
