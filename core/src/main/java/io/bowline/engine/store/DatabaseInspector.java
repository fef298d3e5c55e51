// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads what the outboxes, the inboxes and the retry store of one database hold, whichever service
 * owns them. It changes nothing, and each method throws if the database fails. Thread-safe.
 */
public interface DatabaseInspector {
  /** For a store that has neither outboxes nor retries, such as Redis. */
  DatabaseInspector EMPTY = new DatabaseInspector() {};

  /** The outboxes of this database, each with the number of its relays that may be sending. */
  default Map<String, Long> countRelaysByOutbox() {
    return Map.of();
  }

  /** The id of a message that waits in an outbox, is not parked, and has more bytes than these. */
  default Optional<String> findMessageLargerThan(String outbox, String topic, long bytes) {
    return Optional.empty();
  }

  /** The topics of the messages in an outbox: waiting, parked and scheduled. May scan tables. */
  default Set<String> readOutboxTopics(String outbox) {
    return Set.of();
  }

  /** For how long the oldest unparked message of an outbox has been due; zero if none is. */
  default Duration readLongestWait(String outbox) {
    return Duration.ZERO;
  }

  /**
   * Whether an inbox or a version guard of any group has the record of a message of this topic;
   * true in doubt. May scan tables.
   */
  default boolean hasProcessedMessagesOf(String topic) {
    return true;
  }

  /** The messages of a group in the retry store of this database; 0 if it has no such store. */
  default long countStoredRetries(String topic, String group) {
    return 0;
  }
}
