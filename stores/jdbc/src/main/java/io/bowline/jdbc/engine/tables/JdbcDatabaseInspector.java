// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.engine.store.DatabaseInspector;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.outbox.OutboxRows;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.outbox.ScheduledMessageRows;
import io.bowline.jdbc.engine.retry.JdbcRetryKeyAdmin;
import io.bowline.jdbc.engine.retry.RetryQueueRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/**
 * Reads the tables of the outboxes, the inboxes and the retry store in one database. Thread-safe.
 */
public final class JdbcDatabaseInspector implements DatabaseInspector {
  private static final String COUNT_LIVE_RELAYS =
      "select l.outbox, (select count(*) from bowline_outbox_relay r where r.outbox = l.outbox"
          + " and r.alive_until > ?) from bowline_outbox_lane l where l.lane = 0";
  private static final String SELECT_LARGE_MESSAGES =
      "select message_id from bowline_outbox where outbox = ? and lane >= 0 and topic = ? and"
          + " octet_length(message) > ?";

  /**
   * The queries for the topics of an outbox, in the order in which a message passes the tables, so
   * that no topic is missed.
   */
  private static final List<String> OUTBOX_TOPIC_QUERIES =
      List.of(
          "select distinct topic from bowline_outbox_scheduled where outbox = ?",
          "select distinct topic from bowline_outbox where outbox = ?");

  /** Requires no table, since an account may have rights to only some of them. */
  private final JdbcTransactionRunner transactions;

  public JdbcDatabaseInspector(DataSource database) {
    this.transactions = new JdbcTransactionRunner(database);
  }

  @Override
  public Map<String, Long> countRelaysByOutbox() {
    return queryIfTableExists(
            "Counting the relays of outboxes",
            transaction ->
                transaction.queryList(
                    COUNT_LIVE_RELAYS,
                    row -> Map.entry(row.getString(1), row.getLong(2)),
                    transaction.queryNowMillis()))
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  @Override
  public Duration readLongestWait(String outbox) {
    return transactions.run(
        "Reading the oldest message of outbox " + outbox,
        transaction -> {
          Duration waited = new OutboxRows(transaction, outbox).countPending(1).oldest();
          return OutboxTables.SCHEDULED.isReadable(transaction)
              ? Collections.max(
                  List.of(waited, new ScheduledMessageRows(transaction, outbox).readOverdueTime()))
              : waited;
        });
  }

  @Override
  public long countStoredRetries(String topic, String group) {
    // A service may have none of the tables, and a failing query would enter the database's log.
    return transactions.run("Looking for a retry store", RetryQueueRows.TABLE::isReadable)
        ? new JdbcRetryKeyAdmin(transactions, topic, group).summary().messages()
        : 0;
  }

  @Override
  public boolean hasProcessedMessagesOf(String topic) {
    return transactions.run(
        "Looking for a processed message of topic " + topic,
        transaction -> {
          for (String table : List.of("bowline_inbox", "bowline_version")) {
            String query = "select 1 as one from " + table + " where topic = ?";
            if (new RequiredTable(table, "topic").isReadable(transaction)
                && transaction.countWithLimit(query, RowKey.truncateName(topic), 1) > 0) {
              return true;
            }
          }
          return false;
        });
  }

  @Override
  public Set<String> readOutboxTopics(String outbox) {
    Set<String> topics = new TreeSet<>();
    for (String query : OUTBOX_TOPIC_QUERIES) {
      topics.addAll(
          queryIfTableExists(
              "Listing the topics in outbox " + outbox,
              transaction -> transaction.queryList(query, row -> row.getString(1), outbox)));
    }
    return topics;
  }

  /**
   * Runs a query, and returns an empty list if its table is missing: a database need not have the
   * tables of features that it does not use.
   */
  private <T> List<T> queryIfTableExists(
      String description, JdbcTransactionRunner.TransactionWork<List<T>> query) {
    try {
      return transactions.run(description, query);
    } catch (JdbcStoreException failure) {
      if (SqlFailureClassifier.findSqlException(failure)
          .filter(SqlFailureClassifier::isMissingTable)
          .isPresent()) {
        return List.of();
      }
      throw failure;
    }
  }

  @Override
  public Optional<String> findMessageLargerThan(String outbox, String topic, long bytes) {
    return transactions.run(
        "Checking the sizes in outbox " + outbox,
        transaction ->
            transaction
                .queryWithLimit(
                    SELECT_LARGE_MESSAGES,
                    row -> row.getString(1),
                    outbox,
                    RowKey.truncateName(topic),
                    bytes,
                    1)
                .stream()
                .findFirst());
  }
}
