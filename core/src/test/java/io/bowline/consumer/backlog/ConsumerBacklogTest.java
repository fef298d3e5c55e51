// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.backlog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.backlog.BacklogAdvice.Limit;
import io.bowline.backlog.BacklogAlert;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.backlog.BacklogView;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.transport.Await;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a consumer reports of its backlog, and to whom. */
class ConsumerBacklogTest {
  private static final BacklogPolicy POLICY = BacklogPolicy.above(100).below(10);

  private final ConsumerFixture fixture = new ConsumerFixture();
  private final AtomicLong left = new AtomicLong();
  private final AtomicInteger questions = new AtomicInteger();
  private final List<BacklogAlert> alerts = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    fixture.close();
  }

  private ScriptedSubscription start() throws InterruptedException {
    fixture.broker.backlog(() -> {
      questions.incrementAndGet();
      Map<Integer, Long> lanes = Map.of(0, left.get(), 1, 0L);
      return Backlog.ofLanes("orders", "billing", lanes, Quality.AT_LEAST);
    });
    fixture.builder.lagEvery(Duration.ofMillis(1)).stuckAfter(Duration.ofMillis(20));
    return fixture.start();
  }

  private void awaitMoreLooks() {
    int before = questions.get();
    Await.until("it looked again", () -> questions.get() > before + 2);
  }

  private BacklogView awaitView(long messages) {
    Await.until(
        messages + " to be left",
        () -> fixture.consumer().backlog().messages().orElse(-1) == messages);
    return fixture.consumer().backlog();
  }

  @Test
  void theBacklogAtTheBrokerAndInMemoryIsReportedByLane() throws InterruptedException {
    ScriptedSubscription member = start();
    left.set(5);
    fixture.hold("a1");
    List.of("a1", "a2", "a3").forEach(text -> member.deliver("a", text));
    BacklogView view = awaitView(8);
    assertEquals(Quality.AT_LEAST, view.quality());
    assertEquals(3, view.held());
    assertEquals(
        new BacklogView.Lane(8, Quality.AT_LEAST, Optional.empty(), 3), view.lanes().get(0));
    assertEquals(
        new BacklogView.Lane(0, Quality.AT_LEAST, Optional.empty(), 0), view.lanes().get(1));
    fixture.release("a1");
    awaitView(5);
  }

  @Test
  void theBrokerIsNotAskedBeforeTheBacklogIsNeeded() throws InterruptedException {
    ScriptedSubscription member = start();
    ConsumerFixture.turns(member, 20);
    assertEquals(0, questions.get());
    awaitView(0);
  }

  @Test
  void afterTheEndNothingIsKnown() throws InterruptedException {
    start();
    awaitView(0);
    fixture.close();
    Await.until("it is over", () -> !fixture.consumer().backlog().isKnown());
    assertEquals("the consumer is closed", fixture.consumer().backlog().trouble());
  }

  @Test
  void eachCrossingIsReportedOnceOffThePollingThread() throws InterruptedException {
    List<String> threads = new CopyOnWriteArrayList<>();
    fixture.builder.onBacklog(
        POLICY,
        alert -> {
          threads.add(Thread.currentThread().getName());
          alerts.add(alert);
        });
    start();
    awaitMoreLooks();
    assertEquals(List.of(), alerts);
    left.set(101);
    Await.until("it is reported", () -> alerts.size() == 1);
    left.set(500);
    awaitMoreLooks();
    left.set(50);
    awaitMoreLooks();
    left.set(10);
    Await.until("that is reported", () -> alerts.size() == 2);
    awaitMoreLooks();
    assertEquals(List.of(true, false), alerts.stream().map(BacklogAlert::high).toList());
    assertEquals(101, alerts.getFirst().backlog().messages().orElseThrow());
    assertEquals("orders", alerts.getFirst().topic());
    assertEquals("billing", alerts.getFirst().group());
    assertFalse(alerts.getFirst().advice().text().isEmpty());
    assertEquals(
        List.of("bowline-backlog-listener-billing", "bowline-backlog-listener-billing"), threads);
  }

  @Test
  void aListenerThatThrowsHearsOfTheNextCrossing() throws InterruptedException {
    fixture.builder.onBacklog(
        POLICY,
        alert -> {
          alerts.add(alert);
          throw new IllegalStateException("no pager");
        });
    start();
    left.set(101);
    Await.until("it is reported", () -> alerts.size() == 1);
    left.set(0);
    Await.until("that is reported", () -> alerts.size() == 2);
  }

  @Test
  void aListenerThatHangsHoldsNothingUpAndIsInterruptedByTheClosing() throws InterruptedException {
    CountDownLatch interrupted = new CountDownLatch(1);
    fixture.builder.onBacklog(
        POLICY,
        alert -> {
          alerts.add(alert);
          try {
            new CountDownLatch(1).await();
          } catch (InterruptedException _) {
            interrupted.countDown();
          }
        });
    ScriptedSubscription member = start();
    left.set(101);
    Await.until("it is reported", () -> alerts.size() == 1);
    member.deliver("a", "a1");
    ConsumerFixture.awaitAccepted(member, "a1");
    left.set(0);
    awaitView(0);
    awaitMoreLooks();
    assertEquals(1, alerts.size());
    fixture.close();
    interrupted.await();
    assertEquals(1, alerts.size(), "nothing is reported after the end");
  }

  @Test
  void whileAListenerIsBusyACrossingAndItsWayBackAreNotReported() throws InterruptedException {
    CountDownLatch free = new CountDownLatch(1);
    fixture.builder.onBacklog(
        POLICY,
        alert -> {
          alerts.add(alert);
          Await.until("it may return", () -> free.getCount() == 0);
        });
    start();
    for (long next : new long[] {101, 0, 102, 0}) {
      left.set(next);
      awaitView(next);
      awaitMoreLooks();
    }
    free.countDown();
    Await.until("the last is reported", () -> alerts.size() == 2);
    awaitMoreLooks();
    List<Boolean> high = new ArrayList<>();
    alerts.forEach(alert -> high.add(alert.high()));
    assertEquals(List.of(true, false), high);
  }

  @Test
  void theAdviceKnowsThatNothingMoves() throws InterruptedException {
    fixture.builder.concurrency(2).onBacklog(POLICY, alerts::add);
    ScriptedSubscription member = start();
    fixture.hold("a1");
    for (int i = 1; i <= 9; i++) {
      member.deliver("a", "a" + i);
    }
    Await.until("all are in memory", () -> fixture.consumer().backlog().held() == 9);
    awaitMoreLooks();
    left.set(101);
    Await.until("it is reported", () -> alerts.size() == 1);
    assertEquals(Limit.UNKNOWN, alerts.getFirst().advice().limit(), alerts::toString);
    Await.until(
        "the rates since the burst are known",
        () -> fixture.consumer().backlogAdvice().orElseThrow().limit() == Limit.STANDSTILL);
    assertEquals(110, alerts.getFirst().backlog().messages().orElseThrow());
  }
}
