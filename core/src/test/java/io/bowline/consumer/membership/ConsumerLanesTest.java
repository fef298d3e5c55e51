// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.membership;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Health;
import io.bowline.gap.Gap;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Lanes that come and go, subscriptions that break, numbers that are missing. */
class ConsumerLanesTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void revokingWaitsForHandlersAndSettlesThemFirst() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    List<String> acceptedByThen = new CopyOnWriteArrayList<>();
    AtomicReference<Thread> polling = new AtomicReference<>();
    CompletableFuture<Void> revoked =
        member.inPoll(() -> {
          polling.set(Thread.currentThread());
          member.listener().revoking(Set.of(0, 1));
          acceptedByThen.addAll(member.accepted());
        });
    Await.until(
        "revoking waits",
        () -> {
          Thread thread = polling.get();
          return thread != null && thread.getState() == Thread.State.TIMED_WAITING;
        });
    assertFalse(revoked.isDone());
    fixture.release("a1");
    revoked.join();
    assertEquals(List.of("a1"), acceptedByThen);
    ConsumerFixture.turns(member, 2);
    assertEquals(List.of("a1"), fixture.begun, "what had not begun stays for the next member");
  }

  @Test
  void revokingWaitsNoLongerThanAllowed() throws InterruptedException {
    fixture.builder.leaveWithin(Duration.ofMillis(20));
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver("a", "a");
    fixture.awaitBegun("a");
    member.inPoll(() -> member.listener().revoking(Set.of(0, 1))).join();
    member.ours(_ -> false);
    fixture.release("a");
    ConsumerFixture.turns(member, 2);
    assertEquals(List.of(), member.accepted());
  }

  @Test
  void revokingOneLaneWaitsForNoOther() throws InterruptedException {
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver(0, "a", "a", Map.of());
    fixture.awaitBegun("a");
    member.inPoll(() -> member.listener().revoking(Set.of(1))).join();
    fixture.release("a");
    awaitAccepted(member, "a");
  }

  @Test
  void lostDropsWhatHasNotBegun() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    member
        .inPoll(() -> {
          member.listener().lost(Set.of(0, 1));
          member.ours(delivery -> delivery.position().equals("2"));
        })
        .join();
    fixture.release("a1");
    member.inPoll(() -> member.listener().assigned(Set.of(0))).join();
    member.deliver("a", "a1 again");
    awaitAccepted(member, "a1 again");
    assertEquals(List.of("a1", "a1 again"), fixture.begun);
  }

  @Test
  void aBrokenSubscriptionIsClosedAndTheGroupRejoined() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.deliver("a", "a1");
    awaitAccepted(member, "a1");
    breaks(member, new TransportException(Verdict.UNKNOWN, "fenced"));
    ScriptedSubscription next = fixture.broker.nextSubscription();
    assertTrue(member.isClosed());
    next.deliver("a", "a2");
    awaitAccepted(next, "a2");
    ConsumerFixture.assertLeft(2, 0, 0, fixture.consumer().close(Await.limit()));
  }

  @Test
  void aBrokenSubscriptionStartsNoneOfItsWaitingMessages() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    breaks(member, new TransportException(Verdict.UNKNOWN, "fenced"));
    Await.until("it is closed", member::isClosed);
    fixture.release("a1");

    ScriptedSubscription next = fixture.broker.nextSubscription();
    next.deliver("a", "a1 again");
    awaitAccepted(next, "a1 again");
    assertEquals(List.of("a1", "a1 again"), fixture.begun);
  }

  @Test
  void aMessageWhoseAcknowledgementWasRefusedIsNotHandledAgain() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    AtomicBoolean refused = new AtomicBoolean();
    member.ours(_ -> refused.getAndSet(true));
    member.deliver("a", "a1");
    Await.until("the acknowledgement is refused", refused::get);
    ConsumerFixture.turns(member, 1);

    member.redeliver("a", "a1", 0);
    awaitAccepted(member, "a1");
    assertEquals(List.of("a1"), fixture.begun);
  }

  @Test
  void aSubscriptionThatBreaksWithNothingInMemoryLosesNoLanes() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    for (int i = 0; i < 3; i++) {
      breaks(member, new TransportException(Verdict.UNKNOWN, "fenced"));
      member = fixture.broker.nextSubscription();
    }
    member.deliver("a", "a1");
    awaitAccepted(member, "a1");
    assertEquals(Health.Status.UP, fixture.consumer().health().status());
  }

  private static void breaks(ScriptedSubscription member, Throwable how) {
    CompletableFuture<Void> broken =
        member.inPoll(() -> {
          if (how instanceof Error error) {
            throw error;
          }
          throw (RuntimeException) how;
        });
    Await.until("it broke", broken::isDone);
  }

  @Test
  void noErrorEndsThePollingForEver() throws InterruptedException {
    AtomicInteger joins = new AtomicInteger();
    ScriptedSubscription member = fixture.start();
    fixture.broker.subscribing(() -> {
      if (joins.getAndIncrement() == 0) {
        throw new NoClassDefFoundError("missing");
      }
    });
    breaks(member, new NoClassDefFoundError("missing"));
    ScriptedSubscription next = fixture.broker.nextSubscription();
    next.deliver("a", "a1");
    awaitAccepted(next, "a1");
  }

  /** The handler of the broken subscription is still at work when its message is redelivered. */
  @Test
  void aKeyHasOneHandlerAtATimeAcrossARejoin() throws InterruptedException {
    fixture.hold("a1");
    ScriptedSubscription member = fixture.start();
    member.deliver("a", "a1");
    fixture.awaitBegun("a1");
    breaks(member, new TransportException(Verdict.UNKNOWN, "fenced"));
    ScriptedSubscription next = fixture.broker.nextSubscription();
    next.deliver("a", "a1");
    next.deliver("b", "b1");
    awaitAccepted(next, "b1");
    ConsumerFixture.turns(next, 3);
    assertEquals(1, fixture.begun.stream().filter("a1"::equals).count());
    fixture.release("a1");
    awaitAccepted(next, "b1", "a1");
  }

  @Test
  void aKeyHasOneHandlerAtATimeAlsoAcrossALaneLostAndWonBack() throws InterruptedException {
    fixture.hold("a1");
    ScriptedSubscription member = fixture.start();
    member.deliver("a", "a1");
    fixture.awaitBegun("a1");
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    member.ours(delivery -> !delivery.position().equals("0"));
    member.inPoll(() -> member.listener().assigned(Set.of(0, 1))).join();
    member.deliver("a", "a1");
    member.deliver("b", "b1");
    awaitAccepted(member, "b1");
    assertEquals(1, fixture.begun.stream().filter("a1"::equals).count());
    fixture.release("a1");
    awaitAccepted(member, "b1", "a1");
  }

  /** As when RabbitMQ closes the channel of a handler that takes longer than consumer_timeout. */
  @Test
  void aMessageWhoseHandlerEndedAfterItsLaneWasLostIsOnlyAcknowledged()
      throws InterruptedException {
    ScriptedSubscription member = loseLaneOfTwo();
    awaitAccepted(member, "a1", "a2");
    assertEquals(List.of("a1", "a2"), fixture.begun);
  }

  @Test
  void aMessageWhoseHandlerFailedAfterItsLaneWasLostIsHandledAgain() throws InterruptedException {
    fixture.fail("a1", new Exception("not applied"));
    ScriptedSubscription member = loseLaneOfTwo();
    awaitAccepted(member, "a1", "a2");
    assertEquals(List.of("a1", "a1", "a2"), fixture.begun);
  }

  @Test
  void aMessageThatOnlyWaitedWhenItsLaneWasLostIsAtItsFirstAttempt() throws InterruptedException {
    ScriptedSubscription member = loseLaneOfTwo();
    awaitAccepted(member, "a1", "a2");
    assertEquals(List.of(1, 1), fixture.seen.stream().map(Received::attempt).toList());
  }

  /** One message is at work and one waits behind it when their lane is lost, and comes back. */
  private ScriptedSubscription loseLaneOfTwo() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    member.ours(delivery -> delivery.attempt() == 2);
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    member.inPoll(() -> member.listener().assigned(Set.of(0, 1))).join();
    member.redeliver("a", "a1", 0);
    member.redeliver("a", "a2", 1);
    Await.until("both arrived again", () -> member.handedOut() == 4);
    fixture.release("a1");
    return member;
  }

  @Test
  void aGapIsNamedThroughTheWholeConsumer() throws InterruptedException {
    List<Gap> gaps = new CopyOnWriteArrayList<>();
    fixture.builder.onGap(gap -> {
      gaps.add(gap);
      throw new IllegalStateException("the listener fails");
    });
    ScriptedSubscription member = fixture.start();
    member.deliver(0, "a", "1", stamp(1));
    member.deliver(0, "a", "2", stamp(2));
    member.deliver(0, "a", "3", stamp(3));
    member.deliver(0, "a", "6", stamp(6));
    awaitAccepted(member, "1", "2", "3", "6");
    Await.until("the gap is reported", () -> !gaps.isEmpty());
    Gap gap = gaps.getFirst();
    assertEquals(List.of("orders", "billing", "shop", "a"), names(gap));
    assertEquals(104, gap.from());
    assertEquals(105, gap.to());
    assertEquals(List.of(new Gap.KeyNumbers("a", 4, 5)), gap.keys());
    member.deliver(0, "a", "7", stamp(7));
    awaitAccepted(member, "1", "2", "3", "6", "7");
    assertEquals(1, gaps.size());
  }

  @Test
  void noGapIsReportedWhereMembersShareLanes() throws InterruptedException {
    List<Gap> sharedGaps = new CopyOnWriteArrayList<>();
    List<Gap> gaps = new CopyOnWriteArrayList<>();
    try (ConsumerFixture shared = new ConsumerFixture()) {
      shared.broker.shareLanes();
      shared.builder.onGap(sharedGaps::add);
      fixture.builder.onGap(gaps::add);
      for (ScriptedSubscription member : List.of(shared.start(), fixture.start())) {
        member.deliver(0, "a", "1", stamp(1));
        member.deliver(0, "a", "2", stamp(2));
        member.deliver(0, "a", "3", stamp(3));
        member.deliver(0, "a", "5", stamp(5));
        awaitAccepted(member, "1", "2", "3", "5");
      }
      // It heard of the hole earlier, so its grace is over before the other one's.
      Await.until("the gap is reported to the member that is alone", () -> !gaps.isEmpty());
      assertEquals(List.of(), sharedGaps);
    }
  }

  private static List<String> names(Gap gap) {
    return List.of(gap.topic(), gap.group(), gap.source(), gap.key().orElse("none"));
  }

  private static Map<String, String> stamp(long number) {
    KeyNumber ofKey = new KeyNumber(number, 0, false);
    LaneNumber ofLane = LaneNumber.of(0, number + 100);
    Stamp stamp = new Stamp("id-" + number, "shop", 1, ofKey, ofLane, Stamp.NO_DIGEST);
    return Map.of("bowline-stamp", StampCodec.write(stamp));
  }
}
