// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.attempt.AttemptKey;
import io.bowline.attempt.AttemptStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts attempts in memory, for tests. Consumers of this JVM can share it. Thread-safe. */
public final class InMemoryAttemptStore implements AttemptStore {
  /** The maximum number of messages with counts: 100,000. */
  public static final int MOST = 100_000;

  private final Map<AttemptKey, Integer> attemptsByMessage = new HashMap<>();

  /** Creates an empty store. */
  public InMemoryAttemptStore() {}

  /**
   * Counts an attempt for each of these messages.
   *
   * @throws IllegalStateException if there would be counts for more than {@link #MOST} messages
   */
  @Override
  public synchronized List<Integer> begin(List<AttemptKey> messages) {
    if (attemptsByMessage.size() + messages.size() > MOST) {
      throw new IllegalStateException(
          "Attempts at %,d messages are counted in memory, and no more can be: clear them"
              .formatted(attemptsByMessage.size()));
    }
    List<Integer> now = new ArrayList<>();
    messages.forEach(message -> now.add(attemptsByMessage.merge(message, 1, Integer::sum)));
    return now;
  }

  @Override
  public synchronized void forgive(List<AttemptKey> messages) {
    messages.forEach(message ->
        attemptsByMessage.computeIfPresent(message, (_, count) -> count > 1 ? count - 1 : null));
  }

  @Override
  public synchronized void clear(List<AttemptKey> messages) {
    messages.forEach(attemptsByMessage::remove);
  }

  /** The number of counted attempts of a message. */
  public synchronized int attempts(AttemptKey message) {
    return attemptsByMessage.getOrDefault(message, 0);
  }
}
