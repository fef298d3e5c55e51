// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.DrainReport;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Pausing, resuming and limiting the rate. */
class ConsumerFlowTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void whilePausedNothingBeginsNorIsPolledAndPollsGoOn() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    fixture.consumer().pause("the till is counted");
    assertTrue(fixture.consumer().isPaused());
    ConsumerFixture.turns(member, 2);
    member.deliver("k", "a");
    member.deliver(null, "b");
    ConsumerFixture.turns(member, 5);
    assertEquals(0, member.handedOut());
    assertEquals(List.of(), fixture.begun);
    fixture.consumer().resume();
    assertFalse(fixture.consumer().isPaused());
    Await.until("both are accepted", () -> member.accepted().size() == 2);
  }

  @Test
  void aPauseFinishesRunningCallsAndStartsNoOthers() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    fixture.consumer().pause();
    fixture.release("a1");
    awaitAccepted(member, "a1");
    ConsumerFixture.turns(member, 3);
    assertEquals(List.of("a1"), fixture.begun);
    fixture.consumer().resume();
    awaitAccepted(member, "a1", "a2");
  }

  @Test
  void aNextTryWaitsForTheEndOfThePause() throws InterruptedException {
    fixture.hold("a");
    fixture.fail("a", new IllegalStateException("first try"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.awaitBegun("a");
    fixture.consumer().pause();
    fixture.release("a");
    ConsumerFixture.turns(member, 5);
    assertEquals(List.of("a"), fixture.begun);
    fixture.consumer().resume();
    awaitAccepted(member, "a");
    assertEquals(List.of("a", "a"), fixture.begun);
  }

  @Test
  void aPauseOutlastsTheSubscription() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    fixture.consumer().pause();
    var broken =
        member.inPoll(() -> {
          throw new IllegalStateException("fenced");
        });
    assertThrows(RuntimeException.class, broken::join);
    ScriptedSubscription next = fixture.broker.nextSubscription();
    next.deliver("k", "a");
    ConsumerFixture.turns(next, 3);
    assertEquals(0, next.handedOut());
    fixture.consumer().resume();
    awaitAccepted(next, "a");
  }

  @Test
  void aMessageWhoseLaneIsLostDuringAPauseIsNotStarted() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    fixture.consumer().pause();
    fixture.release("a1");
    awaitAccepted(member, "a1");
    member.inPoll(() -> member.listener().lost(Set.of(0))).join();
    fixture.consumer().resume();
    member.deliver(0, "a", "a3", Map.of());
    awaitAccepted(member, "a1", "a3");
    assertEquals(List.of("a1", "a3"), fixture.begun);
  }

  @Test
  void closingAPausedConsumerLeavesWhatWasNotBegun() throws InterruptedException {
    ScriptedSubscription member = fixture.startWithOneBehind();
    fixture.consumer().pause();
    fixture.release("a1");
    awaitAccepted(member, "a1");
    DrainReport report = fixture.consumer().close(Await.limit());
    assertEquals(1, report.settled());
    assertEquals(1, report.returned());
    assertEquals(List.of("a1"), fixture.begun);
  }

  @Test
  void keyedAndUnkeyedAreHandledNoFasterThanTheLimitAndAllOfThem() throws InterruptedException {
    fixture.builder.rateLimit(100);
    ScriptedSubscription member = fixture.start();
    long start = System.nanoTime();
    for (int i = 0; i < 20; i++) {
      member.deliver(i % 2 == 0 ? "k" : null, "" + i);
    }
    Await.until("all are accepted", () -> member.accepted().size() == 20);
    // A burst of 10 at once, 10 more at 100 a second.
    assertTrue(System.nanoTime() - start >= 99_000_000L, "faster than the limit");
    assertEquals(20, fixture.begun.size());
  }

  @Test
  void nonsenseIsRefused() throws InterruptedException {
    for (double bad : List.of(0.0, -1.0, Double.NaN, Double.POSITIVE_INFINITY, 1_000_001.0)) {
      assertThrows(IllegalArgumentException.class, () -> fixture.builder.rateLimit(bad));
    }
    ScriptedSubscription member = fixture.start();
    assertThrows(IllegalArgumentException.class, () -> fixture.consumer().pause(" "));
    member.deliver("k", "a");
    awaitAccepted(member, "a");
  }
}
