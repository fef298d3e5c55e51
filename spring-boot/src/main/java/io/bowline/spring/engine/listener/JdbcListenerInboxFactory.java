// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.jdbc.InboxBatchHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.CommitBlocker;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.listener.ListenerTransactionAttributeReader.IsolationAndTimeout;
import io.bowline.spring.engine.transaction.DatabaseProperties;
import io.bowline.spring.engine.transaction.InboxProperties;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import io.bowline.spring.engine.transaction.inbox.SharedInboxTransaction;
import io.bowline.spring.engine.transaction.inbox.TransactionAwareCacheDetector;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.transaction.TransactionManager;

/** Opens the inboxes of {@link BowlineListener#inbox} in a SQL database. */
public record JdbcListenerInboxFactory(
    DataSource database,
    DatabaseProperties databaseProperties,
    InboxProperties properties,
    SenderDatabases senders,
    ManagedTransactions defaultTransactions,
    ListenerTransactionAttributeReader transactionAttributeReader,
    InboxConnectionAllocator connectionAllocator,
    BeanFactory beans)
    implements ListenerInboxFactory {
  private static final Logger log = LoggerFactory.getLogger(JdbcListenerInboxFactory.class);
  private static final String H2 = "H2";

  @Override
  public void validateAndRegister(List<Listener> listeners) {
    for (Listener listener : listeners) {
      databaseProperties.requireSingleDatabase(
          database,
          "The inbox of " + listener,
          "its transaction begins before the method can choose a target. Name the databases in a"
              + " bean of type BowlineDatabases");
      for (ListenerMethod method : listener.methods()) {
        DataSourceAnnotationCheck.requirePrimaryDatabase(method, beans.getBean(Environment.class));
      }
    }
    validateAndReserveConnections(listeners);
  }

  /** Checks the transactions of new listeners, and gives them their shares of the pool. */
  void validateAndReserveConnections(List<Listener> listeners) {
    listeners.forEach(this::newInboxBuilder);
    requireManagerCoversDatabase(listeners.getFirst());
    if (defaultTransactions instanceof PlatformTransactionRunner spring) {
      JoinedIsolationObserver.install(beans, spring, transactionAttributeReader);
    }
    listeners.stream()
        .filter(listener -> listener.settings().sharesTransactions())
        .findFirst()
        .ifPresent(this::requireSharedTransactionSupport);
    connectionAllocator.registerInboxListeners(listeners.stream().map(Listener::settings).toList());
  }

  @Override
  public Optional<Integer> concurrency(ListenerSettings settings) {
    return Optional.of(connectionAllocator.concurrency(settings));
  }

  @Override
  public Optional<ConnectionPool> connectionPool() {
    return connectionAllocator.pool();
  }

  @Override
  public boolean canShareTransactions() {
    return defaultTransactions instanceof PlatformTransactionRunner;
  }

  @Override
  public boolean sharesTransactions(Listener listener) {
    return messagesPerTransaction(listener) > 1;
  }

  @Override
  public Inbox open(Listener listener) {
    InboxBatchHandler oneByOne =
        (messages, connection) ->
            SharedInboxTransaction.handleEach(
                messages, connection, message -> listener.handle(List.of(message), connection));
    JdbcInbox inbox = newInboxBuilder(listener).open();
    return new SingleDatabaseInbox(
        listener,
        inbox.handler((message, connection) -> listener.handle(List.of(message), connection)),
        inbox.batchHandler(listener.takesBatches() ? listener::handle : oneByOne),
        messagesPerTransaction(listener),
        inbox::close);
  }

  private JdbcInboxBuilder newInboxBuilder(Listener listener) {
    return configureInbox(listener, database, _ -> {});
  }

  /**
   * The inbox of a listener in one database, whose transactions first pass their connection to a
   * check.
   */
  JdbcInboxBuilder configureInbox(
      Listener listener, DataSource target, ManagedTransactions.Work connectionCheck) {
    IsolationAndTimeout asked =
        transactionAttributeReader.attributesRequestedBy(
            listener, this::findTransactionAttributeConflict);
    JdbcInboxBuilder inbox =
        properties
            .applyTo(JdbcInbox.in(target, listener.settings().annotationValues().group()))
            .transactions(transactionsWith(asked, connectionCheck));
    senders.all().forEach(inbox::reconcileWith);
    // The inbox must not cut off what @Transactional allows.
    Duration allowed = Duration.ofSeconds(asked.timeoutSeconds());
    return allowed.compareTo(properties.timeout()) > 0 ? inbox.timeout(allowed) : inbox;
  }

  /** The inbox's transactions with the isolation and timeout that the listener requests. */
  private ManagedTransactions transactionsWith(
      IsolationAndTimeout isolationAndTimeout, ManagedTransactions.Work connectionCheck) {
    return defaultTransactions instanceof PlatformTransactionRunner spring
        ? spring.withIsolationAndTimeout(
            isolationAndTimeout.isolation(), isolationAndTimeout.timeoutSeconds(), connectionCheck)
        : defaultTransactions;
  }

  /**
   * Checks that the manager's transactions include the database of the inbox.
   *
   * @throws IllegalStateException if they do not
   */
  private void requireManagerCoversDatabase(Listener listener) {
    if (defaultTransactions instanceof PlatformTransactionRunner spring
        && spring.probeIfManagerExcludesDatabase()) {
      throw listener
          .methods()
          .getFirst()
          .declarationError(
              "it has an inbox, but the transactions of %s do not include the DataSource, so no message could ever be processed. Make the manager of the DataSource the primary one; with JTA, use a DataSource that enlists its connections"
                  .formatted(spring));
    }
  }

  /**
   * Refuses a listener with several messages per transaction if the database does not support that.
   * If the database is down now, each such transaction is refused later instead.
   */
  private void requireSharedTransactionSupport(Listener listener) {
    if (findDatabaseProduct()
        .filter(name -> !CommitBlocker.supportsDatabase(name) && !name.equals(H2))
        .isPresent()) {
      throw listener.transactionSharingError(CommitBlocker.UNSUPPORTED_DATABASE_REASON);
    }
  }

  /**
   * How many messages of a listener share one transaction. On H2 a higher setting is reduced to 1
   * and not refused, so that tests can use the properties of production.
   */
  private int messagesPerTransaction(Listener listener) {
    if (listener.settings().sharesTransactions() && findDatabaseProduct().equals(Optional.of(H2))) {
      log.warn(
          "{} has messages-per-transaction, but each message gets a transaction of its own, because"
              + " H2 cannot protect a shared one. Use PostgreSQL to test sharing",
          listener);
      return 1;
    }
    if (listener.settings().sharesTransactions()
        && TransactionAwareCacheDetector.hasTransactionAwareCacheManager(beans)) {
      log.warn(
          "{} has messages-per-transaction, but each message gets a transaction of its own, because"
              + " a transaction-aware CacheManager evicts only at the commit, and later messages"
              + " would read old values. Remove the property",
          listener);
      return 1;
    }
    return listener.settings().messagesPerTransaction();
  }

  private Optional<String> findDatabaseProduct() {
    return defaultTransactions instanceof PlatformTransactionRunner spring
        ? spring.findDatabaseProduct()
        : Optional.empty();
  }

  private @Nullable String findTransactionAttributeConflict(
      @Nullable TransactionManager namedManager, IsolationAndTimeout isolationAndTimeout) {
    if (defaultTransactions instanceof PlatformTransactionRunner spring) {
      if (spring.isJta()
          && isolationAndTimeout.isolation() != IsolationAndTimeout.DEFAULTS.isolation()) {
        return "has an isolation, which JTA cannot set: remove it, and set it on the data source";
      }
      return namedManager == null || spring.isManagedBy(namedManager)
          ? null
          : ListenerTransactionAttributeReader.OTHER_MANAGER_MESSAGE;
    }
    return isolationAndTimeout.equals(IsolationAndTimeout.DEFAULTS)
        ? null
        : "has an isolation or timeout, which the application's own bean of type"
            + " ManagedTransactions would ignore: set them there";
  }
}
