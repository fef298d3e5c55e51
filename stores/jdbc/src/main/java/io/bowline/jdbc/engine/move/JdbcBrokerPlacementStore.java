// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.move;

import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.outbox.OutboxRows;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.outbox.ScheduledMessageRows;
import io.bowline.jdbc.engine.retry.JdbcRetryKeyAdmin;
import io.bowline.jdbc.engine.retry.RetryQueueRows;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.RequiredTable;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.SqlFailureKind;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Stores placements, the records of which broker a group or outbox uses for a topic, as rows of
 * {@code bowline_gap_chain}: every release has that table, and a gap store touches only rows whose
 * key is that of a lane. Thread-safe.
 */
public final class JdbcBrokerPlacementStore implements PlacementStore {
  private static final RequiredTable TABLE =
      new RequiredTable("bowline_gap_chain", "lane_key, chain_key, source, epoch, state, saved_at");

  private static final String SOURCE_COLUMN_OF_PLACEMENT_ROWS = "bowline-placement";

  private static final String SELECT_STATE_WHERE = "select state from bowline_gap_chain where ";
  private static final String SELECT_BY_OWNER = SELECT_STATE_WHERE + "lane_key = ?";
  private static final String LOCK_PLACEMENT = SELECT_BY_OWNER + " and chain_key = ? for update";

  /**
   * Selects all placements (records of the broker in use) by their negative epoch, which no
   * producer has.
   */
  private static final String SELECT_ALL = SELECT_STATE_WHERE + "epoch = -1 and source = ?";

  private static final String INSERT =
      "insert into bowline_gap_chain ("
          + TABLE.columns()
          + ") values (?, ?, ?, -1, ?, current_timestamp)";
  private static final String UPDATE =
      "update bowline_gap_chain set state = ?, saved_at = current_timestamp where lane_key = ? and"
          + " chain_key = ?";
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

  private final DataSource database;
  private final boolean servesAnyRealBroker;
  private final JdbcTransactionRunner transactions;

  /** For the tables of outboxes and retries, whose accounts may have no right to the placements. */
  private final JdbcTransactionRunner otherTables;

  public JdbcBrokerPlacementStore(DataSource database) {
    this(database, false);
  }

  public JdbcBrokerPlacementStore(DataSource database, boolean servesAnyRealBroker) {
    this.servesAnyRealBroker = servesAnyRealBroker;
    this.database = database;
    this.transactions = new JdbcTransactionRunner(database, TABLE);
    this.otherTables = new JdbcTransactionRunner(database);
  }

  @Override
  public boolean servesAnyRealBroker() {
    return servesAnyRealBroker;
  }

  @Override
  public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
    return runWithAdviceIfAccessDenied(
        "Reading the broker of " + owner,
        t ->
            t.queryList(SELECT_BY_OWNER, JdbcBrokerPlacementStore::readPlacement, ownerKey(owner)));
  }

  @Override
  public List<TopicBrokerPlacement> readAll() {
    return runWithAdviceIfAccessDenied(
        "Reading the brokers of all topics",
        t ->
            t.queryList(
                SELECT_ALL,
                JdbcBrokerPlacementStore::readPlacement,
                SOURCE_COLUMN_OF_PLACEMENT_ROWS));
  }

  @Override
  public boolean compareAndSet(@Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
    byte[] owner = ownerKey(next.owner());
    byte[] topic = RowKey.of(next.topic());
    byte[] state = TopicBrokerPlacementCodec.write(next);
    return runWithAdviceIfAccessDenied(
        "Recording the broker of " + next.owner(),
        transaction -> {
          transaction.requireDurableCommit();
          Optional<TopicBrokerPlacement> found =
              transaction.queryFirst(
                  LOCK_PLACEMENT, JdbcBrokerPlacementStore::readPlacement, owner, topic);
          if (!found.equals(Optional.ofNullable(expected))) {
            return false;
          }
          if (expected == null) {
            // If another transaction inserts this record of the broker in use at the same time,
            // this transaction is repeated.
            transaction.update(INSERT, owner, topic, SOURCE_COLUMN_OF_PLACEMENT_ROWS, state);
          } else {
            transaction.update(UPDATE, state, owner, topic);
          }
          return true;
        });
  }

  @Override
  public Map<String, Long> countRelaysByOutbox() {
    return queryIfTableExists(
            "Counting the relays of outboxes",
            t ->
                t.queryList(
                    COUNT_LIVE_RELAYS,
                    row -> Map.entry(row.getString(1), row.getLong(2)),
                    t.queryNowMillis()))
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  @Override
  public Duration readLongestWait(String outbox) {
    return otherTables.run(
        "Reading the oldest message of outbox " + outbox,
        t -> {
          Duration waited = new OutboxRows(t, outbox).countPending(1).oldest();
          return OutboxTables.SCHEDULED.isReadable(t)
              ? Collections.max(
                  List.of(waited, new ScheduledMessageRows(t, outbox).readOverdueTime()))
              : waited;
        });
  }

  @Override
  public long countStoredRetries(String topic, String group) {
    // A service may have none of the tables, and a failing query would enter the database's log.
    return otherTables.run("Looking for a retry store", RetryQueueRows.TABLE::isReadable)
        ? new JdbcRetryKeyAdmin(otherTables, topic, group).summary().messages()
        : 0;
  }

  @Override
  public Set<String> readOutboxTopics(String outbox) {
    Set<String> topics = new TreeSet<>();
    for (String query : OUTBOX_TOPIC_QUERIES) {
      topics.addAll(
          queryIfTableExists(
              "Listing the topics in outbox " + outbox,
              t -> t.queryList(query, row -> row.getString(1), outbox)));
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
      return otherTables.run(description, query);
    } catch (JdbcStoreException failure) {
      if (SqlFailureKind.findSqlException(failure)
          .filter(SqlFailureKind::isMissingTable)
          .isPresent()) {
        return List.of();
      }
      throw failure;
    }
  }

  @Override
  public Optional<String> findMessageLargerThan(String outbox, String topic, long bytes) {
    return otherTables.run(
        "Checking the sizes in outbox " + outbox,
        t ->
            t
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

  private <T> T runWithAdviceIfAccessDenied(
      String description, JdbcTransactionRunner.TransactionWork<T> work) {
    try {
      return transactions.run(description, work);
    } catch (JdbcStoreException failure) {
      if (SqlFailureKind.findSqlException(failure)
          .filter(SqlFailureKind::isAccessDenied)
          .isEmpty()) {
        throw failure;
      }
      String advice = "grant select, insert and update on it";
      throw new UnreadableTable(
          failure.getMessage() + ": " + advice, TABLE.name(), advice, false, failure);
    }
  }

  private static byte[] ownerKey(TopicBrokerPlacement.GroupOrOutbox owner) {
    return RowKey.of(
        SOURCE_COLUMN_OF_PLACEMENT_ROWS,
        owner.isOutbox() ? "outbox" : "group",
        owner.name(),
        owner.topic().orElse(""));
  }

  private static TopicBrokerPlacement readPlacement(ResultSet row) throws SQLException {
    return TopicBrokerPlacementCodec.read(row.getBytes(1));
  }

  /** Two stores are equal if they use the same data source. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof JdbcBrokerPlacementStore rows && database.equals(rows.database);
  }

  @Override
  public int hashCode() {
    return database.hashCode();
  }
}
