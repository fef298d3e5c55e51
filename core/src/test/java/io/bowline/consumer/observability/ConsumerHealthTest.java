// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.observability;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.AtRisk;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A consumer that makes no progress says so, and why. */
class ConsumerHealthTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void awaitHealth(Status status, String reason) {
    Await.until(
        "it is " + status + " by: " + reason,
        () -> {
          Health health = fixture.consumer().health();
          return health.status() == status && health.reason().contains(reason);
        });
  }

  @Test
  void aHandlerThatNeverReturnsIsNamedWhileOthersGoOn() throws InterruptedException {
    fixture.builder.stuckAfter(Duration.ofMillis(100));
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver(1, "k", "a", Map.of());
    fixture.awaitBegun("a");
    awaitHealth(Status.STUCK, "the handler of message orders/1/0 of orders (lane 1, position 0)");
    member.deliver(1, "l", "b", Map.of());
    awaitAccepted(member, "b");
    awaitHealth(Status.STUCK, "1 later messages of its lane were taken since");
    fixture.release("a");
    awaitAccepted(member, "b", "a");
    awaitHealth(Status.UP, "");
  }

  @Test
  void aHandlerThatHangsIsNamedAfterItsLaneWasLost() throws InterruptedException {
    fixture.builder.stuckAfter(Duration.ofMillis(100));
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.awaitBegun("a");
    member.inPoll(() -> member.listener().lost(Set.of(0))).join();
    awaitHealth(Status.STUCK, "has been at work for");
    fixture.release("a");
    awaitHealth(Status.UP, "");
  }

  @Test
  void aMessageThatFailsForEverIsNamed() throws InterruptedException {
    fixture.builder.stuckAfter(Duration.ofMillis(100)).retry(Retry.attempts(1));
    fixture.fail("a", new Unprocessable("no such bean"));
    fixture.builder.retry(Retry.attempts(1).backoff(Duration.ofDays(1), Duration.ofDays(1)));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    awaitHealth(Status.DEGRADED, "the only message in memory was not acknowledged");
    awaitHealth(Status.DEGRADED, "has been failing for");
  }

  @Test
  void everyCallFailingIsReported() throws InterruptedException {
    fixture.builder.retry(Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(1)));
    IllegalStateException down = new IllegalStateException("down");
    fixture.fail("a", Collections.nCopies(2_000, (Throwable) down).toArray(Throwable[]::new));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    awaitHealth(Status.DEGRADED, "calls of the handler all failed, at last by java.lang.Illegal");
    awaitAccepted(member, "a");
    awaitHealth(Status.UP, "");
  }

  @Test
  void aPauseIsReportedWithItsReason() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    assertEquals(new Health(Status.UP, List.of()), fixture.consumer().health());
    fixture.consumer().pause("the till is counted");
    awaitHealth(Status.DEGRADED, ": the till is counted");
    fixture.consumer().resume();
    member.deliver("k", "a");
    awaitAccepted(member, "a");
    awaitHealth(Status.UP, "");
  }

  @Test
  void aPollThatNeverReturnsIsReported() throws InterruptedException {
    fixture.builder.stuckAfter(Duration.ofMillis(100));
    ScriptedSubscription member = fixture.start();
    CountDownLatch hang = new CountDownLatch(1);
    var poll = member.inPoll(() -> awaitQuietly(hang));
    awaitHealth(Status.STUCK, "has not returned from a poll");
    hang.countDown();
    poll.join();
    awaitHealth(Status.UP, "");
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void anErrorOnThePollingThreadIsReportedAndTheGroupIsJoinedAnew() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    CountDownLatch joinable = new CountDownLatch(1);
    fixture.broker.subscribing(() -> awaitQuietly(joinable));
    var broken =
        member.inPoll(() -> {
          throw new OutOfMemoryError("of the test");
        });
    assertThrows(CompletionException.class, broken::join);
    awaitHealth(Status.DEGRADED, "the subscription broke by java.lang.OutOfMemoryError");
    joinable.countDown();
    ScriptedSubscription next = fixture.broker.nextSubscription();
    next.deliver("k", "a");
    awaitAccepted(next, "a");
    awaitHealth(Status.UP, "");
  }

  /** What was thrown cannot even be logged. */
  @Test
  void aPollingThreadThatDiesIsStuckAndClosingGoesOnWorking() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    var broken =
        member.inPoll(() -> {
          throw new Unspeakable();
        });
    assertThrows(CompletionException.class, broken::join);
    awaitHealth(Status.STUCK, "its polling thread died of ");
    assertEquals(0, fixture.consumer().close(Await.limit()).settled());
    assertEquals(Status.STUCK, fixture.consumer().health().status());
  }

  private static final class Unspeakable extends RuntimeException {
    private static final long serialVersionUID = 1;

    @Override
    public String getMessage() {
      throw new StackOverflowError("of the test");
    }

    @Override
    public String toString() {
      return "unreadable";
    }
  }

  @Test
  void aStrayInterruptEndsNothing() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.inPoll(() -> Thread.currentThread().interrupt()).join();
    member.deliver("k", "a");
    awaitAccepted(member, "a");
    assertEquals(Status.UP, fixture.consumer().health().status());
  }

  @Test
  void aClosedConsumerSaysSo() throws InterruptedException {
    fixture.start();
    fixture.consumer().close(Await.limit());
    assertEquals(Status.CLOSED, fixture.consumer().health().status());
  }

  @Test
  void nonsenseIsRefused() {
    for (Duration bad : List.of(Duration.ZERO, Duration.ofSeconds(-1))) {
      assertThrows(IllegalArgumentException.class, () -> fixture.builder.stuckAfter(bad));
    }
  }

  @Test
  void aStoreThatMayLoseDataDegradesHealth() throws InterruptedException {
    GapStore kept = new InMemoryGapStore();
    InvocationHandler calls =
        (_, method, arguments) ->
            method.getName().equals("risks")
                ? List.of("its commits are not flushed")
                : method.invoke(kept, arguments);
    Class<?>[] types = {GapStore.class, AtRisk.class};
    fixture.builder.gapStore(
        (GapStore) Proxy.newProxyInstance(getClass().getClassLoader(), types, calls));

    fixture.start();

    awaitHealth(Status.DEGRADED, "its commits are not flushed");
  }
}
