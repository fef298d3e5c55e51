// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.Dialects;
import io.bowline.jdbc.engine.sql.SqlFailureKind;
import io.bowline.jdbc.engine.sql.SqlInClause;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.sequence.SequenceKey;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The rows of an outbox that wait for their key numbers, in a lane that no relay reads. Numbering
 * moves a row to the lane of its key. It also gets a new id while its counter is locked, since
 * relays send in the order of the ids. PostgreSQL does that by an update, and the others by a copy.
 */
record UnnumberedRows(Transaction transaction, String outboxName, String source) {
  static final String DELETE = "delete from bowline_outbox where id = ?";
  static final String REDIRECTED = "a trigger or a policy redirects, changes or hides new rows";

  /** Uses no index, since at SERIALIZABLE that would conflict with all concurrent appends. */
  private static final String WHERE_ROW = " where ctid = cast(? as tid) and id + 0 = ?";

  private static final String MOVE =
      "update bowline_outbox set id = default, lane = ?, key_number = ";
  private static final String COUNT_AND_MOVE =
      "with counted as (%s) %slast_number from counted%s"
          .formatted(
              Dialects.POSTGRESQL.incrementCounterIfSql(
                  "exists (select 1 from bowline_outbox" + WHERE_ROW + " for update)"),
              MOVE,
              WHERE_ROW);
  private static final String LOCK =
      "select id from bowline_outbox where ctid = any (cast(? as tid[])) for update";

  /** The SQL states of a firewall, a missing right, a rule, a trigger and a missing partition. */
  private static final String LASTING_REFUSALS = "null|(42|0A|P0|23)...|55000";

  static final String UNREACHABLE_ROW_STATE = "55000";

  private static final int MAX_ROWS_PER_STEP = 500;

  /** How many bytes of bodies a step may read: 4 MiB, or one message. */
  private static final int MAX_BYTES_PER_STEP = 4 << 20;

  /** What the commit needs of an appended row. It is small, since a job may append very many. */
  static final class Row {
    private final long id;
    private final SequenceKey key;
    private final int messageIdHash;
    private final int bodyBytes;

    /** On PostgreSQL, the row's {@code ctid}. */
    private final String address;

    /** On PostgreSQL, the transaction that has inserted the row; 0 elsewhere. */
    private final long transactionId;

    /**
     * How far the id of the inserting subtransaction, which a savepoint begins, lies above that.
     */
    private final int subtransactionOffset;

    private boolean numbered;

    private Row(Message message, ResultSet inserted, boolean ofPostgresql) throws SQLException {
      id = inserted.getLong(1);
      address = ofPostgresql ? inserted.getString(2) : "";
      transactionId = ofPostgresql ? inserted.getLong(3) : 0;
      subtransactionOffset = ofPostgresql ? (int) (inserted.getLong(4) - transactionId) : 0;
      key = new SequenceKey(message.topic(), message.key().orElseThrow());
      messageIdHash = message.id().orElseThrow().hashCode();
      bodyBytes = message.body().length;
    }

    boolean mayHold(String messageId) {
      return messageId.hashCode() == messageIdHash;
    }

    private int lane() {
      return Lanes.of(key.key(), OutboxMessages.LANE_COUNT);
    }

    @Override
    public String toString() {
      return "key " + key.key() + " of topic " + key.topic();
    }
  }

  private boolean isPostgresql() {
    return transaction.dialect().equals(Dialects.POSTGRESQL);
  }

  /** Inserts messages with ids and keys. Returns fewer rows if a trigger has redirected some. */
  List<Row> insert(List<Message> messages) throws SQLException {
    List<Row> rows = new ArrayList<>(messages.size());
    new OutboxRowInserter(transaction, outboxName)
        .insertUnnumbered(
            messages,
            isPostgresql() ? " returning id, ctid, txid_current(), xmin" : "",
            inserted -> rows.add(new Row(messages.get(rows.size()), inserted, isPostgresql())));
    return rows;
  }

  /** Tries whether a row can be moved, changes nothing, and returns the reason if it cannot. */
  Optional<String> findObstacleToMoving(Connection connection, Message sample) throws SQLException {
    Savepoint before = isPostgresql() ? connection.setSavepoint() : null;
    Optional<String> obstacle = Optional.empty();
    try {
      if (before == null) {
        transaction.update(DELETE + " and id < 0", 0L);
      } else if (IntStream.of(move(insert(List.of(sample)), List.of(0L))).sum() == 0) {
        obstacle = Optional.of(REDIRECTED);
      }
    } catch (SQLException failure) {
      if (!SqlFailureKind.isAccessDenied(failure)
          && (before == null
              || SqlFailureKind.isMissingTable(failure)
              || !String.valueOf(failure.getSQLState()).matches(LASTING_REFUSALS))) {
        throw failure;
      }
      // The database's text may quote the row, and so the body.
      obstacle =
          Optional.of(
              SqlFailureKind.isAccessDenied(failure)
                  ? "the account may not " + (before == null ? "delete it" : "update it")
                  : "the database refuses that with SQLState " + failure.getSQLState());
    }
    if (before != null) {
      connection.rollback(before);
      if (obstacle.isPresent()) {
        // This fails too if the message itself was refused, which says nothing about later ones.
        new OutboxRowInserter(transaction, outboxName).append(List.of(sample), null);
        connection.rollback(before);
      }
      connection.releaseSavepoint(before);
    }
    return obstacle;
  }

