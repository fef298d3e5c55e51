// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.membership;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Closing drains, reports and leaves nothing behind. */
class ConsumerCloseTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void runningMessagesAreAcknowledgedAndUnstartedOnesReturned() throws InterruptedException {
    fixture.hold("a1");
    ScriptedSubscription member = fixture.start();
    member.deliver("b", "b1");
    awaitAccepted(member, "b1");
    member.deliver("a", "a1");
    member.deliver("a", "a2");
    Await.until("both arrived", () -> member.handedOut() == 3);
    fixture.awaitBegun("a1");
    var report = CompletableFuture.supplyAsync(() -> fixture.consumer().close(Await.limit()));
    Await.until("it drains", member::isFetchingSuspended);
    ConsumerFixture.turns(member, 3);
    assertFalse(report.isDone());
    fixture.release("a1");
    ConsumerFixture.assertLeft(2, 1, 0, report.join());
    awaitAccepted(member, "b1", "a1");
    assertTrue(member.isClosed());
    ConsumerFixture.assertLeft(2, 1, 0, fixture.consumer().close(Duration.ZERO));
  }

  @Test
  void hungHandlersAreInterruptedWhenTheTimeIsOver() throws InterruptedException {
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.awaitBegun("a");
    ConsumerFixture.assertLeft(0, 1, 1, fixture.consumer().close(Duration.ofMillis(20)));
    fixture.interrupted.await();
    assertEquals(0, member.accepted().size());
  }

  @Test
  void theLaneOfACallThatOutlastsTheTimeoutIsNotReturnedEarly() throws InterruptedException {
    fixture.hold("hangs");
    ScriptedSubscription member = fixture.start();
    member.deliver(1, "a", "hangs", Map.of());
    fixture.awaitBegun("hangs");
    member.deliver(0, "a", "waits", Map.of());
    Await.until("both arrived", () -> member.handedOut() == 2);
    fixture.consumer().close(Duration.ofMillis(20));
    assertEquals(Set.of(0), member.abandonedLanes());
  }

  @Test
  void unfinishedMessagesAreListedByLaneAndIdRunningOnesFirst() throws InterruptedException {
    fixture.hold("hangs");
    ScriptedSubscription member = fixture.start();
    member.deliver(1, "a", "before", Map.of());
    awaitAccepted(member, "before");
    member.deliver(1, "b", "hangs", Map.of());
    fixture.awaitBegun("hangs");
    member.deliver(0, "b", "waits", Map.of());
    member.deliver(1, "b", "waits too", Map.of());
    Await.until("all arrived", () -> member.handedOut() == 4);
    ConsumerFixture.turns(member, 1);
    DrainReport report = fixture.consumer().close(Duration.ofMillis(20));
    ConsumerFixture.assertLeft(1, 3, 1, report);
    assertEquals(Map.of(0, 1, 1, 2), report.returnedByLane());
    assertEquals(new DrainReport.Left("orders/1/1", 1, "1", true), report.left().getFirst());
    assertEquals(
        Set.of(
            new DrainReport.Left("orders/1/1", 1, "1", true),
            new DrainReport.Left("orders/0/2", 0, "2", false),
            new DrainReport.Left("orders/1/3", 1, "3", false)),
        Set.copyOf(report.left()));
  }

  @Test
  void aMessageThatIsAcknowledgedWhileTheGroupIsLeftIsNotListed() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    member.whileClosing(() -> {
      fixture.release("a1");
      Await.until(
          "a1 is acknowledged",
          () -> {
            member.listener().revoking(Set.of(0));
            return !member.accepted().isEmpty();
          });
    });
    DrainReport report = fixture.consumer().close(Duration.ZERO);
    assertEquals(1, report.settled());
    assertEquals(1, report.returned());
    assertEquals(Map.of(0, 1), report.returnedByLane());
    assertEquals(List.of(new DrainReport.Left("orders/0/1", 0, "1", false)), report.left());
  }

  @Test
  void aHundredUnfinishedMessagesAreNamedAndAllAreCounted() throws InterruptedException {
    fixture.hold("0");
    ScriptedSubscription member = fixture.start();
    for (int i = 0; i < DrainReport.MOST_LEFT + 50; i++) {
      member.deliver("k", "" + i);
    }
    Await.until("all arrived", () -> member.handedOut() == DrainReport.MOST_LEFT + 50);
    ConsumerFixture.turns(member, 1);
    DrainReport report = fixture.consumer().close(Duration.ZERO);
    assertEquals(DrainReport.MOST_LEFT + 50, report.returned());
    assertEquals(Map.of(0, DrainReport.MOST_LEFT + 50), report.returnedByLane());
    assertEquals(DrainReport.MOST_LEFT, report.left().size());
  }

  @Test
  void closingFromInsideAHandlerDoesNotWaitForItself() throws InterruptedException {
    AtomicReference<ReliableConsumer> own = new AtomicReference<>();
    AtomicReference<DrainReport> seen = new AtomicReference<>();
    ReliableConsumer consumer =
        fixture.builder.start(_ -> {
          Await.until("it is known", () -> own.get() != null);
          seen.set(Objects.requireNonNull(own.get()).close(Await.limit()));
        });
    own.set(consumer);
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver("k", "a");
    awaitAccepted(member, "a");
    ConsumerFixture.assertLeft(1, 0, 0, consumer.close(Await.limit()));
    assertEquals(0, Objects.requireNonNull(seen.get()).returned());
  }

  /** A poll that throws while the consumer drains: what was done is accepted, the group is left. */
  @Test
  void aSubscriptionThatBreaksWhileDrainingIsLeftAllTheSame() throws InterruptedException {
    fixture.hold("a2");
    ScriptedSubscription member = fixture.start();
    member.deliver("a", "a1");
    member.deliver("a", "a2");
    fixture.awaitBegun("a2");
    awaitAccepted(member, "a1");
    var report = CompletableFuture.supplyAsync(() -> fixture.consumer().close(Await.limit()));
    Await.until("it drains", member::isFetchingSuspended);
    ConsumerFixture.turns(member, 3);
    var _ =
        member.inPoll(() -> {
          throw new TransportException(Verdict.UNKNOWN, "fenced");
        });
    ConsumerFixture.assertLeft(1, 1, 1, report.join());
    assertTrue(member.isClosed());
  }

  @Test
  void aLaneRevokedWhileDrainingIsWaitedFor() throws InterruptedException {
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver(0, "k", "a", Map.of());
    fixture.awaitBegun("a");
    var report = CompletableFuture.supplyAsync(() -> fixture.consumer().close(Await.limit()));
    Await.until("it drains", member::isFetchingSuspended);
    ConsumerFixture.turns(member, 3);
    var revoked = member.inPoll(() -> member.listener().revoking(Set.of(0)));
    assertThrows(
        java.util.concurrent.TimeoutException.class,
        () -> revoked.get(50, java.util.concurrent.TimeUnit.MILLISECONDS));
    fixture.release("a");
    revoked.join();
    awaitAccepted(member, "a");
    ConsumerFixture.assertLeft(1, 0, 0, report.join());
  }

  @Test
  void closingWhileTheGroupIsJoinedAnewEndsAtOnce() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    fixture.broker.subscribing(() -> {
      throw new TransportException(Verdict.UNKNOWN, "no broker");
    });
    var broken =
        member.inPoll(() -> {
          throw new TransportException(Verdict.UNKNOWN, "fenced");
        });
    Await.until("it broke", broken::isDone);
    ConsumerFixture.assertLeft(0, 0, 0, fixture.consumer().close(Await.limit()));
  }

  @Test
  void aTopicThatDoesNotExistIsReportedAtTheStart() {
    ConsumerBuilder builder = new ConsumerBuilder(fixture.broker.connected(), "nowhere", "g");
    assertThrows(TransportException.class, () -> builder.start(_ -> {}));
  }

  @Test
  void aClosedConsumerLeavesNoThread() throws InterruptedException {
    ConsumerBuilder builder =
        new ConsumerBuilder(fixture.broker.connected(), "orders", "leaves-none");
    builder.virtualThreads(false); // the list of all threads has no virtual ones
    ReliableConsumer consumer = builder.deadLetters("dead").start(_ -> {});
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver("k", "a");
    awaitAccepted(member, "a");
    consumer.close();
    Await.until(
        "no thread is left",
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().contains("leaves-none")));
  }
}
