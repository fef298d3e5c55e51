// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Assigns sequence numbers in memory, for tests. Producers of this JVM can share it. Thread-safe.
 */
public final class InMemoryKeySequences implements KeySequences {
  /** The maximum number of keys: 100,000. */
  public static final int MOST = 100_000;

  private final Map<SourceAndKey, Long> lastNumberByKey = new HashMap<>();

  private record SourceAndKey(String source, SequenceKey key) {}

  /** Creates an empty store. */
  public InMemoryKeySequences() {}

  /**
   * Assigns the next numbers.
   *
   * @throws IllegalStateException if there would be more than {@link #MOST} keys
   */
  @Override
  public synchronized List<Long> next(String source, List<SequenceKey> keys, Duration timeout) {
    if (lastNumberByKey.size() + keys.size() > MOST) {
      throw new IllegalStateException(
          "%,d keys are counted in memory, and no more can be: use a store"
              .formatted(lastNumberByKey.size()));
    }
    List<Long> numbers = new ArrayList<>();
    keys.forEach(
        key -> numbers.add(lastNumberByKey.merge(new SourceAndKey(source, key), 1L, Long::sum)));
    return numbers;
  }

  /** The last number of a key; 0 if there is none. */
  public synchronized long last(String source, SequenceKey key) {
    return lastNumberByKey.getOrDefault(new SourceAndKey(source, key), 0L);
  }
}