  /** Numbers those of the rows that still exist. The rows of each key keep their order. */
  void number(List<Row> rows) throws SQLException {
    // A plan that a session has made for an empty table would scan a backlog.
    transaction.forceIndexes();
    int largestBody = rows.stream().mapToInt(row -> row.bodyBytes).max().orElse(0);
    int rowsPerStep =
        isPostgresql()
            ? MAX_ROWS_PER_STEP
            : Math.min(MAX_ROWS_PER_STEP, 1 + MAX_BYTES_PER_STEP / (1 + largestBody));
    // Each step sorts only its own counters.
    List<Row> ordered =
        rows.size() <= rowsPerStep
            ? rows
            : KeySequenceRows.sortInLockOrder(source, rows, row -> row.key);
    for (List<Row> step : SqlInClause.partition(ordered, rowsPerStep)) {
      (isPostgresql() ? numberByUpdate(step) : numberByCopy(step))
          .forEach(row -> row.numbered = true);
    }
    if (isPostgresql()) {
      Set<Long> checked = new HashSet<>();
      for (Row row : rows) {
        if (!row.numbered && checked.add(row.transactionId + row.subtransactionOffset)) {
          requireUndoneOrCommitted(row);
        }
      }
    }
  }

  private List<Row> numberByUpdate(List<Row> rows) throws SQLException {
    if (rows.size() == 1) {
      Row row = rows.get(0);
      List<Object> values =
          new ArrayList<>(KeySequenceRows.bindValuesForNextNumber(source, row.key));
      values.addAll(List.of(row.address, row.id, row.lane(), row.address, row.id));
      return transaction.update(COUNT_AND_MOVE, values.toArray()) > 0 ? rows : List.of();
    }
    String addresses =
        rows.stream().map(row -> row.address).collect(Collectors.joining("\",\"", "{\"", "\"}"));
    Set<Long> ids = Set.copyOf(transaction.queryList(LOCK, row -> row.getLong(1), addresses));
    List<Row> found = rows.stream().filter(row -> ids.contains(row.id)).toList();
    move(
        found,
        KeySequenceRows.assignNextNumbers(
            transaction, source, found.stream().map(row -> row.key).toList()));
    return found;
  }

  private int[] move(List<Row> rows, List<Long> keyNumbers) throws SQLException {
    Iterator<Long> numbers = keyNumbers.iterator();
    return transaction.executeBatch(
        MOVE + "?" + WHERE_ROW,
        rows,
        row -> List.of(row.lane(), numbers.next(), row.address, row.id));
  }

  /** Deletes only what it has read, since InnoDB would lock the gap of a missing row. */
  private List<Row> numberByCopy(List<Row> rows) throws SQLException {
    Map<Row, Message> messages = readMessages(transaction, rows);
    List<Row> found = List.copyOf(messages.keySet());
    int[] deleted =
        transaction.executeBatch(
            transaction.withoutSnapshotCheck(DELETE), found, row -> List.of(row.id));
    // The snapshot may still show a row that other code has committed, and a relay has adopted.
    IntStream.range(0, found.size())
        .filter(at -> deleted[at] == 0)
        .forEach(at -> messages.remove(found.get(at)));
    new OutboxRowInserter(transaction, outboxName).append(List.copyOf(messages.values()), source);
    return List.copyOf(messages.keySet());
  }

  static boolean exists(Transaction transaction, Row row) throws SQLException {
    return row.numbered || !readMessages(transaction, List.of(row)).isEmpty();
  }

  /** Reads the messages of those rows that exist, in the order of the list. */
  private static Map<Row, Message> readMessages(Transaction transaction, List<Row> rows)
      throws SQLException {
    Map<Long, byte[]> storedById = new HashMap<>();
    SqlInClause.queryInParts(
            transaction,
            "select id, message from "
                + transaction.dialect().withPrimaryKeyHint("bowline_outbox")
                + " where id in (%s)",
            row -> Map.entry(row.getLong(1), row.getBytes(2)),
            rows.stream().map(row -> row.id).toList())
        .forEach(stored -> storedById.put(stored.getKey(), stored.getValue()));
    Map<Row, Message> messages = new LinkedHashMap<>();
    for (Row row : rows) {
      // After a USE statement, the id may be that of another database's row.
      Optional.ofNullable(storedById.get(row.id))
          .map(OutboxCodec::decode)
          .filter(message -> row.mayHold(message.id().orElseThrow()))
          .ifPresent(message -> messages.put(row, message));
    }
    return messages;
  }

  /**
   * Fails unless a row is missing because of a savepoint, or because a relay has adopted it. After
   * a full rollback, JPA would write its changes again without their messages.
   */
  private void requireUndoneOrCommitted(Row row) throws SQLException {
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
                "The row for " + row + " is hidden or was changed", UNREACHABLE_ROW_STATE);
          }
        },
        row.transactionId,
        row.transactionId + row.subtransactionOffset);
  }
}
