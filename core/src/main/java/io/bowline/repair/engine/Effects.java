// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.message.engine.NumberRangeSet;
import io.bowline.report.SentMark.SentChain;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * What the inbox of a group has recorded of one topic. Times are milliseconds since 1970 by the
 * clock of its database.
 */
public interface Effects {
  /**
   * A row of the inbox.
   *
   * @param idColumn the message's id, truncated to 255 characters
   * @param source of the producer that first sent it; empty if that is not recorded
   * @param appendedAt by the sender's clock; 0 if that is not recorded
   */
  record Effect(String idColumn, long at, String source, long appendedAt) {
    boolean namesAppend() {
      return appendedAt != 0 && !source.isEmpty();
    }
  }

  long queryNowMillis();

  /** Whether a group is known to read a topic with an inbox in this database, even without rows. */
  boolean hasInbox(String topic, String group);

  /** Since when the inbox has every row; empty if the group has no inbox in this database. */
  OptionalLong findCompleteSince();

  /** When a member that records no reasons last applied a message; 0 if none has. */
  long findLastEffectOfOlderMember();

  /** The rows of those of these messages that have one, by their whole ids. */
  Map<String, Effect> find(List<String> ids);

  /**
   * Reads the rows that were written in a span, the oldest first.
   *
   * @param visitor receives pages that are not empty, and returns whether it wants more
   */
  void forEachPage(long since, long until, Predicate<List<Effect>> visitor);

  /** Which of these numbers of a chain the group has filtered, or skipped as unknown types. */
  NumberRangeSet findFilteredNumbers(SentChain chain, long first, long last);

  /** Reads for which message ids an operator has accepted the loss. */
  Predicate<String> readDismissals();

  /** The first rows from a time on; empty only if there are none. */
  default List<Effect> findFirst(long since) {
    List<Effect> first = new ArrayList<>();
    forEachPage(since, Long.MAX_VALUE, page -> !first.addAll(page));
    return first;
  }
}
