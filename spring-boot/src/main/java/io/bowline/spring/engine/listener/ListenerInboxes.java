// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import java.util.List;
import java.util.Optional;

/** Opens the inboxes of listeners, in the service's database. */
public interface ListenerInboxes {
  /**
   * The inbox of a listener, as the handlers that call it.
   *
   * @param messagesPerTransaction the most messages of a listener of single ones that {@code
   *     batchHandler} may get
   * @param closeAction ends its background work
   */
  record Inbox(
      Handler messageHandler,
      BatchHandler batchHandler,
      int messagesPerTransaction,
      Runnable closeAction) {}

  /**
   * Takes listeners with an inbox, before any of them starts.
   *
   * @throws IllegalStateException if the inbox of one cannot work as it is declared
   */
  void validateAndRegister(List<Listener> listeners);

  /** The concurrency of a listener with an inbox; empty for the consumer's default. */
  default Optional<Integer> concurrency(ListenerSettings settings) {
    return settings.concurrency();
  }

  /**
   * Whether {@link Inbox#batchHandler} can call a listener of single messages for each of a batch.
   */
  default boolean canShareTransactions() {
    return false;
  }

  /** The tables that a listener with an inbox waits for before it starts. */
  default List<String> requiredTables() {
    return List.of("bowline_inbox");
  }

  Inbox open(Listener listener);
}
