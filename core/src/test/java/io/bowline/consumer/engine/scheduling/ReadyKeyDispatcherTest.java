// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReadyKeyDispatcherTest {
  private final AssignedLaneState one = new AssignedLaneState(0);
  private final AssignedLaneState two = new AssignedLaneState(1);
  private int woken;
  private ReadyKeyDispatcher ready = ready(4, false);

  private void add(AssignedLaneState lane, String... keys) {
    ready.add(Arrays.stream(keys).map(key -> new KeyQueue(key, lane)).toList());
  }

  private List<String> takeAll() {
    List<String> keys = new ArrayList<>();
    for (KeyQueue queue = ready.takeNextQueue(false);
        queue != null;
        queue = ready.takeNextQueue(false)) {
      keys.add(Objects.requireNonNull(queue.key));
    }
    return keys;
  }

  @Test
  void lanesTakeTurnsAndSoDoTheirKeys() {
    add(one, "a", "b", "c", "d");
    add(two, "x", "y");
    assertEquals(4, one.waitingKeyCount());
    assertEquals(List.of("a", "x", "b", "y", "c", "d"), takeAll());
    assertEquals(0, one.waitingKeyCount());
    assertFalse(ready.hasWaitingQueue());
  }

  @Test
  void aLaneThatOccupiesItsShareOfTheHandlersGetsOnlyWhatOthersLeave() {
    one.tryBeginWork();
    one.tryBeginWork();
    add(one, "a", "b");
    add(two, "x", "y", "z");
    assertEquals(List.of("x", "y", "z", "a", "b"), takeAll());
  }

  @Test
  void failingKeysTakeTurnsWithTheOthersAndLeaveThemAQuarterOfTheHandlers() {
    List<KeyQueue> failing =
        Stream.of("p", "q", "r", "s").map(key -> new KeyQueue(key, one)).toList();
    failing.forEach(queue -> queue.onCallEnded(false));
    ready.add(failing);
    add(one, "a", "b");
    assertEquals(2, one.waitingKeyCount());
    assertEquals(List.of("a", "p", "b", "q", "r"), takeAll());
    ready.onQueueRunEnded(true);
    assertEquals(List.of("s"), takeAll());
  }

  private KeyQueue overtaken(String key) {
    KeyQueue queue = new KeyQueue(key, one);
    queue.hasFallenBehindLane = true;
    return queue;
  }

  private KeyQueue take(String expected) {
    KeyQueue queue = Objects.requireNonNull(ready.takeNextQueue(false));
    assertEquals(expected, queue.key);
    return queue;
  }

  @Test
  void anOvertakenKeyGoesFirstInItsLaneButNotBeforeOtherLanes() {
    one.tryBeginWork();
    add(two, "x", "y");
    add(one, "a", "b");
    ready.add(List.of(overtaken("hot")));
    assertEquals(List.of("x", "hot", "y", "a", "b"), takeAll());
  }

  @Test
  void overtakenKeysGetAtMostHalfOfTheCallsOfTheirLane() {
    add(one, "a");
    ready.add(List.of(overtaken("p")));
    assertEquals(List.of("a", "p"), takeAll(), "the lane has only one handler");
    one.tryBeginWork();
    one.tryBeginWork();
    add(one, "a");
    ready.add(List.of(overtaken("p"), overtaken("q")));
    assertEquals(List.of("p", "a", "q"), takeAll(), "it has three");
  }

  @Test
  void anOvertakenKeyGoesFirstOnlyWhileOtherHealthyKeysGetTurns() {
    one.tryBeginWork();
    add(one, "a", "b");
    ready.add(List.of(overtaken("slow")));
    ready.add(List.of(take("slow")));
    KeyQueue slow = take("slow");
    take("a");
    ready.add(List.of(slow));
    ready.add(List.of(take("slow")));
    take("slow");
    KeyQueue failing = overtaken("failing");
    failing.onCallEnded(false);
    ready.add(List.of(failing));
    take("failing");
    ready.add(List.of(slow));
    assertEquals(List.of("b", "slow"), takeAll());
  }

  @Test
  void aKeyThatPausesOrBecomesIdleLetsAnotherOneCatchUp() {
    KeyScheduler scheduler = new KeyScheduler(1);
    one.tryBeginWork();
    add(one, "a", "b", "c");
    ready.add(List.of(overtaken("pauses")));
    scheduler.pause(take("pauses"));
    take("a");
    ready.add(List.of(overtaken("idle")));
    assertNull(scheduler.front(take("idle")));
    take("b");
    ready.add(List.of(overtaken("hot")));
    take("hot");
  }

  @Test
  void aFailingKeyDoesNotGoFirst() {
    one.tryBeginWork();
    KeyQueue failing = overtaken("failing");
    failing.onCallEnded(false);
    add(one, "a");
    ready.add(List.of(failing));
    assertEquals(List.of("a", "failing"), takeAll());
  }

  @Test
  void threadsAreWokenOneAtATimeWhileQueuesWait() {
    add(one, "a", "b");
    add(two, "x");
    assertEquals(1, woken);
    ready.takeNextQueue(true);
    assertEquals(2, woken);
    ready.takeNextQueue(false);
    assertEquals(2, woken, "the second thread is still on its way");
    ready.takeNextQueue(true);
    assertEquals(2, woken, "nothing waits");
  }

  @Test
  void callsThatOccupyNoThreadAreLimitedHere() {
    ready = ready(2, true);
    add(one, "a", "b", "c", "d");
    assertEquals(List.of("a", "b"), takeAll());
    assertNull(ready.takeNextQueue(true));
    ready.onQueueRunEnded(false);
    ready.handOverToOtherThread();
    assertEquals(2, woken, "a thread that leaves wakes another");
    assertEquals(List.of("c"), takeAll());
  }

  private ReadyKeyDispatcher ready(int concurrency, boolean countsCalls) {
    ReadyKeyDispatcher keys = new ReadyKeyDispatcher(() -> concurrency, countsCalls);
    keys.setWakeAction(() -> woken++);
    return keys;
  }

  /** A queue that is neither taken nor waiting would never run again. */
  @Test
  void aQueueThatDoesNotFitIntoABatchIsTheNextOneAgain() {
    ReadyKeyDispatcher keys = new ReadyKeyDispatcher(() -> 4, false);
    AssignedLaneState only = new AssignedLaneState(0);
    KeyQueue first = new KeyQueue("a", only);
    KeyQueue second = new KeyQueue("b", only);
    keys.add(List.of(first, second));
    assertSame(first, keys.takeQueueForBatch(only, false));
    keys.putBack(first, only);

    assertSame(first, keys.takeQueueForBatch(only, false));
    assertTrue(keys.hasWaitingQueue());
    assertSame(second, keys.takeQueueForBatch(only, false));
    assertFalse(keys.hasWaitingQueue());
  }
}
