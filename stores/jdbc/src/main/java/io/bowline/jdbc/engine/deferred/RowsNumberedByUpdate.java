// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.sequence.SequenceKey;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Unnumbered rows on PostgreSQL, which an update finds by their addresses and moves. */
final class RowsNumberedByUpdate implements UnnumberedRows {
  private static final String RETURNING = " returning id, ctid, txid_current(), xmin";

  /** Uses no index, since at SERIALIZABLE that would conflict with all concurrent appends. */
  private static final String WHERE_ROW = " where ctid = cast(? as tid) and id + 0 = ?";

  private static final String MOVE =
      "update bowline_outbox set id = default, lane = ?, key_number = ";
  private static final String COUNT_AND_MOVE =
      "with counted as (%s) %slast_number * ? from counted%s"
          .formatted(
              Dialects.POSTGRESQL.incrementCounterIfSql(
                  "exists (select 1 from bowline_outbox" + WHERE_ROW + " for update)"),
              MOVE,
              WHERE_ROW);
  private static final String LOCK =
      "select id from bowline_outbox where ctid = any (cast(? as tid[])) for update";

  private static final String COUNT_PARTITION_ROOTS =
      "select count(pg_partition_root(to_regclass('bowline_outbox')))";
  private static final String MAY_READ_RULES =
      "select cast(has_table_privilege('pg_catalog.pg_rewrite', 'select') as integer)";

  /** Counts the rules that make a view, that apply to updates, or that replace inserts. */
  private static final String COUNT_OBSTRUCTING_RULES =
      "select count(*) from pg_catalog.pg_rewrite where ev_class = to_regclass('bowline_outbox')"
          + " and (ev_type in ('1', '2') or (ev_type = '3' and is_instead))";

  /** The SQL states of a firewall, a missing right, a rule, a trigger and a missing partition. */
  private static final String LASTING_REFUSALS = "null|(42|0A|P0|23)...|55000";

  private final String outboxName;
  private final KeyCounters counters;
  private final List<Row> rows = new ArrayList<>();

  /**
   * What the commit needs of an appended row. It is small, since a job may append very many.
   *
   * @param address the row's {@code ctid}
   * @param transactionId the transaction that has inserted the row
   * @param subtransactionOffset how far the id of the inserting subtransaction, which a savepoint
   *     begins, lies above that
   */
  private record Row(
      long id, SequenceKey key, String address, long transactionId, int subtransactionOffset) {
    static Row read(Message message, ResultSet inserted) throws SQLException {
      long transactionId = inserted.getLong(3);
      return new Row(
          inserted.getLong(1),
          UnnumberedRows.keyOf(message),
          inserted.getString(2),
          transactionId,
          (int) (inserted.getLong(4) - transactionId));
    }

    int lane() {
      return Lanes.of(key.key(), OutboxMessages.LANE_COUNT);
    }

    long subtransactionId() {
      return transactionId + subtransactionOffset;
    }
  }

  RowsNumberedByUpdate(String outboxName, KeyCounters counters) {
    this.outboxName = outboxName;
    this.counters = counters;
  }

  @Override
  public Optional<String> findObstacleToMoving(
      Connection connection, Transaction transaction, Message sample) throws SQLException {
    Savepoint before = connection.setSavepoint();
    Optional<String> obstacle;
    try {
      obstacle = findObstacleInCatalog(transaction);
      if (obstacle.isEmpty() && !tryMove(transaction, sample)) {
        obstacle = Optional.of(REDIRECTED);
      }
    } catch (SQLException failure) {
      if (SqlFailureClassifier.isMissingTable(failure)
          || !String.valueOf(failure.getSQLState()).matches(LASTING_REFUSALS)) {
        throw failure;
      }
      // The database's text may quote the row, and so the body.
      obstacle =
          Optional.of(
              SqlFailureClassifier.isAccessDenied(failure)
                  ? "the account may not update it"
                  : "the database refuses that with SQLState " + failure.getSQLState());
    }
    connection.rollback(before);
    if (obstacle.isPresent()) {
      // This fails too if the message itself was refused, which says nothing about later ones.
      new OutboxRowInserter(transaction, outboxName).append(List.of(sample), null);
      connection.rollback(before);
    }
    connection.releaseSavepoint(before);
    return obstacle;
  }

