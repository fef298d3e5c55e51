// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.producer.engine.flow.SendWindow.EntryResult;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SendWindowTest {
  private final SendWindow window = new SendWindow(2, () -> 106); // 100 without reserve
  private final LaneWindowUsage lane = LaneWindowUsage.ofFirstLane();

  /** Asks for room on another thread, and returns once that waits. */
  private FutureTask<EntryResult> waiting(int size) {
    FutureTask<EntryResult> asked = new FutureTask<>(() -> window.enter(lane, size, Await.limit()));
    Thread thread = new Thread(asked);
    thread.setDaemon(true);
    thread.start();
    Await.until("it waits", () -> thread.getState() == Thread.State.TIMED_WAITING);
    return asked;
  }

  @Test
  void messagesAreCounted() throws InterruptedException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 1, ZERO));
    assertEquals(EntryResult.ENTERED, window.enter(lane, 1, ZERO));
    assertEquals(EntryResult.FULL, window.enter(lane, 0, ZERO));
    window.leave(lane, 1, false);
    assertEquals(EntryResult.ENTERED, window.enter(lane, 0, ZERO));
  }

  @Test
  void bytesAreCounted() throws InterruptedException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 60, ZERO));
    assertEquals(EntryResult.SHARE_FULL, window.enter(lane, 41, ofMillis(1)));
    assertEquals(EntryResult.ENTERED, window.enter(lane, 40, ZERO));
  }

  @Test
  void aLimitThatFallsAndRisesIsFollowed() {
    AtomicLong limit = new AtomicLong(16 << 20);
    SendWindow shared = new SendWindow(10_000, limit::get);
    limit.set(1 << 20);
    while (shared.tryEnter(lane, 10_000).hasEntered()) {
      assertTrue(shared.bytes() <= 1 << 20, () -> shared.bytes() + " bytes");
    }
    limit.set(2 << 20);
    assertEquals(EntryResult.ENTERED, shared.tryEnter(lane, 10_000));
  }

  @Test
  void aLimitThatFallsBelowWhatAStalledTopicHoldsLeavesAReserveForOthers() {
    AtomicLong limit = new AtomicLong(8 << 20);
    SendWindow shared = new SendWindow(10_000, limit::get);
    LaneWindowUsage healthy = LaneWindowUsage.ofFirstLane();
    assertEquals(EntryResult.ENTERED, shared.tryEnter(lane, 7 << 20));
    limit.set(1 << 20);
    assertFalse(shared.tryEnter(lane, 1 << 20).hasEntered());
    for (int i = 0; i < 100; i++) {
      assertFalse(shared.tryEnter(lane, 1_000).hasEntered());
      assertEquals(EntryResult.RESERVED, shared.tryEnter(healthy, 1_000));
      shared.leave(healthy, 1_000, true);
    }
  }

  @Test
  void oneLargerThanAllBytesPassesAlone() throws InterruptedException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 1, ZERO));
    assertEquals(EntryResult.FULL, window.enter(lane, 1_000, ZERO));
    window.leave(lane, 1, false);
    assertEquals(EntryResult.ENTERED, window.enter(lane, 1_000, ZERO));
    assertEquals(EntryResult.FULL, window.enter(lane, 0, ZERO));
    window.leave(lane, 1_000, false);
    assertEquals(EntryResult.ENTERED, window.enter(lane, 100, ZERO));
  }

  @Test
  void aWaitingCallerEntersWhenThereIsRoom() throws InterruptedException, ExecutionException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 100, ZERO));
    FutureTask<EntryResult> asked = waiting(100);
    window.leave(lane, 100, false);
    assertEquals(EntryResult.ENTERED, asked.get());
  }

  @Test
  void theWaitIsBounded() throws InterruptedException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 100, ZERO));
    long start = System.nanoTime();
    assertEquals(EntryResult.SHARE_FULL, window.enter(lane, 1, ofMillis(50)));
    assertTrue(System.nanoTime() - start >= 50_000_000);
  }

  @Test
  void aVeryLongWaitDoesNotOverflow() throws InterruptedException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 1, ofSeconds(Long.MAX_VALUE)));
    assertFalse(window.awaitEmpty(ofSeconds(Long.MIN_VALUE)));
    window.leave(lane, 1, false);
    assertTrue(window.awaitEmpty(ofSeconds(Long.MAX_VALUE)));
  }

  @Test
  void closingWakesWaitingCallersAndAdmitsNone() throws InterruptedException, ExecutionException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 100, ZERO));
    FutureTask<EntryResult> asked = waiting(100);
    window.close();
    assertEquals(EntryResult.CLOSED, asked.get());
    window.leave(lane, 100, false);
    assertEquals(EntryResult.CLOSED, window.enter(lane, 1, Await.limit()));
  }

  @Test
  void heldMessagesAndBytesAreReported() {
    assertEquals(EntryResult.ENTERED, window.tryEnter(lane, 60));
    assertEquals(EntryResult.ENTERED, window.tryEnter(lane, 10));
    assertEquals(2, window.messages());
    assertEquals(70, window.bytes());
    window.close();
    window.leave(lane, 60, false);
    assertEquals(1, window.messages());
    assertEquals(10, window.bytes());
  }

  @Test
  @Tag("full")
  void bothBoundsHoldAtTheirLargest() {
    SendWindow wide =
        new SendWindow(SendWindowLimits.MAX_MESSAGES, () -> SendWindowLimits.MAX_BYTES);
    int body = Integer.MAX_VALUE;
    long bodies = fill(wide, body);
    assertEquals(SendWindowLimits.MAX_BYTES / body, bodies);
    assertEquals(SendWindowLimits.MAX_MESSAGES - bodies, fill(wide, 0));
    assertEquals(SendWindowLimits.MAX_MESSAGES, wide.messages());
    assertEquals(bodies * body, wide.bytes());
  }

  /** Enters for one topic after the other, until no topic finds room; returns how often. */
  private static long fill(SendWindow window, int size) {
    long all = 0;
    for (long more = 1; more > 0; all += more) {
      more = fill(window, size, LaneWindowUsage.ofFirstLane());
    }
    return all;
  }

  private static LaneWindowUsage[] topicOf(int lanes) {
    LaneWindowUsage first = LaneWindowUsage.ofFirstLane();
    first.setTopicLaneCount(lanes);
    return IntStream.range(0, lanes).mapToObj(first::ofLane).toArray(LaneWindowUsage[]::new);
  }

  /** Enters for these lanes in rotation, until none finds room; returns how often. */
  private static long fill(SendWindow window, int size, LaneWindowUsage... lanes) {
    long entered = 0;
    for (long before = -1; entered > before; ) {
      before = entered;
      for (LaneWindowUsage each : lanes) {
        entered += window.tryEnter(each, size).hasEntered() ? 1 : 0;
      }
    }
    return entered;
  }

  @Test
  void aThirdOfTheLanesOfATopicLeavesRoomForTheOthers() {
    SendWindow usual = new SendWindow(10_000, () -> 16 << 20);
    LaneWindowUsage[] lanes = topicOf(64);
    assertEquals(9_375, fill(usual, 1, Arrays.copyOfRange(lanes, 0, 21)));
    assertEquals(312, fill(usual, 1, Arrays.copyOfRange(lanes, 21, 64)));
  }

  @Test
  void eachFurtherTopicGetsASmallerPartOfWhatIsLeftOfTheReserve() {
    SendWindow usual = new SendWindow(10_000, () -> 16 << 20);
    for (long expected : List.of(9_375L, 312L, 104L, 52L)) {
      assertEquals(expected, fill(usual, 1, topicOf(16)));
    }
  }

  @Test
  void fortyTopicsWithoutConfirmsLeaveRoomForAnother() {
    SendWindow usual = new SendWindow(10_000, () -> 16 << 20);
    for (int i = 0; i < 40; i++) {
      fill(usual, 1, topicOf(8));
    }
    assertEquals(EntryResult.RESERVED, usual.tryEnter(lane, 1));
  }

  @Test
  void aTopicThatHasLeftTheReserveNoLongerReducesThePartOfOthers() {
    SendWindow usual = new SendWindow(10_000, () -> 16 << 20);
    fill(usual, 1, topicOf(16));
    assertEquals(EntryResult.RESERVED, usual.tryEnter(lane, 1));
    usual.leave(lane, 1, true);
    assertEquals(312, fill(usual, 1, topicOf(16)));
  }

  @Test
  void largeMessagesForManyLanesOfATopicLeaveRoomForAnotherTopic() {
    SendWindow usual = new SendWindow(10_000, () -> 16 << 20);
    assertEquals(31, fill(usual, 1 << 19, topicOf(64)));
    assertEquals(EntryResult.RESERVED, usual.tryEnter(lane, 1 << 19));
  }

  @Test
  void leavingTheReserveMakesRoomInIt() {
    SendWindow small = new SendWindow(32, () -> 1_000);
    assertEquals(30, fill(small, 1, LaneWindowUsage.ofFirstLane()));
    for (int i = 0; i < 3; i++) {
      assertEquals(EntryResult.RESERVED, small.tryEnter(lane, 1));
      assertEquals(EntryResult.SHARE_FULL, small.tryEnter(lane, 1));
      small.leave(lane, 1, true);
    }
  }

  /** Several threads enter and leave at once, with waits: nobody is forgotten, nothing is left. */
  @Test
  void freedRoomReachesAWaitingCaller() {
    SendWindow narrow = new SendWindow(3, () -> 1_000);
    List<CompletableFuture<Integer>> workers = new ArrayList<>();
    for (int worker = 0; worker < 4; worker++) {
      workers.add(CompletableFuture.supplyAsync(() -> enterAndLeave(narrow, 20_000)));
    }
    workers.forEach(worker -> assertEquals(20_000, worker.join()));
    assertEquals(0, narrow.messages());
    assertEquals(0, narrow.bytes());
  }

  /** As many threads as there are places: none may ever find the window full. */
  @Test
  void noCallerIsRefusedWhileThereIsRoom() {
    List<CompletableFuture<Integer>> workers = new ArrayList<>();
    for (int worker = 0; worker < 2; worker++) {
      workers.add(CompletableFuture.supplyAsync(() -> turnedAway(window, 500_000)));
    }
    workers.forEach(worker -> assertEquals(0, worker.join()));
  }

  private int turnedAway(SendWindow from, int times) {
    int full = 0;
    for (int i = 0; i < times; i++) {
      if (from.tryEnter(lane, 1) == EntryResult.ENTERED) {
        from.leave(lane, 1, false);
      } else {
        full++;
      }
    }
    return full;
  }

  private int enterAndLeave(SendWindow narrow, int times) {
    int entered = 0;
    for (int i = 0; i < times; i++) {
      try {
        EntryResult entry = narrow.enter(lane, i % 700, Await.limit());
        if (entry.hasEntered()) {
          entered++;
          narrow.leave(lane, i % 700, entry == EntryResult.RESERVED);
        }
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
    return entered;
  }

  @Test
  void emptinessIsAwaited() throws InterruptedException {
    assertTrue(window.awaitEmpty(ZERO));
    assertEquals(EntryResult.ENTERED, window.enter(lane, 1, ZERO));
    assertFalse(window.awaitEmpty(Duration.ofMillis(1)));
    CompletableFuture<Void> left = CompletableFuture.runAsync(() -> window.leave(lane, 1, false));
    assertTrue(window.awaitEmpty(Await.limit()));
    left.join();
  }

  @Test
  void anInterruptEndsTheWait() throws InterruptedException {
    assertEquals(EntryResult.ENTERED, window.enter(lane, 100, ZERO));
    Thread.currentThread().interrupt();
    assertThrows(InterruptedException.class, () -> window.enter(lane, 1, Await.limit()));
  }
}
