// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.engine.store.OneGroupPerTopicCheck;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.jdbc.engine.gap.FilteredNumberRows;
import io.bowline.jdbc.engine.inbox.InboxCommits;
import io.bowline.jdbc.engine.inbox.InboxLetterLog;
import io.bowline.jdbc.engine.inbox.InboxLookAhead;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.inbox.InboxTransactionRunner;
import io.bowline.jdbc.engine.inbox.JdbcInboxLedger;
import io.bowline.jdbc.engine.inbox.RecordedLetterPurge;
import io.bowline.jdbc.engine.inbox.RecordedLetterPurges;
import io.bowline.jdbc.engine.move.JdbcBrokerPlacementStore;
import io.bowline.jdbc.engine.repair.JdbcSelfCheckSource;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * Applies the effect of each message in a database exactly once, however often it is delivered. The
 * handler works in the transaction that also inserts a row for the message into the table {@code
 * bowline_inbox}: both are committed or neither is, and a restore of the database loses them
 * together. A message whose row exists is acknowledged without a call of the handler.
 *
 * <pre>{@code
 * JdbcInbox inbox = JdbcInbox.in(dataSource, "bean-service").open();
 * bowline.consumer("beans.deduct", "bean-service").start(inbox.handler(
 *     (message, connection) -> beans.deduct(connection, message.text())));
 * }</pre>
 *
 * <p>If two members receive the same message, one processes it; the other waits up to 5 s for the
 * result, and processes it itself if the first one failed. A transaction that was aborted by the
 * database, whose connection failed or whose commit got no answer is repeated as a whole, at most 5
 * times in one call: its row shows whether it had been committed. While the database is down, full
 * or read-only, the message is {@link Postponed}, which uses up no attempt.
 *
 * <p>The transaction keeps the isolation level of the data source if that prevents lost updates,
 * and otherwise runs at READ COMMITTED. SERIALIZABLE prevents them on every database. REPEATABLE
 * READ does on PostgreSQL and H2, and on MariaDB with {@code innodb_snapshot_isolation}, which is
 * the default since 11.6.2.
 *
 * <p>A message is identified by topic, group and {@linkplain Received#id id}; a CloudEvent of
 * another client also by its source, id and content. {@code docs/guides/inbox.md} describes the
 * consequences and the limits. Thread-safe.
 */
public final class JdbcInbox implements AutoCloseable {
  private static final String DESCRIPTION_IN_ERRORS = "The inbox in table " + InboxRows.TABLE_NAME;

  /**
   * The margin that the purge allows for slow handlers, whose commit may be this much later than
   * the time in the message's inbox row: 1 hour.
   */
  private static final Duration PURGE_MARGIN_FOR_SLOW_HANDLERS = Duration.ofHours(1);

  private final InboxCommits commits;
  private final InboxTransactionRunner transactionRunner;
  private final InboxLookAhead lookAhead;
  private final List<ExpiredRowSweeper> expiredRowSweepers;
  private final ExpiredRowSweeper filteredNumberSweeper;
  private final PurgeScheduler purge = new PurgeScheduler();
  private final StoreRetention retention;
  private final OneGroupPerTopicCheck servedGroups;
  private final HandlerStores stores;
  private final RecordedLetterPurges letterPurges;

  JdbcInbox(JdbcInboxBuilder settings) {
    InboxRows rows = new InboxRows(settings.group);
    this.commits = new InboxCommits(rows, newTransactions(settings));
    this.transactionRunner =
        new InboxTransactionRunner(
            newTransactions(settings),
            DESCRIPTION_IN_ERRORS,
            settings.timeout,
            settings.transactionManager);
    this.lookAhead = new InboxLookAhead(transactionRunner, commits);
    this.retention =
        StoreRetention.of(
            settings.retention, JdbcInboxBuilder.DEFAULT_REMEMBERS, DESCRIPTION_IN_ERRORS);
    this.servedGroups = new OneGroupPerTopicCheck(DESCRIPTION_IN_ERRORS, settings.group);
    this.filteredNumberSweeper =
        new ExpiredRowSweeper(
            new JdbcTransactionRunner(settings.database, FilteredNumberRows.TABLE),
            FilteredNumberRows.purgeableRows(settings.group),
            retention,
            PURGE_MARGIN_FOR_SLOW_HANDLERS,
            ExpiredRowSweeper.DEFAULT_PAGE_SIZE);
    JdbcInboxLedger ledger =
        new JdbcInboxLedger(
            settings.database,
            settings.group,
            new JdbcSelfCheckSource(
                settings.database,
                settings.group,
                settings.senderDatabases,
                settings.reconcileInterval),
            () -> purge.addTask(FilteredNumberRows.TABLE.name(), filteredNumberSweeper));
    this.letterPurges =
        new RecordedLetterPurges(
            settings.database,
            settings.group,
            new RecordedLetterPurge.Retention(
                settings.letterRetention, retention, PURGE_MARGIN_FOR_SLOW_HANDLERS),
            purge);
    this.stores =
        HandlerStores.inbox(
            retention,
            new HandlerStores.Database(
                transactionRunner,
                new JdbcBrokerPlacementStore(settings.database),
                purge,
                HandlerStores.ConsumerRegistry.of(this::registerConsumer, this::hasRows),
                /* allowsRetryStore= */ true,
                new JdbcInboxGapStore(settings.database, settings.group, ledger),
                new InboxLetterLog(
                    settings.database,
                    settings.group,
                    this::addTopicToPurge,
                    letterPurges::followConsumer)));
    JdbcTransactionRunner purging = newTransactions(settings);
    this.expiredRowSweepers =
        rows.purgeableRows().stream()
            .map(aged ->
                new ExpiredRowSweeper(
                    purging,
                    aged,
                    retention,
                    PURGE_MARGIN_FOR_SLOW_HANDLERS,
                    ExpiredRowSweeper.DEFAULT_PAGE_SIZE))
            .toList();
    expiredRowSweepers.forEach(sweep -> purge.addTask(InboxRows.TABLE_NAME, sweep));
    if (settings.purgeInterval != null) {
      purge.scheduleEvery(settings.purgeInterval);
    }
  }

  private boolean hasRows() {
    return expiredRowSweepers.stream().anyMatch(ExpiredRowSweeper::hasAnyRow);
  }

  private Runnable registerConsumer(String topic, String group) {
    Runnable deregistration = servedGroups.registerConsumer(topic, group);
    addTopicToPurge(topic);
    return deregistration;
  }

  /**
   * Lets the purge delete the rows of this topic. Rows of other topics stay, since the group may
   * have an inbox for them that remembers for longer.
   */
  private void addTopicToPurge(String topic) {
    String owner = RowKey.truncateName(topic);
    letterPurges.addTopic(topic);
    expiredRowSweepers.forEach(sweep -> sweep.includeRowsOfOwner(owner, topic));
    filteredNumberSweeper.includeRowsOfOwner(owner, topic);
  }

  private static JdbcTransactionRunner newTransactions(JdbcInboxBuilder settings) {
    return new JdbcTransactionRunner(settings.database, InboxRows.TABLE);
  }

  /**
   * An inbox for a group, in the database of the handlers' effects.
   *
   * @param group the consumer's group; each group has its own messages. The name is stored data,
   *     like a table's: under a new one, processed messages take effect again
   * @throws IllegalArgumentException if it is blank
   */
  public static JdbcInboxBuilder in(DataSource database, String group) {
    return new JdbcInboxBuilder(database, group);
  }

  /**
   * Wraps work in a handler that processes each message once, in a transaction of this inbox. Pass
   * the handler to a consumer's {@code start}.
   */
  public Handler handler(InboxHandler work) {
    Objects.requireNonNull(work);
    return new SingleHandlerAdapter(work);
  }

  /**
   * A handler for {@code startBatches} and {@code startBatchesAcrossKeys}: all messages of a batch
   * in one transaction, except those that were processed before. One statement records them. If one
   * fails, the whole batch is rolled back. Batches lock the inbox's rows in a fixed order; do the
   * same with rows of your own that several keys share.
   *
   * <p>On MariaDB and MySQL one deadlock remains: if two transactions wait for a message of a third
   * that rolls back. The one that loses is repeated before its handler is called. MySQL also
   * repeats a batch that shares messages with one that was recorded in the same millisecond.
   */
  public BatchHandler batchHandler(InboxBatchHandler work) {
    Objects.requireNonNull(work);
    return new BatchHandlerAdapter(work);
  }

  /** How many duplicates this object has received. */
  public long duplicates() {
    return transactionRunner.duplicateCount();
  }

  /**
   * Deletes rows of the group that it need no longer {@linkplain JdbcInboxBuilder#remembers
   * remember}, 1,000 in a transaction, and returns their number. This happens in the background
   * too, unless {@link JdbcInboxBuilder#purgeByHand} is set. The group may have inboxes with other
   * times for other topics, so only rows of the topics that this object has served are deleted. If
   * it has served none, as in a job that only purges, this call deletes those of all topics.
   *
   * @throws IllegalStateException if it has served no topic and {@link JdbcInboxBuilder#remembers}
   *     is not set, or if the broker does not say which messages it still has
   * @throws JdbcStoreException if the database fails; rows deleted before stay deleted
   */
  public long purge() {
    if (retention.setByUser() == null
        && expiredRowSweepers.stream().anyMatch(ExpiredRowSweeper::hasNoOwnerToPurge)) {
      throw new IllegalStateException(
          "Nothing is purged: this inbox has served no topic, so it cannot know how long its group"
              + " must remember, and a message whose row is deleted too early takes effect twice."
              + " Set remembers to the longest time of the group's inboxes");
    }
    letterPurges.purgeAll();
    return expiredRowSweepers.stream()
        .mapToLong(sweep ->
            sweep.hasNoOwnerToPurge()
                ? sweep.deleteForAllOwners(
                    retention.remembers().plus(PURGE_MARGIN_FOR_SLOW_HANDLERS))
                : sweep.deleteExpired())
        .sum();
  }

  /**
   * Stops the background purge. The inbox's handlers keep working, so close their consumer first.
   */
  @Override
  public void close() {
    purge.close();
  }

  /** The common part of the inbox's single and batch handlers. */
  private abstract class InboxHandlerAdapter implements HandlerStores.InboxSource {
    @Override
    public HandlerStores stores() {
      return stores;
    }
  }

  private final class SingleHandlerAdapter extends InboxHandlerAdapter implements Handler {
    private final InboxHandler work;

    SingleHandlerAdapter(InboxHandler work) {
      this.work = work;
    }

    @Override
    public void handle(Received message) throws Exception {
      HandlerCallContext.registerStores(stores);
      addTopicToPurge(message.topic());
      purge.throttleWriter(1);
      lookAhead.processOnce(message, (_, connection) -> work.handle(message, connection));
    }
  }

  private final class BatchHandlerAdapter extends InboxHandlerAdapter implements BatchHandler {
    private final InboxBatchHandler work;

    BatchHandlerAdapter(InboxBatchHandler work) {
      this.work = work;
    }

    @Override
    public void handle(List<Received> messages) throws Exception {
      HandlerCallContext.registerStores(stores);
      messages.forEach(message -> addTopicToPurge(message.topic()));
      purge.throttleWriter(messages.size());
      transactionRunner.processOnce(messages, commits.recorderForCall(), work::handle);
    }
  }
}
