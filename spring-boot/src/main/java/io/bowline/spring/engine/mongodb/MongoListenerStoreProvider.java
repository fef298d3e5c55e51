// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.mongodb;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.mongodb.MongoGapStore;
import io.bowline.mongodb.MongoInbox;
import io.bowline.spring.engine.listener.Listener;
import io.bowline.spring.engine.listener.ListenerInboxFactory;
import io.bowline.spring.engine.listener.ListenerStoreProvider;
import io.bowline.spring.engine.listener.ListenerTransactionAttributeReader;
import io.bowline.spring.engine.listener.ListenerTransactionAttributeReader.IsolationAndTimeout;
import io.bowline.spring.engine.listener.SingleDatabaseInbox;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionManager;

/** The inboxes and gap stores of listeners, in MongoDB. */
public record MongoListenerStoreProvider(
    SpringMongoDatabase database,
    @Nullable Duration inboxRetention,
    Duration transactionTimeout,
    ListenerTransactionAttributeReader transactionAttributeReader)
    implements ListenerInboxFactory, ListenerStoreProvider {
  @Override
  public void validateAndRegister(List<Listener> listeners) {
    listeners.forEach(Listener::requireNoConnectionParameter);
    listeners.forEach(this::createInbox);
  }

  @Override
  public Inbox open(Listener listener) {
    MongoInbox inbox = createInbox(listener);
    return new SingleDatabaseInbox(
        listener,
        inbox.handler((message, _) -> listener.handle(List.of(message), null)),
        inbox.batchHandler((messages, _) -> listener.handle(messages, null)),
        1,
        () -> {});
  }

  private MongoInbox createInbox(Listener listener) {
    Duration allowed =
        Duration.ofSeconds(
            transactionAttributeReader
                .attributesRequestedBy(listener, this::findTransactionAttributeConflict)
                .timeoutSeconds());
    MongoInbox inbox = MongoInbox.in(database.client(), database.databaseName(), listener.group());
    return (inboxRetention == null ? inbox : inbox.remembers(inboxRetention))
        .transactions(
            database.inboxTransactions(Collections.max(List.of(allowed, transactionTimeout))));
  }

  private @Nullable String findTransactionAttributeConflict(
      @Nullable TransactionManager namedManager, IsolationAndTimeout isolationAndTimeout) {
    if (isolationAndTimeout.isolation() != IsolationAndTimeout.DEFAULTS.isolation()) {
      return "has an isolation, which MongoDB cannot set: remove it";
    }
    return namedManager == null || database.isManagedBy(namedManager)
        ? null
        : ListenerTransactionAttributeReader.OTHER_MANAGER_MESSAGE;
  }

  @Override
  public void requireAvailable(
      String storesDescription, boolean needsGapStore, boolean needsAttemptStore) {
    if (needsAttemptStore) {
      throw new IllegalStateException(
          storesDescription
              + " cannot be set up: MongoDB has no attempt store. Remove attempt-store, or set"
              + " another store in a ConsumerCustomizer");
    }
  }

  @Override
  public void applyTo(ConsumerBuilder builder, boolean needsGapStore, boolean needsAttemptStore) {
    if (needsGapStore) {
      builder.gapStore(MongoGapStore.in(database.client(), database.databaseName()));
    }
  }
}
