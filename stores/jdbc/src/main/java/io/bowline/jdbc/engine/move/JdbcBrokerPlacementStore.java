// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.move;

import io.bowline.engine.store.DatabaseInspector;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.tables.JdbcDatabaseInspector;
import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Stores placements, the records of which broker a group or outbox uses for a topic, as rows of
 * {@code bowline_gap_chain}: every release has that table, and a gap store touches only rows whose
 * key is that of a lane. A group's pause is such a row too, with a source and a key that 2.0.0
 * never asks for. Thread-safe.
 */
public final class JdbcBrokerPlacementStore implements PlacementStore {
  private static final RequiredTable TABLE =
      new RequiredTable("bowline_gap_chain", "lane_key, chain_key, source, epoch, state, saved_at");

  private static final String SOURCE_COLUMN_OF_PLACEMENT_ROWS = "bowline-placement";
  private static final String SOURCE_COLUMN_OF_PAUSE_ROWS = "bowline-pause";

  private static final String SELECT_STATE_WHERE = "select state from bowline_gap_chain where ";
  private static final String SELECT_BY_OWNERS =
      "select state, source from bowline_gap_chain where lane_key in (%s)";
  private static final String LOCK_ROW =
      SELECT_STATE_WHERE + "lane_key = ? and chain_key = ? for update";

  /** Selects all placements, or all pauses, by their negative epoch, which no producer has. */
  private static final String SELECT_ALL = SELECT_STATE_WHERE + "epoch = -1 and source = ?";

  private static final String INSERT =
      "insert into bowline_gap_chain ("
          + TABLE.columns()
          + ") values (?, ?, ?, -1, ?, current_timestamp)";
  private static final String UPDATE =
      "update bowline_gap_chain set state = ?, saved_at = current_timestamp where lane_key = ? and"
          + " chain_key = ?";
  private static final String DELETE =
      "delete from bowline_gap_chain where lane_key = ? and chain_key = ?";

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Row(byte[] state, boolean isPause) {}

  private final DataSource database;
  private final boolean servesAnyRealBroker;
  private final JdbcTransactionRunner transactions;
  private final DatabaseInspector inspector;

  public JdbcBrokerPlacementStore(DataSource database) {
    this(database, false);
  }

  public JdbcBrokerPlacementStore(DataSource database, boolean servesAnyRealBroker) {
    this.servesAnyRealBroker = servesAnyRealBroker;
    this.database = database;
    this.transactions = new JdbcTransactionRunner(database, TABLE);
    this.inspector = new JdbcDatabaseInspector(database);
  }

  @Override
  public boolean servesAnyRealBroker() {
    return servesAnyRealBroker;
  }

