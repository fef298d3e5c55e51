// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The SQL dialect of H2. Transactions do not read {@code information_schema.sessions}: H2 2.4
 * builds it from all sessions without a lock, and fails with a {@code NullPointerException} if one
 * of them commits meanwhile.
 */
final class H2Dialect extends Dialect {
  /** H2 does not infer the types of parameters in a list of rows. */
  private static final String COUNTER_ROW_PLACEHOLDERS =
      "(cast(? as binary(16)), cast(? as varchar), cast(? as varchar), cast(? as varchar),"
          + " cast(? as bigint), current_timestamp(6))";

  private static final String SELECT_TRANSACTION_ID = "select transaction_id()";

  /**
   * A write that gives the transaction an id. It changes nothing that outlives the session, needs
   * no right and does not commit.
   */
  private static final String FORCE_TRANSACTION_ID =
      "create local temporary table if not exists bowline_mark (n integer) transactional;"
          + " insert into bowline_mark values (1); delete from bowline_mark";

  private static final String LOCK_TIMEOUT_SQL_STATE = "HYT00";
  private static final String CONCURRENT_UPDATE_SQL_STATE = "90131";

  /** The SQL states for a broken connection and for a database that is closed. */
  private static final Set<String> BROKEN_CONNECTION_SQL_STATES = Set.of("90067", "90098", "90121");

  private static final String READ_ONLY_SQL_STATE = "90097";

  private static final Set<String> IO_ERROR_SQL_STATES = Set.of("90028", "90031");

  @Override
  String name() {
    return "h2";
  }

  @Override
  Set<String> productNames() {
    return Set.of("h2");
  }

  /**
   * Runs schema statements one at a time, because H2 fails with an internal error if two sessions
   * create the same index at once.
   */
  @Override
  public void createIfMissing(Statement statement, String sql) throws SQLException {
    synchronized (H2Dialect.class) {
      statement.execute(sql);
    }
  }

  @Override
  public String tableIsReadableQuery() {
    return "select count(*) > 0 from information_schema.tables where table_schema = current_schema"
        + " and lower(table_name) = ?";
  }

  @Override
  public String tableBytesQuery() {
    return "select disk_space_used(?)";
  }

  @Override
  String usableIndexQuery() {
    return "select count(*) from information_schema.indexes where table_schema = current_schema"
        + " and lower(table_name) = ? and lower(index_name) = ?";
  }

  @Override
  public String nowMillisSql() {
    return toMillisSql("current_timestamp");
  }

  @Override
  public String toTimestampSql(String millisExpression) {
    return "dateadd(millisecond, cast(%s as bigint), timestamp with time zone '1970-01-01 00:00:00Z')"
        .formatted(millisExpression);
  }

  @Override
  boolean supportsSkipLocked(DatabaseMetaData server) throws SQLException {
    return versionNumber(server) >= 202;
  }

  @Override
  public String upsertSql(String table, List<String> keyColumns, List<String> valueColumns) {
    return "merge into %s (%s) key (%s) values (%s)"
        .formatted(
            table,
            joinColumnNames(keyColumns, valueColumns),
            String.join(", ", keyColumns),
            upsertValueList(keyColumns, valueColumns));
  }

  @Override
  public String incrementKeyCountersSql(int rowCount) {
    return "merge into bowline_key_sequence t using (values "
        + String.join(", ", Collections.nCopies(rowCount, COUNTER_ROW_PLACEHOLDERS))
        + ") s (sequence_key, source, topic, key_name, last_number, drawn_at)"
        + " on t.sequence_key = s.sequence_key when matched then update set"
        + " last_number = t.last_number + s.last_number, drawn_at = s.drawn_at"
        + " when not matched then insert values (s.sequence_key, s.source, s.topic,"
        + " s.key_name, s.last_number, s.drawn_at)";
  }

  @Override
  boolean isInTransaction(Connection connection) throws SQLException {
    return queryText(connection, SELECT_TRANSACTION_ID).isPresent();
  }

