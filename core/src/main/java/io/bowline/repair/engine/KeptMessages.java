// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.message.Message;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The messages that an outbox has sent to one topic and kept. Times are milliseconds since 1970 by
 * the clock of its database.
 */
public interface KeptMessages {
  /**
   * A kept message.
   *
   * @param rowId rises in the order of sending
   * @param id its whole id
   * @param idColumn the id as tables have it, truncated to 255 characters
   * @param key its key, truncated likewise; empty if it has none
   */
  record Kept(long rowId, String id, String idColumn, String key, long appendedAt, long sentAt) {}

  /** One append of a message. */
  record Append(String idColumn, long at) {}

  /** A whole message, with the time of its append. */
  record Stored(Message message, long appendedAt) {}

  long queryNowMillis();

  /** Since when every sent message is kept; the greatest value if a relay may keep nothing. */
  long findKeptSince();

  /** When the oldest kept message of any topic was sent; empty if there is none. */
  OptionalLong findOldestSentAt();

  /**
   * Reads the messages that were sent in a span, in the order of their sending.
   *
   * @param visitor receives pages that are not empty, and returns whether it wants more
   */
  void forEachPage(long since, long until, Predicate<List<Kept>> visitor);

  /** The kept messages with these ids, whole or truncated, in the order of their sending. */
  List<Kept> find(Collection<String> ids);

  /**
   * Reads the first of these rows, as many as have so many bytes, and at least one.
   *
   * @return in the order of the ids; empty for a row that was deleted meanwhile
   */
  List<Optional<Stored>> readFirst(List<Long> rowIds, long maxBytes);

  /** For each of these rows that exists, how many kept messages have its key, from it on. */
  Map<Long, Long> countOfKeysFrom(List<Long> rowIds);

  /** The kept and waiting messages of the topic with these ids, in any outbox of the database. */
  Set<Append> findAppends(Collection<String> idColumns);
}
