// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests for implementations of {@link KeySequences}. Each test uses its own topics.
 *
 * <pre>{@code
 * final class MyKeySequencesIT extends KeySequencesConformance {
 *   @Override
 *   protected KeySequences open() {
 *     return new MyKeySequences(database);
 *   }
 * }
 * }</pre>
 */
@ExtendWith(Seed.class)
public abstract class KeySequencesConformance {
  private static final int THREADS = 8;
  private static final int CALLS_PER_THREAD = 50;
  private static final Duration CALL_TIMEOUT = Patience.limit();
  private static final String SOURCE = "trade-service";

  private final Random random = new Random(Seed.value());
  private final String topic = "topic-" + UUID.randomUUID();

  /** Lets a subclass run these tests against its store of key numbers. */
  protected KeySequencesConformance() {}

  /**
   * Opens a store. Each call returns a new one on the same data, as for a process that restarts
   * after a crash. The subclass closes them.
   */
  protected abstract KeySequences open();

  private SequenceKey sequenceKey(String key) {
    return new SequenceKey(topic, key);
  }

  private static List<Long> nextNumbers(KeySequences store, List<SequenceKey> keys) {
    List<Long> numbers = store.next(SOURCE, keys, CALL_TIMEOUT);
    assertEquals(keys.size(), numbers.size(), "one number for each key");
    return numbers;
  }

  private static long nextNumber(KeySequences store, SequenceKey key) {
    return nextNumbers(store, List.of(key)).getFirst();
  }

  private static List<Long> numbersUpTo(long last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }

  @Test
  final void theNumbersOfAKeyAreOneTwoThree() {
    KeySequences store = open();
    assertEquals(
        numbersUpTo(5),
        IntStream.range(0, 5).mapToObj(_ -> nextNumber(store, sequenceKey("k"))).toList());
  }

  @Test
  final void eachKeyOfEachTopicAndSourceIsCountedForItself() {
    KeySequences store = open();
    assertEquals(1, nextNumber(store, sequenceKey("k")));
    assertEquals(1, nextNumber(store, sequenceKey("K")));
    assertEquals(1, nextNumber(store, sequenceKey("k ")));
    assertEquals(1, nextNumber(store, sequenceKey("")));
    assertEquals(1, nextNumber(store, new SequenceKey(topic + "k", "")));
    assertEquals(1, nextNumber(store, new SequenceKey(topic + "-2", "k")));
    assertEquals(List.of(1L), store.next("trade", List.of(sequenceKey("k")), CALL_TIMEOUT));
    assertEquals(List.of(1L), store.next("trade", List.of(sequenceKey("-servicek")), CALL_TIMEOUT));
    assertEquals(2, nextNumber(store, sequenceKey("k")));
  }

  @Test
  final void theNextProcessGoesOnWhereTheLastOneWas() {
    for (long number = 1; number <= 5; number++) {
      assertEquals(number, nextNumber(open(), sequenceKey("k")));
    }
  }

  @Test
  final void aBatchHasItsNumbersInTheOrderOfItsKeys() {
    KeySequences store = open();
    assertEquals(1, nextNumber(store, sequenceKey("b")));
    assertEquals(1, nextNumber(store, sequenceKey("c")));
    assertEquals(2, nextNumber(store, sequenceKey("c")));
    assertEquals(
        List.of(1L, 2L, 3L),
        nextNumbers(store, List.of(sequenceKey("a"), sequenceKey("b"), sequenceKey("c"))));
    assertEquals(
        List.of(4L, 2L, 3L),
        nextNumbers(store, List.of(sequenceKey("c"), sequenceKey("a"), sequenceKey("b"))));
  }

  @Test
  final void aKeyThatStandsInABatchTwiceHasTwoNumbersInOrder() {
    KeySequences store = open();
    List<SequenceKey> batch =
        List.of(
            sequenceKey("a"),
            sequenceKey("b"),
            sequenceKey("a"),
            sequenceKey("a"),
            sequenceKey("b"));
    assertEquals(List.of(1L, 1L, 2L, 3L, 2L), nextNumbers(store, batch));
    assertEquals(List.of(4L, 3L, 5L, 6L, 4L), nextNumbers(open(), batch));
  }