  /**
   * Begins a transaction at READ COMMITTED. H2 has isolation levels only for whole sessions, and no
   * time limit for idle transactions. A client of an H2 server could learn its level only from the
   * table of sessions, so it sets the level without asking, and returns to the pool's.
   */
  @Override
  TransactionSettings beginReadCommitted(
      Connection connection, int defaultIsolation, TransactionTimeouts limits) throws SQLException {
    boolean isRemote = isRemote(connection);
    int before = isRemote ? defaultIsolation : connection.getTransactionIsolation();
    boolean differs = before != Connection.TRANSACTION_READ_COMMITTED;
    if (isRemote || differs) {
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    }
    return differs
        ? TransactionSettings.sessionScoped(() -> connection.setTransactionIsolation(before))
        : TransactionSettings.NONE;
  }

  /** H2 parses a union each time, which pays only if it saves round trips to a server. */
  @Override
  boolean prefersUnion(Connection connection) throws SQLException {
    return isRemote(connection);
  }

  private static boolean isRemote(Connection connection) throws SQLException {
    String url = String.valueOf(connection.getMetaData().getURL());
    return url.contains("h2:tcp:") || url.contains("h2:ssl:");
  }

  /**
   * Has Bowline cancel a statement that takes too long, because H2's own time limit of a statement
   * would apply to all later ones of the session.
   */
  @Override
  Optional<StatementTimeoutProxy.CancelRequest> statementCanceller(
      Connection connection, Statement statement) {
    return Optional.of(statement::cancel);
  }

  /**
   * Sets the session's lock timeout, because H2 waits for its own lock timeout, 2 s by default,
   * whatever the limit of the statement is.
   */
  @Override
  SettingRestorer setLockTimeout(Connection connection, int seconds) throws SQLException {
    Connection session = GuardedConnection.withoutGuard(connection);
    String before = queryText(session, "select lock_timeout()").orElseThrow();
    if (Long.parseLong(before) == seconds * 1_000L) {
      return () -> {}; // each setting empties the caches of parsed statements
    }
    execute(session, "set lock_timeout " + seconds * 1_000);
    return () -> execute(session, "set lock_timeout " + before);
  }

  /**
   * Identifies the transaction by its id, since H2 ignores the release of a savepoint. A
   * transaction has an id from its first change on.
   */
  @Override
  TransactionIntegrityCheck.NoRollbackEvidence markTransactionToDetectEnd(
      Connection connection, String name) throws SQLException {
    if (queryText(connection, SELECT_TRANSACTION_ID).isEmpty()) {
      execute(connection, FORCE_TRANSACTION_ID);
    }
    Optional<String> id = queryText(connection, SELECT_TRANSACTION_ID);
    return () -> id.equals(queryText(connection, SELECT_TRANSACTION_ID));
  }

  /**
   * Distinguishes a rollback to a savepoint from a full rollback by the session's lock on the
   * table, which outlives only the former.
   */
  @Override
  public boolean mayHaveUndoneBySavepoint(Connection connection, String table) throws SQLException {
    return queryBoolean(
        connection,
        "select count(*) > 0 from information_schema.locks where session_id = session_id()"
            + " and lower(table_name) = '%s'".formatted(table));
  }

  @Override
  boolean commitsImplicitly(String firstWord, String secondWord) {
    return DDL_KEYWORDS.contains(firstWord);
  }

  @Override
  public boolean isConflict(SQLException failure) {
    return super.isConflict(failure)
        || Set.of(LOCK_TIMEOUT_SQL_STATE, CONCURRENT_UPDATE_SQL_STATE)
            .contains(sqlStateOf(failure));
  }

  @Override
  boolean isConnectionBroken(SQLException failure) {
    return BROKEN_CONNECTION_SQL_STATES.contains(sqlStateOf(failure));
  }

  @Override
  boolean isUnableToWrite(SQLException failure) {
    return isReadOnly(failure) || IO_ERROR_SQL_STATES.contains(sqlStateOf(failure));
  }

  @Override
  boolean isReadOnly(SQLException failure) {
    return sqlStateOf(failure).equals(READ_ONLY_SQL_STATE);
  }
}