  @Override
  public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
    return readRows(owner.toString(), List.of(ownerKey(owner))).placements();
  }

  @Override
  public GroupRecords readGroups(List<TopicBrokerPlacement.GroupOrOutbox> groups) {
    return readRows(
        groups.size() == 1 ? groups.getFirst().toString() : "several groups",
        Stream.concat(
                groups.stream().map(JdbcBrokerPlacementStore::ownerKey),
                groups.stream()
                    .map(TopicBrokerPlacement.GroupOrOutbox::name)
                    .distinct()
                    .map(JdbcBrokerPlacementStore::pauseKey))
            .toList());
  }

  private GroupRecords readRows(String whose, List<byte[]> keys) {
    List<Row> rows =
        runWithAdviceIfAccessDenied(
            "Reading the broker of " + whose,
            transaction ->
                SqlInClause.queryInParts(
                    transaction,
                    SELECT_BY_OWNERS,
                    row ->
                        new Row(
                            row.getBytes(1), SOURCE_COLUMN_OF_PAUSE_ROWS.equals(row.getString(2))),
                    keys));
    return new GroupRecords(
        rows.stream()
            .filter(row -> !row.isPause)
            .map(row -> TopicBrokerPlacementCodec.read(row.state))
            .toList(),
        rows.stream()
            .filter(Row::isPause)
            .map(row -> TopicBrokerPlacementCodec.readPause(row.state))
            .toList());
  }

  @Override
  public List<GroupPause> readAllPauses() {
    return runWithAdviceIfAccessDenied(
        "Reading the pauses of groups",
        transaction ->
            transaction.queryList(
                SELECT_ALL, JdbcBrokerPlacementStore::readPause, SOURCE_COLUMN_OF_PAUSE_ROWS));
  }

  @Override
  public boolean compareAndSetPause(
      String group, @Nullable GroupPause expected, @Nullable GroupPause next) {
    byte[] key = pauseKey(group);
    return transactions.run(
        "Changing the pause of group " + group,
        transaction -> {
          transaction.requireDurableCommit();
          Optional<GroupPause> found =
              transaction.queryFirst(LOCK_ROW, JdbcBrokerPlacementStore::readPause, key, key);
          if (!found.equals(Optional.ofNullable(expected))) {
            return false;
          }
          if (next == null) {
            transaction.update(DELETE, key, key);
          } else if (expected == null) {
            transaction.update(
                INSERT,
                key,
                key,
                SOURCE_COLUMN_OF_PAUSE_ROWS,
                TopicBrokerPlacementCodec.write(next));
          } else {
            transaction.update(UPDATE, TopicBrokerPlacementCodec.write(next), key, key);
          }
          return true;
        });
  }

  @Override
  public List<TopicBrokerPlacement> readAll() {
    return runWithAdviceIfAccessDenied(
        "Reading the brokers of all topics",
        transaction ->
            transaction.queryList(
                SELECT_ALL,
                JdbcBrokerPlacementStore::readPlacement,
                SOURCE_COLUMN_OF_PLACEMENT_ROWS));
  }

  @Override
  public boolean compareAndSet(@Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
    byte[] ownerKey = ownerKey(next.owner());
    byte[] topicKey = RowKey.of(next.topic());
    byte[] state = TopicBrokerPlacementCodec.write(next);
    return runWithAdviceIfAccessDenied(
        "Recording the broker of " + next.owner(),
        transaction -> {
          transaction.requireDurableCommit();
          Optional<TopicBrokerPlacement> found =
              transaction.queryFirst(
                  LOCK_ROW, JdbcBrokerPlacementStore::readPlacement, ownerKey, topicKey);
          if (!found.equals(Optional.ofNullable(expected))) {
            return false;
          }
          if (expected == null) {
            // If another transaction inserts this record of the broker in use at the same time,
            // this transaction is repeated.
            transaction.update(INSERT, ownerKey, topicKey, SOURCE_COLUMN_OF_PLACEMENT_ROWS, state);
          } else {
            transaction.update(UPDATE, state, ownerKey, topicKey);
          }
          return true;
        });
  }

  @Override
  public DatabaseInspector inspector() {
    return inspector;
  }

  private <T> T runWithAdviceIfAccessDenied(
      String description, JdbcTransactionRunner.TransactionWork<T> work) {
    try {
      return transactions.run(description, work);
    } catch (JdbcStoreException failure) {
      if (SqlFailureClassifier.findSqlException(failure)
          .filter(SqlFailureClassifier::isAccessDenied)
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

  private static byte[] pauseKey(String group) {
    return RowKey.of(SOURCE_COLUMN_OF_PAUSE_ROWS, group);
  }

  private static GroupPause readPause(ResultSet row) throws SQLException {
    return TopicBrokerPlacementCodec.readPause(row.getBytes(1));
  }

  private static TopicBrokerPlacement readPlacement(ResultSet row) throws SQLException {
    return TopicBrokerPlacementCodec.read(row.getBytes(1));
  }

  /** Two stores are equal if they use the same data source. */
  @Override
  @SuppressWarnings("ReferenceEquality") // a proxy that forwards equals is unequal to itself
  public boolean equals(@Nullable Object other) {
    return other instanceof JdbcBrokerPlacementStore store && database == store.database;
  }

  @Override
  public int hashCode() {
    return System.identityHashCode(database);
  }
}
