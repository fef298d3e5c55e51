// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.spring.engine.databases.DatabaseRoutingInbox;
import io.bowline.spring.engine.databases.InboxRouting;
import io.bowline.spring.engine.databases.RoutedDatabaseRegistry;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Opens the inboxes of listeners in a service with several databases.
 *
 * @param singleDatabaseFactory has the settings and checks that apply to each database
 * @param routing null if the application has not said which database a message belongs to
 */
public record DatabaseRoutingInboxFactory(
    JdbcListenerInboxFactory singleDatabaseFactory,
    RoutedDatabaseRegistry databases,
    @Nullable InboxRouting routing)
    implements ListenerInboxFactory {
  @Override
  public void validateAndRegister(List<Listener> listeners) {
    for (Listener listener : listeners) {
      listener.methods().forEach(DataSourceAnnotationCheck::requireNoDataSourceAnnotation);
      ListenerMethod method = listener.methods().getFirst();
      if (routing == null) {
        throw method.declarationError(
            "it has an inbox, and the service has several databases. Say which one a message"
                + " belongs to, with BowlineDatabases.routeInboxes");
      }
      if (listener.takesBatches() || listener.settings().sharesTransactions()) {
        throw method.declarationError(
            "the messages of one transaction could belong to different databases. Take one message"
                + " at a time, without messages-per-transaction");
      }
      if (!(singleDatabaseFactory.defaultTransactions() instanceof PlatformTransactionRunner)) {
        throw method.declarationError(
            "the inboxes of several databases need Spring's transactions. Remove the bean of type"
                + " ManagedTransactions");
      }
      ListenerRetryStoreSettings retryStore = listener.settings().retryStore();
      if (!retryStore.isConfigured()) {
        throw method.declarationError(
            "the messages of a database that is down or slow would fill the lanes of its topic, and"
                + " stop the other databases. Set bowline.listener.retry-store.after=0s, so that"
                + " they wait in a retry store. If each database has a topic of its own, "
                + retryStore.describeHowToDisable());
      }
    }
    singleDatabaseFactory.validateAndReserveConnections(listeners);
    databases.addRequiredTables(singleDatabaseFactory.requiredTables());
  }

  /** No table holds up the start of a listener, since each database is checked by itself. */
  @Override
  public List<String> requiredTables() {
    return List.of();
  }

  /**
   * Returns true although messages cannot share a transaction here, so that {@link
   * #validateAndRegister} refuses that setting with the right reason.
   */
  @Override
  public boolean canShareTransactions() {
    return true;
  }

  @Override
  public Optional<Integer> concurrency(ListenerSettings settings) {
    return singleDatabaseFactory.concurrency(settings);
  }

  @Override
  public Optional<ConnectionPool> connectionPool() {
    return singleDatabaseFactory.connectionPool();
  }

  @Override
  public Inbox open(Listener listener) {
    // For one topic the consumer keeps the limit, which a customizer may have changed.
    boolean hasSeveralTopics =
        listener.settings().annotationValues().topics().mayHaveSeveralTopics();
    int maxCalls =
        hasSeveralTopics ? concurrency(listener.settings()).orElseThrow() : Integer.MAX_VALUE;
    DatabaseRoutingInbox.RoutingInboxSettings settings =
        new DatabaseRoutingInbox.RoutingInboxSettings(
            (pool, check) -> singleDatabaseFactory.configureInbox(listener, pool, check).open(),
            (message, connection) -> listener.handle(List.of(message), connection),
            singleDatabaseFactory.properties().remembers(),
            maxCalls);
    DatabaseRoutingInbox inbox =
        new DatabaseRoutingInbox(
            databases, Objects.requireNonNull(routing), settings, System::nanoTime);
    return new Inbox() {
      @Override
      public ReliableConsumer startConsumer(ConsumerBuilder builder) {
        return builder.start(inbox);
      }

      @Override
      public boolean limitsConcurrency() {
        return true;
      }

      @Override
      public void setConcurrency(int calls) {
        if (hasSeveralTopics) {
          inbox.setMaxCallsPerDatabase(calls);
        }
      }

      @Override
      public void close() {
        inbox.close();
      }
    };
  }
}
