// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BlockedLaneDetectorTest {
  private static final long SECOND = 1_000_000_000;

  private final ConsumerMessageBuffer held = new ConsumerMessageBuffer();
  private final StuckMessageScanner scan = new StuckMessageScanner();
  private final BlockedLaneDetector lanes = new BlockedLaneDetector(() -> 4, scan);
  private final List<Integer> full = new ArrayList<>();
  private boolean prefetches;
  private Optional<String> limit = Optional.empty();

  /** Adds messages of a key; returns the first. */
  private InFlightMessage arrive(int lane, String key, int count) {
    InFlightMessage first = Arrivals.of(held.getOrCreateLane(lane), key, 1);
    held.addArrived(first);
    for (int i = 1; i < count; i++) {
      held.addArrived(Arrivals.of(held.getOrCreateLane(lane), key, 1));
    }
    return first;
  }

  private static void fail(InFlightMessage inFlight) {
    inFlight.attempts.recordFailure(new IOException(), true);
  }

  private String at(int second) {
    long now = second * SECOND;
    full.forEach(lane -> held.getOrCreateLane(lane).wasFullSinceHealthCheck = true);
    scan.scanMessages(held, List.of(), 0, now);
    List<String> reasons = new ArrayList<>();
    BlockedLaneFormatter.addHealthReasons(
        lanes.findBlockedLanes(held, _ -> limit, prefetches, now), now, reasons);
    return String.join("\n", reasons);
  }

  private static void assertSays(String start, String reasons) {
    assertTrue(reasons.startsWith(start), reasons);
  }

  @Test
  void aFailingKeyThatFillsItsLaneIsNamedWithCauseAndRemedy() {
    fail(arrive(3, "small", 2));
    InFlightMessage first = arrive(3, "big", 1_500);
    fail(first);
    full.add(3);
    assertEquals("", at(0));
    assertEquals(
        "lane 3 waits for key 'big', of which 1,500 messages are in memory: the lane's share of"
            + " maxInMemory is used up, so other keys of this lane wait too. Message "
            + first.message.id()
            + " has been failing for 2 s, at last by java.io.IOException. Fix the cause, which the"
            + " log has, or let such messages go to the dead letters sooner: deadLetters(topic),"
            + " fewer attempts, parkKey(); or let them wait in a retryStore(…)",
        at(2));
  }

  @Test
  void aFailingKeyIsReportedOnlyOnceItsLaneReachesALimit() {
    fail(arrive(0, "k", 1));
    at(0);
    assertEquals("", at(5));
    limit = Optional.of("its span is used up");
    assertSays("lane 0 waits for key 'k', of which 1 message is in memory: its span is", at(6));
  }

  @Test
  void anOrdinaryBacklogIsNotReportedAlsoIfOneOfItsMessagesFails() {
    fail(arrive(0, "k", 1));
    for (int i = 0; i < 100; i++) {
      arrive(0, "k" + i, 1);
    }
    held.getOrCreateLane(0).readyQueueCount.set(100);
    full.add(0);
    at(0);
    assertEquals("", at(60));
  }

  @Test
  void aCallThatDoesNotReturnIsTheCause() {
    arrive(0, "k", 50).toggleRunning();
    full.add(0);
    at(0);
    assertEquals("", at(9));
    assertTrue(at(10).contains("has been running for 10 s. See what it waits for"));
  }

  @Test
  void aKeyThatIsMerelyBusyIsReportedOnlyWhileHandlersAreIdle() {
    arrive(0, "hot", 50);
    full.add(0);
    at(0);
    assertTrue(at(10).contains("For 10 s it has had more messages than one handler finishes"));
    for (int i = 0; i < 4; i++) {
      arrive(1, "k" + i, 1).tryBeginWork();
    }
    assertEquals("", at(11));
  }

  @Test
  void aKeyWhoseMessagesFailOneAfterAnotherIsNotCalledBusyAndStaysReportedWhenItRecovers() {
    arrive(0, "bad", 50);
    full.add(0);
    String said = "";
    for (int second = 0; second <= 10; second++) {
      InFlightMessage front = Objects.requireNonNull(held.getOrCreateLane(0).oldest());
      fail(front);
      said = at(second);
      held.removeSettled(front);
    }
    assertTrue(said.contains("have failed one after another, at last by java.io.IOExc"), said);
    assertTrue(at(13).contains("more messages than one handler finishes"));
  }

  @Test
  void aKeyWhoseMessagesWaitForTheGapStoreIsNotCalledBusy() {
    for (int i = 0; i < 50; i++) {
      arrive(0, "hot", 1).finish(ProcessingOutcome.HANDLED);
    }
    full.add(0);
    at(0);
    assertEquals("", at(10));
  }

  @Test
  void aKeyOnItsWayIntoTheRetryStoreGetsNoAdviceAboutTheHandler() {
    arrive(0, "hot", 50).awaitsRetryStore = true;
    full.add(0);
    at(0);
    assertTrue(at(10).contains("For 10 s its messages have waited for the retry store"));
  }

  @Test
  void aPostponedMessageGetsNoAdviceAboutAttempts() {
    arrive(0, "k", 5).attempts.restore(0, 1);
    full.add(0);
    at(0);
    assertTrue(at(2).contains("uses up no attempts. Provide what it waits for"));
  }

  @Test
  void underAPrefetchAHotKeyIsReportedBelowEveryLimitIfItsMessagesKeepComing() {
    prefetches = true;
    arrive(0, "hot", 300);
    at(0);
    assertEquals("", at(10), "the broker may have no more");
    arrive(0, "hot", 50);
    assertSays(
        "lane 0 waits for key 'hot', of which 350 messages are in memory: the broker sends",
        at(11));
  }

  private void settleAll() {
    for (InFlightMessage old = held.getOrCreateLane(0).oldest();
        old != null;
        old = held.getOrCreateLane(0).oldest()) {
      held.removeSettled(old);
    }
  }

  /** Each check sees a new batch, after which only another key has a message for this long. */
  private String afterBursts(int firstSecond, int restMillis) {
    String said = "";
    for (int second = firstSecond; second < firstSecond + 15; second++) {
      said = afterBatches(second, 30);
      lanes.forgetRestingKeys(second * SECOND);
      settleAll();
      arrive(0, "other", 1);
      lanes.forgetRestingKeys(second * SECOND + restMillis * 1_000_000L);
    }
    return said;
  }

  @Test
  void aKeyThatCatchesUpBetweenItsBurstsIsNotReported() {
    assertEquals("", afterBursts(0, 400));
    assertSays("lane 0 waits for key 'hot'", afterBursts(15, 100));
  }

  /** Checks once a second, with a new batch of each size, and returns the last reasons. */
  private String afterBatches(int firstSecond, int... sizes) {
    limit = Optional.of("its queue waits for its batch");
    String said = "";
    for (int i = 0; i < sizes.length; i++) {
      settleAll();
      if (sizes[i] > 0) {
        arrive(0, "hot", sizes[i]);
      }
      said = at(firstSecond + i);
    }
    return said;
  }

  @Test
  void aKeyThatFillsBatchAfterBatchIsReportedAlsoBetweenTwoOfThem() {
    assertEquals("", afterBatches(0, 30, 4, 21, 0, 17, 1, 9, 28, 12, 3));
    assertSays(
        "lane 0 waits for key 'hot', of which 25 messages are in memory: its queue waits for its",
        afterBatches(10, 25));
    assertTrue(afterBatches(11, 0).contains("more messages than one handler finishes"));
    assertEquals("", afterBatches(12, 0));
  }

  @Test
  void aKeyWithSmallBatchesOrWithRestsIsNotReported() {
    assertEquals("", afterBatches(0, 30, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3));
    assertEquals("", afterBatches(12, 30, 20, 0, 0, 30, 20, 0, 0, 30, 20, 0, 0, 30));
  }

  @Test
  void keysStayShortTextAndLanesFew() {
    for (int lane = 0; lane < 8; lane++) {
      fail(arrive(lane, "a\nb" + "c".repeat(500), 1));
      full.add(lane);
    }
    at(0);
    List<String> reasons = at(2).lines().toList();
    assertSays("lane 0 waits for key 'a\\x0ab" + "c".repeat(97) + "…',", reasons.getFirst());
    assertEquals(List.of("3 more lanes wait for a key"), reasons.subList(5, reasons.size()));
  }
}