  /** A trial would fail on these with the state 0A000, after which HikariCP closes a connection. */
  private static Optional<String> findObstacleInCatalog(Transaction transaction)
      throws SQLException {
    if (transaction.queryLong(COUNT_PARTITION_ROOTS) > 0) {
      return Optional.of("it is partitioned");
    }
    return transaction.queryLong(MAY_READ_RULES) > 0
            && transaction.queryLong(COUNT_OBSTRUCTING_RULES) > 0
        ? Optional.of("it is a view, or a rule rewrites its inserts or updates")
        : Optional.empty();
  }

  private boolean tryMove(Transaction transaction, Message sample) throws SQLException {
    int[] moved = move(transaction, insert(transaction, List.of(sample)), List.of(0L));
    return moved.length > 0 && moved[0] != 0;
  }

  @Override
  public boolean tryInsert(Transaction transaction, List<Message> messages) throws SQLException {
    List<Row> inserted = insert(transaction, messages);
    return inserted.size() == messages.size() && rows.addAll(inserted);
  }

  private List<Row> insert(Transaction transaction, List<Message> messages) throws SQLException {
    List<Row> inserted = new ArrayList<>(messages.size());
    new OutboxRowInserter(transaction, outboxName)
        .insertUnnumbered(
            messages, RETURNING, row -> inserted.add(Row.read(messages.get(inserted.size()), row)));
    return inserted;
  }

  @Override
  public void number(Transaction transaction) throws SQLException {
    // A plan that a session has made for an empty table would scan a backlog.
    transaction.forceIndexes();
    List<Row> missing = new ArrayList<>();
    for (List<Row> step :
        KeySequenceRows.partitionInLockOrder(
            counters.source(), rows, Row::key, MAX_ROWS_PER_STEP)) {
      missing.addAll(numberAndReturnMissing(transaction, step));
    }
    Set<Long> checked = new HashSet<>();
    for (Row row : missing) {
      if (checked.add(row.subtransactionId())) {
        requireUndoneOrCommitted(transaction, row);
      }
    }
  }

  private List<Row> numberAndReturnMissing(Transaction transaction, List<Row> step)
      throws SQLException {
    if (step.size() == 1) {
      Row row = step.getFirst();
      List<Object> values =
          new ArrayList<>(KeySequenceRows.bindValuesForNextNumber(counters.source(), row.key));
      values.addAll(
          List.of(row.address, row.id, row.lane(), counters.keyNumberFor(1), row.address, row.id));
      return transaction.update(COUNT_AND_MOVE, values.toArray()) > 0 ? List.of() : step;
    }
    String addresses =
        step.stream().map(Row::address).collect(Collectors.joining("\",\"", "{\"", "\"}"));
    Set<Long> ids = Set.copyOf(transaction.queryList(LOCK, row -> row.getLong(1), addresses));
    List<Row> found = step.stream().filter(row -> ids.contains(row.id)).toList();
    move(
        transaction,
        found,
        KeySequenceRows.assignNextNumbers(
            transaction, counters.source(), found.stream().map(Row::key).toList()));
    return step.stream().filter(row -> !ids.contains(row.id)).toList();
  }

  private int[] move(Transaction transaction, List<Row> found, List<Long> keyNumbers)
      throws SQLException {
    Iterator<Long> numbers = keyNumbers.iterator();
    return transaction.executeBatch(
        MOVE + "?" + WHERE_ROW,
        found,
        row -> List.of(row.lane(), counters.keyNumberFor(numbers.next()), row.address, row.id));
  }

  /**
   * Fails unless a row is missing because of a savepoint, or because a relay has adopted it. After
   * a full rollback, JPA would write its changes again without their messages.
   */
  private static void requireUndoneOrCommitted(Transaction transaction, Row row)
      throws SQLException {
    transaction.forEachRow(
        "select txid_status(?), txid_status(?)",
        status -> {
          if ("aborted".equals(status.getString(1))) {
            throw new SQLTransactionRollbackException(
                "The transaction was rolled back on its connection after an append, so changes"
                    + " could be stored without their messages. Leave the end of the transaction to"
                    + " its manager",
                "40000");
          }
          if ("in progress".equals(status.getString(2))) {
            throw new SQLException(
                "The row for " + UnnumberedRows.describe(row.key) + " is hidden or was changed",
                UNREACHABLE_ROW_STATE);
          }
        },
        row.transactionId,
        row.subtransactionId());
  }

  /** No row has to serve as evidence, since a failure leaves the transaction aborted. */
  @Override
  public boolean hasRow(Transaction transaction, String messageId) {
    return false;
  }

  @Override
  public List<SequenceKey> keys() {
    return rows.stream().map(Row::key).toList();
  }
}
