// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.outbox.OutboxRowInserter.SqlCondition;
import io.bowline.jdbc.engine.sql.SqlInClause;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.message.Message;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Leaves a mark (a placeholder row, or a count in a setting) in the transaction for each message
 * whose append is deferred until the commit. A rollback to a savepoint removes the mark, whichever
 * code set the savepoint, and so shows that the message must not be sent. Marks lock nothing that
 * another transaction needs. For one transaction.
 */
interface AppendRollbackDetector {
  /**
   * Leaves a numbered mark, which a rollback removes, in the transaction for each deferred message.
   * Returns the numbers, which are higher than those of all marks that the transaction still has.
   */
  List<Long> markDeferredMessages(Transaction transaction, String outbox, List<Message> messages)
      throws SQLException;

  /**
   * Removes the given marks of deferred appends from the transaction, and returns the marks that
   * still existed, whose appends were therefore not rolled back.
   */
  Set<Long> removeAndReturnSurvivingMarks(Transaction transaction, List<Long> marks)
      throws SQLException;

  /**
   * Whether the transaction still has this mark of a deferred append, which shows that the append
   * was not rolled back.
   */
  boolean isMarkStillInTransaction(Transaction transaction, long mark) throws SQLException;

  /**
   * An SQL condition that holds only if the deferred append with this mark was not rolled back;
   * empty if SQL cannot express that.
   */
  default Optional<SqlCondition> markExistsSqlCondition(long mark) {
    return Optional.empty();
  }

  /**
   * Lifts the block, if there is one, that keeps a transaction with deferred appends from
   * committing. This takes effect with the transaction's next statement.
   */
  default void allowCommit(Transaction transaction) throws SQLException {}

  /**
   * Tracks deferred appends by counting them in settings of PostgreSQL that end with the
   * transaction, so that no row is written. A commit by other code would therefore lose the
   * messages, and is refused as by {@link CommitBlocker}.
   */
  final class SettingCounterDetector implements AppendRollbackDetector {
    private static final String READ_COUNTER_SETTING_SQL =
        "coalesce(nullif(current_setting('bowline.%s', true), ''), '0')::bigint";
    private static final String SELECT_TRANSACTION_START =
        "select extract(epoch from transaction_timestamp())::text, ";
    private static final String INCREMENT_APPEND_COUNTER_SQL =
        SELECT_TRANSACTION_START
            + "set_config('bowline.marked', (%s + 1)::text, true)"
                .formatted(counterExpression("marked"));
    private static final String REMOVE_MARKS =
        SELECT_TRANSACTION_START
            + "%s, set_config('bowline.taken', %s::text, true)"
                .formatted(counterExpression("taken"), counterExpression("marked"));

    private static final String MARK_EXISTS_CONDITION =
        "extract(epoch from transaction_timestamp())::text = ? and ? between %s + 1 and %s"
            .formatted(counterExpression("taken"), counterExpression("marked"));

    /**
     * Takes an advisory lock at a transaction's first deferred append; it blocks no other
     * transaction. A rollback removes both the lock and the count of appends, but {@code RESET ALL}
     * only the count.
     */
    private static final String TAKE_ADVISORY_LOCK = "pg_advisory_xact_lock_shared(1651472236, 1)";

    private static final String COUNT_OWN_ADVISORY_LOCKS =
        "select count(*) from pg_catalog.pg_locks where pid = pg_backend_pid()"
            + " and locktype = 'advisory' and classid = 1651472236 and objid = 1 and objsubid = 2";

    private static final String DECLARE_COMMIT_BLOCKING_CURSOR =
        CommitBlocker.declareCursorSql(
            "bowline_appends",
            "A transaction was committed on its connection after an append to the outbox."
                + " Nothing is stored. Leave the commit to the transaction manager, "
                + "or set bowline.outbox.immediate-appends=true and flush JPA before each append");

    /**
     * Closes the cursor that blocks the commit. The statement tolerates a missing cursor, since a
     * rollback to a savepoint may have removed it.
     */
    private static final String CLOSE_COMMIT_BLOCKING_CURSOR =
        "do $$ begin execute 'close bowline_appends';"
            + " exception when invalid_cursor_name then null; end $$";

    private @Nullable String transactionStart;

    private static String counterExpression(String name) {
      return READ_COUNTER_SETTING_SQL.formatted(name);
    }

    @Override
    public List<Long> markDeferredMessages(
        Transaction transaction, String outbox, List<Message> messages) throws SQLException {
      boolean first = transactionStart == null;
      if (first) {
        transaction.sendWithNextStatement(DECLARE_COMMIT_BLOCKING_CURSOR);
      }
      long mark =
          queryCounters(
                  transaction,
                  first
                      ? INCREMENT_APPEND_COUNTER_SQL + ", " + TAKE_ADVISORY_LOCK
                      : INCREMENT_APPEND_COUNTER_SQL,
                  1)
              .get(0);
      if (mark == 1 && !first) {
        requireMarksRemovedByRollback(transaction);
        transaction.sendWithNextStatement(DECLARE_COMMIT_BLOCKING_CURSOR);
        transaction.forEachRow("select " + TAKE_ADVISORY_LOCK, row -> {});
      }
      return Collections.nCopies(messages.size(), mark);
    }

