// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.gap.Gap;
import io.bowline.message.engine.NumberRangeSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a group records beside its inbox, so that a reconciliation need not guess why a message has
 * no row. Each method waits for the database, and throws a {@link RuntimeException} that says what
 * to do if that fails. Thread-safe.
 */
public interface InboxLedger {
  /**
   * Records that a group reads a topic into this inbox.
   *
   * @param deadLetterTopic null if it has none
   * @param sinceStart for how long the group has been owed every message
   */
  void recordGroup(
      String topic, String group, @Nullable String deadLetterTopic, Duration sinceStart);

  /** What the store provides for a reconciliation, whose types this package cannot name. */
  <T> Optional<T> capability(Class<T> type);

  /** Records the numbers of messages that the group has filtered, or skipped as unknown types. */
  void recordFiltered(Map<Gap.Chain, NumberRangeSet> numbers);

  /**
   * Discards the recorded letters with these inbox ids, since the group has filtered their replays.
   */
  void discardLetters(String topic, List<String> inboxIds);
}