  @Test
  final void aBatchMayHaveSeveralTopics() {
    KeySequences store = open();
    SequenceKey other = new SequenceKey(topic + "-2", "a");
    assertEquals(
        List.of(1L, 1L, 2L),
        nextNumbers(store, List.of(sequenceKey("a"), other, sequenceKey("a"))));
    assertEquals(List.of(2L, 3L), nextNumbers(store, List.of(other, sequenceKey("a"))));
  }

  @Test
  final void anEmptyBatchHasNoNumbers() {
    assertEquals(List.of(), nextNumbers(open(), List.of()));
  }

  @Test
  final void theLargestBatchCanBeDrawn() {
    KeySequences store = open();
    List<SequenceKey> batch =
        IntStream.range(0, KeySequences.MOST_AT_ONCE).mapToObj(i -> sequenceKey("k" + i)).toList();
    assertEquals(Collections.nCopies(batch.size(), 1L), nextNumbers(store, batch));
    assertEquals(Collections.nCopies(batch.size(), 2L), nextNumbers(store, batch));
    List<SequenceKey> one = Collections.nCopies(KeySequences.MOST_AT_ONCE, sequenceKey("one"));
    assertEquals(numbersUpTo(one.size()), nextNumbers(store, one));
  }

  @Test
  final void keysMayBeLongAndOfAnyLetters() {
    KeySequences store = open();
    String odd = "orders/3/17 'quoted' \"twice\"; -- \u00e4\u4e2d \\ % _ {x}\n";
    String longOne = odd + "x".repeat(2_000);
    for (String name : List.of(odd, longOne, longOne + "x", "\ud83d\ude00")) {
      assertEquals(1, nextNumber(store, sequenceKey(name)));
      assertEquals(2, nextNumber(open(), sequenceKey(name)));
    }
  }

  @Test
  final void noNumberIsDrawnTwiceOrLeftOutByThreadsAndProcesses() throws Exception {
    List<List<Long>> drawn =
        drawNumbersConcurrently(store ->
            IntStream.range(0, CALLS_PER_THREAD)
                .mapToObj(_ -> nextNumber(store, sequenceKey("k")))
                .toList());
    for (List<Long> one : drawn) {
      assertEquals(one.stream().sorted().toList(), one, "each sees them rise");
    }
    assertEquals(
        numbersUpTo((long) THREADS * CALLS_PER_THREAD),
        drawn.stream().flatMap(List::stream).sorted().toList());
  }

  /**
   * Uses one set of keys in as many orders as there are threads, so that wrong locking leads to
   * deadlocks.
   */
  @Test
  final void batchesWithCommonKeysDoNotDeadlock() throws Exception {
    List<SequenceKey> keys = IntStream.range(0, 20).mapToObj(i -> sequenceKey("k" + i)).toList();
    List<List<Long>> drawn =
        drawNumbersConcurrently(store -> {
          List<SequenceKey> mine = new ArrayList<>(keys);
          List<Long> ofTheFirst = new ArrayList<>();
          for (int i = 0; i < CALLS_PER_THREAD; i++) {
            Collections.shuffle(mine, random);
            ofTheFirst.add(nextNumbers(store, mine).get(mine.indexOf(keys.getFirst())));
          }
          return ofTheFirst;
        });
    List<Long> all = drawn.stream().flatMap(List::stream).sorted().toList();
    assertEquals(numbersUpTo((long) THREADS * CALLS_PER_THREAD), all);
    assertEquals(
        Collections.nCopies(keys.size(), (long) THREADS * CALLS_PER_THREAD + 1),
        nextNumbers(open(), keys));
  }

  /**
   * Requests key numbers on all threads at once. The threads are split between two store instances,
   * which simulate two processes.
   */
  private List<List<Long>> drawNumbersConcurrently(Function<KeySequences, List<Long>> drawNumbers)
      throws Exception {
    List<KeySequences> stores = List.of(open(), open());
    return ConcurrentTaskRunner.callAll(
        THREADS, thread -> drawNumbers.apply(stores.get(thread % 2)));
  }
}