    @Override
    public Set<Long> removeAndReturnSurvivingMarks(Transaction transaction, List<Long> marks)
        throws SQLException {
      List<Long> range = queryCounters(transaction, REMOVE_MARKS, 2);
      if (range.get(1) == 0) {
        requireMarksRemovedByRollback(transaction);
      }
      return new HashSet<>(
          marks.stream().filter(mark -> range.get(0) < mark && mark <= range.get(1)).toList());
    }

    @Override
    public boolean isMarkStillInTransaction(Transaction transaction, long mark)
        throws SQLException {
      return transaction.queryLong(
              "select 1 where " + MARK_EXISTS_CONDITION, String.valueOf(transactionStart), mark)
          > 0;
    }

    @Override
    public Optional<SqlCondition> markExistsSqlCondition(long mark) {
      return Optional.ofNullable(transactionStart)
          .map(since -> new SqlCondition(MARK_EXISTS_CONDITION, List.of(since, mark)));
    }

    @Override
    public void allowCommit(Transaction transaction) throws SQLException {
      transaction.sendWithNextStatement(CLOSE_COMMIT_BLOCKING_CURSOR);
    }

    /**
     * Checks that the transaction's count of deferred appends was cleared by a rollback, and not by
     * a reset of the session's settings.
     */
    private static void requireMarksRemovedByRollback(Transaction transaction) throws SQLException {
      if (transaction.queryLong(COUNT_OWN_ADVISORY_LOCKS) > 0) {
        throw new SQLTransactionRollbackException(
            "The transaction has run RESET ALL after an append, which removed Bowline's record of"
                + " its messages. Reset only your own settings, by their names",
            "40000");
      }
    }

    /**
     * Reads the counters of deferred appends, and fails if the transaction has ended meanwhile: a
     * commit resets the counters too, which must not be taken for a rollback.
     */
    private List<Long> queryCounters(Transaction transaction, String sql, int counterCount)
        throws SQLException {
      List<Long> found = new ArrayList<>();
      transaction.forEachRow(
          sql,
          row -> {
            if (transactionStart != null && !transactionStart.equals(row.getString(1))) {
              throw new SQLTransactionRollbackException(
                  "The transaction was committed or rolled back on its connection after an append,"
                      + " so the appended messages are not sent. Leave the end of the transaction"
                      + " to its manager",
                  "40000");
            }
            transactionStart = row.getString(1);
            for (int column = 2; column < 2 + counterCount; column++) {
              found.add(Long.parseLong(row.getString(column)));
            }
          });
      return found;
    }
  }

  /**
   * Tracks deferred appends by placeholder rows: inserts each message without a key number, in a
   * lane that relays do not read. Its mark is the id of that row. A commit by other code stores the
   * row: see {@link AbandonedAppendRecovery}.
   */
  final class PlaceholderRowDetector implements AppendRollbackDetector {
    static final String DELETE_DEFERRED_APPEND_ROW = "delete from bowline_outbox where id = ?";

    /** The most deletes in one batch, which has the time limit of one statement. */
    private static final int MAX_DELETES_PER_BATCH = 500;

    @Override
    public List<Long> markDeferredMessages(
        Transaction transaction, String outbox, List<Message> messages) throws SQLException {
      return new OutboxRowInserter(transaction, outbox).insertDeferredAppendRows(messages);
    }

    @Override
    public boolean isMarkStillInTransaction(Transaction transaction, long mark)
        throws SQLException {
      return !findExistingPlaceholderIds(transaction, List.of(mark)).isEmpty();
    }

    /**
     * Returns the ids of those placeholder rows of deferred appends that still exist. The query
     * selects a second column, since MariaDB may scan an index that covers the query.
     */
    private static List<Long> findExistingPlaceholderIds(Transaction transaction, List<Long> marks)
        throws SQLException {
      String table = transaction.dialect().withPrimaryKeyHint("bowline_outbox");
      return SqlInClause.queryInParts(
          transaction,
          "select id, lane from " + table + " where id in (%s)",
          row -> row.getLong(1),
          marks);
    }

    /**
     * Deletes the placeholder rows of deferred appends, and returns the ids of those that existed.
     * The rows are read first, since InnoDB would lock the gap of a missing row against other
     * appends.
     */
    @Override
    public Set<Long> removeAndReturnSurvivingMarks(Transaction transaction, List<Long> marks)
        throws SQLException {
      List<Long> found = findExistingPlaceholderIds(transaction, marks);
      Set<Long> taken = new HashSet<>();
      for (List<Long> some : SqlInClause.partition(found, MAX_DELETES_PER_BATCH)) {
        int[] deleted =
            transaction.executeBatch(
                transaction.withoutSnapshotCheck(DELETE_DEFERRED_APPEND_ROW), some, List::of);
        // The transaction's snapshot may still show a committed row of a deferred append that a
        // relay has already recovered and deleted.
        IntStream.range(0, some.size())
            .filter(at -> deleted[at] != 0)
            .forEach(at -> taken.add(some.get(at)));
      }
      return taken;
    }
  }
}
