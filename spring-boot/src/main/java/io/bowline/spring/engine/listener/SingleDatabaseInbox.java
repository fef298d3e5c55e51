// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.ConsumerInternals;

/**
 * The inbox of a listener in the service's only database, as the handlers that call the listener.
 *
 * @param messagesPerTransaction the most messages that {@code batchHandler} gets for a listener of
 *     single messages
 * @param closeAction ends the inbox's background work
 */
public record SingleDatabaseInbox(
    Listener listener,
    Handler messageHandler,
    BatchHandler batchHandler,
    int messagesPerTransaction,
    Runnable closeAction)
    implements ListenerInboxFactory.Inbox {
  @Override
  public ReliableConsumer startConsumer(ConsumerBuilder builder) {
    if (listener.settings().sharesTransactions()) {
      return ConsumerInternals.of(builder)
          .startSharingTransactions(
              messagesPerTransaction, batchHandler, listener::transactionSharingError);
    }
    return listener.takesBatches()
        ? listener.startBatchConsumer(builder, batchHandler)
        : builder.start(messageHandler);
  }

  @Override
  public void close() {
    closeAction.run();
  }
}
