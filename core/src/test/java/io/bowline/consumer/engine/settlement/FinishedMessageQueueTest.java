// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settlement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class FinishedMessageQueueTest {
  private static final Duration LONG = Await.limit();
  private static final Duration SHORT = Duration.ofMillis(2);

  private final FinishedMessageQueue finished = new FinishedMessageQueue();
  private final AssignedLaneState lane = new AssignedLaneState(0);

  private InFlightMessage work() {
    return Arrivals.of(lane, "k", 0);
  }

  private static List<InFlightMessage> all(@Nullable InFlightMessage first) {
    List<InFlightMessage> all = new ArrayList<>();
    for (InFlightMessage inFlight = first;
        inFlight != null;
        inFlight = inFlight.takeNextFinished()) {
      all.add(inFlight);
    }
    return all;
  }

  @Test
  void allAreTakenOnceInTheOrderOfFinishing() {
    List<InFlightMessage> works = List.of(work(), work(), work());
    works.forEach(finished::add);
    assertEquals(works, all(finished.takeAll()));
    assertNull(finished.takeAll());
  }

  @Test
  void aTakenMessageKeepsNoOtherInMemory() {
    List<InFlightMessage> works = List.of(work(), work());
    works.forEach(finished::add);
    assertEquals(2, all(finished.takeAll()).size());
    works.forEach(inFlight -> assertNull(inFlight.finishedListLink));
  }

  @Test
  void aWaitEndsWithAsManyAsAreWanted() {
    finished.add(work());
    CompletableFuture<List<InFlightMessage>> taken =
        CompletableFuture.supplyAsync(() -> all(finished.awaitAndTakeAll(Machine.REAL, 3, LONG)));
    finished.add(work());
    finished.add(work());
    assertEquals(3, taken.join().size());
  }

  @Test
  void aWaitThatTimesOutReturnsTheFinishedMessages() {
    finished.add(work());
    assertEquals(1, all(finished.awaitAndTakeAll(Machine.REAL, 2, SHORT)).size());
  }

  @Test
  void anInterruptEndsAWaitAndStays() {
    Thread.currentThread().interrupt();
    assertNull(finished.awaitAndTakeAll(Machine.REAL, 1, LONG));
    assertTrue(Thread.interrupted());
  }

  /** Four threads finish as fast as they can, one takes: now waiting, now not. */
  @Test
  void noneIsLostOrTakenTwiceAndEachThreadsOrderIsKept() {
    int each = 20_000;
    CountDownLatch begin = new CountDownLatch(1);
    ConcurrentHashMap<InFlightMessage, Integer> numbers = new ConcurrentHashMap<>();
    List<AssignedLaneState> lanes = IntStream.range(0, 4).mapToObj(AssignedLaneState::new).toList();
    List<Thread> threads =
        lanes.stream().map(own -> new Thread(() -> finish(own, each, begin, numbers))).toList();
    threads.forEach(Thread::start);
    begin.countDown();
    int[] last = new int[lanes.size()];
    int taken = 0;
    for (int turn = 0; taken < each * lanes.size(); turn++) {
      InFlightMessage first =
          turn % 2 == 0 ? finished.takeAll() : finished.awaitAndTakeAll(Machine.REAL, 9, SHORT);
      for (InFlightMessage inFlight : all(first)) {
        assertEquals(++last[inFlight.lane.lane], numbers.remove(inFlight));
        taken++;
      }
    }
    assertTrue(numbers.isEmpty());
  }

  private void finish(
      AssignedLaneState own,
      int each,
      CountDownLatch begin,
      ConcurrentHashMap<InFlightMessage, Integer> numbers) {
    try {
      begin.await();
    } catch (InterruptedException _) {
      return;
    }
    for (int i = 1; i <= each; i++) {
      InFlightMessage inFlight = Arrivals.of(own, "k", 0);
      numbers.put(inFlight, i);
      finished.add(inFlight);
    }
  }
}
