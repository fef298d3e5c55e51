// SPDX-License-Identifier: Apache-2.0
package io.bowline.sequence;

import java.time.Duration;
import java.util.List;

/**
 * Numbers the messages of each key, 1, 2, 3 …, for all processes that send as one source, and
 * through restarts.
 *
 * <p>Implementations are thread-safe, limit their own waits, and throw if they cannot do something.
 * Each (source, topic, key) has a sequence of its own; the texts may have any length and
 * characters. The kit {@code KeySequencesConformance} of the testkit checks implementations.
 */
@FunctionalInterface
public interface KeySequences {
  /** The most numbers of one call: 1,000. */
  int MOST_AT_ONCE = 1_000;

  /**
   * Assigns the next number of each of these keys, all or none, in one round trip. No number is
   * assigned twice, and none is skipped except those of failed calls.
   *
   * @param source the stable name of the producers
   * @param keys at most {@link #MOST_AT_ONCE}; a key that occurs several times gets as many
   *     numbers, in the order of the list
   * @param timeout the approximate limit of the wait; an implementation may round it up to a
   *     second, and has a limit of its own
   * @return the numbers in the order of the keys, each at least 1
   * @throws RuntimeException if that failed; numbers may be assigned all the same, and are then
   *     never used
   */
  List<Long> next(String source, List<SequenceKey> keys, Duration timeout);

  /**
   * Whether the last call on this thread returned numbers of messages that were sent before and are
   * sent again, as by an outbox. Such a number may be below the last one of its key, and does not
   * change the sequence. False by default.
   */
  default boolean again() {
    return false;
  }
}
