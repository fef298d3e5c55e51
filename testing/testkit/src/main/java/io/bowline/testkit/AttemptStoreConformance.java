// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.attempt.AttemptKey;
import io.bowline.attempt.AttemptStore;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests for implementations of {@link AttemptStore}. Each run uses new messages.
 *
 * <pre>{@code
 * final class MyAttemptStoreIT extends AttemptStoreConformance {
 *   @Override
 *   protected AttemptStore open() {
 *     return new MyAttemptStore(database);
 *   }
 * }
 * }</pre>
 */
public abstract class AttemptStoreConformance {
  private static final int THREADS = 8;
  private static final int ATTEMPTS_PER_THREAD = 50;

  private final String topic = "topic-" + UUID.randomUUID();

  /** Lets a subclass run these tests against its attempt store. */
  protected AttemptStoreConformance() {}

  /**
   * Opens a store. Each call returns a new one on the same data, as for a process that restarts
   * after a crash. The subclass closes them.
   */
  protected abstract AttemptStore open();

  private AttemptKey attemptKey(String messageId) {
    return new AttemptKey(topic, "billing", messageId);
  }

  private static int beginAttemptAndGetCount(AttemptStore store, AttemptKey message) {
    List<Integer> counts = store.begin(List.of(message));
    assertEquals(1, counts.size(), "one answer for one message");
    return counts.getFirst();
  }

  @Test
  final void attemptsAreCountedFromOne() {
    AttemptStore store = open();
    for (int attempt = 1; attempt <= 5; attempt++) {
      assertEquals(attempt, beginAttemptAndGetCount(store, attemptKey("m")));
    }
  }

  @Test
  final void eachMessageOfEachGroupAndTopicIsCountedForItself() {
    AttemptStore store = open();
    assertEquals(1, beginAttemptAndGetCount(store, attemptKey("m")));
    assertEquals(1, beginAttemptAndGetCount(store, attemptKey("M")));
    assertEquals(1, beginAttemptAndGetCount(store, new AttemptKey(topic, "shipping", "m")));
    assertEquals(1, beginAttemptAndGetCount(store, new AttemptKey(topic + "-2", "billing", "m")));
    assertEquals(2, beginAttemptAndGetCount(store, attemptKey("m")));
  }

  @Test
  final void attemptCountsCarryOverToTheNextProcess() {
    assertEquals(1, beginAttemptAndGetCount(open(), attemptKey("m")));
    assertEquals(2, beginAttemptAndGetCount(open(), attemptKey("m")));
    open().clear(List.of(attemptKey("m")));
    assertEquals(1, beginAttemptAndGetCount(open(), attemptKey("m")));
  }

  @Test
  final void aBatchIsCountedInTheOrderOfItsMessages() {
    AttemptStore store = open();
    store.begin(List.of(attemptKey("b")));
    store.begin(List.of(attemptKey("b"), attemptKey("c")));
    List<AttemptKey> batch = List.of(attemptKey("a"), attemptKey("b"), attemptKey("c"));
    assertEquals(List.of(1, 3, 2), store.begin(batch));
    store.forgive(batch);
    assertEquals(List.of(1, 3, 2), store.begin(batch));
    store.clear(batch);
    assertEquals(List.of(1, 1, 1), store.begin(batch));
  }

  @Test
  final void aForgivenAttemptIsNotCounted() {
    AttemptStore store = open();
    store.begin(List.of(attemptKey("m")));
    store.begin(List.of(attemptKey("m")));
    store.forgive(List.of(attemptKey("m")));
    assertEquals(2, beginAttemptAndGetCount(store, attemptKey("m")));
  }

  @Test
  final void thereAreNeverFewerThanNone() {
    AttemptStore store = open();
    store.forgive(List.of(attemptKey("m")));
    store.forgive(List.of(attemptKey("m")));
    assertEquals(1, beginAttemptAndGetCount(store, attemptKey("m")));
  }

  @Test
  final void aClearedCountStartsAgain() {
    AttemptStore store = open();
    store.clear(List.of(attemptKey("m")));
    store.begin(List.of(attemptKey("m")));
    store.begin(List.of(attemptKey("m")));
    store.clear(List.of(attemptKey("m")));
    assertEquals(1, beginAttemptAndGetCount(store, attemptKey("m")));
  }

  @Test
  final void idsMayBeLongAndOfAnyLetters() {
    AttemptStore store = open();
    String odd = "orders/3/17 'quoted' \"twice\"; -- \u00e4\u4e2d \\ % _";
    String longOne = odd + "x".repeat(200);
    for (String id : List.of(odd, longOne, longOne + "x")) {
      assertEquals(1, beginAttemptAndGetCount(store, attemptKey(id)));
      assertEquals(2, beginAttemptAndGetCount(open(), attemptKey(id)));
    }
  }

  @Test
  final void noCountIsLostBetweenThreadsAndProcesses() throws Exception {
    List<AttemptStore> stores = List.of(open(), open());
    List<Integer> all =
        ConcurrentTaskRunner.callAllAndFlatten(
            THREADS, thread -> beginManyAttempts(stores.get(thread % 2)));
    assertEquals(
        IntStream.rangeClosed(1, THREADS * ATTEMPTS_PER_THREAD).boxed().toList(),
        all.stream().sorted().toList());
  }

  private List<Integer> beginManyAttempts(AttemptStore store) {
    return IntStream.range(0, ATTEMPTS_PER_THREAD)
        .mapToObj(_ -> beginAttemptAndGetCount(store, attemptKey("m")))
        .toList();
  }
}
