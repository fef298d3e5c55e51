// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.spring.engine.lifecycle.RequiredTablesCheck;
import java.util.List;
import java.util.Optional;

/** Opens the inboxes of listeners, in the service's database. */
public interface ListenerInboxFactory {
  /** The open inbox of one listener. */
  interface Inbox {
    /** Starts a consumer that calls the listener in the transactions of this inbox. */
    ReliableConsumer startConsumer(ConsumerBuilder builder);

    /**
     * Whether this inbox itself limits the listener's concurrent calls across all of its topics.
     */
    default boolean limitsConcurrency() {
      return false;
    }

    /** Changes the limit of an inbox that {@linkplain #limitsConcurrency has one}. */
    default void setConcurrency(int calls) {}

    /** Ends the inbox's background work. */
    void close();
  }

  /**
   * Validates and registers the listeners that have an inbox, before any of them starts.
   *
   * @throws IllegalStateException if the inbox of one cannot work as it is declared
   */
  void validateAndRegister(List<Listener> listeners);

  /** The concurrency of a listener with an inbox; empty for the consumer's default. */
  default Optional<Integer> concurrency(ListenerSettings settings) {
    return settings.concurrency();
  }

  /** The pool of which each call holds a connection; empty if there is none of a known size. */
  default Optional<ConnectionPool> connectionPool() {
    return Optional.empty();
  }

  /** Whether an inbox can call a listener of single messages several times in one transaction. */
  default boolean canShareTransactions() {
    return false;
  }

  /**
   * Whether the messages of a listener do share transactions, which its setting alone does not
   * decide.
   */
  default boolean sharesTransactions(Listener listener) {
    return false;
  }

  /** The tables that a listener with an inbox waits for before it starts. */
  default List<String> requiredTables() {
    return RequiredTablesCheck.INBOX_TABLES;
  }

  Inbox open(Listener listener);
}
