// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The main differences between databases. To support another one, extend this class, add a file for
 * each {@link SchemaScript}, and list the class in {@link Dialects}. Then review the stores: many
 * have SQL of their own, such as {@code for update}, and some test for a vendor. Stateless.
 */
public abstract class Dialect {
  /**
   * The statement that sets READ COMMITTED. It is in upper case, by which PostgreSQL's driver knows
   * that no savepoint may precede it.
   */
  static final String SET_READ_COMMITTED = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED";

  static final String RETURNING_COUNTERS = " returning sequence_key, last_number";

  /** The SQL state of a change that is refused while a transaction is open. */
  static final String TRANSACTION_OPEN_SQL_STATE = "25001";

  /** The first words of statements that most databases commit implicitly. */
  static final Set<String> DDL_KEYWORDS =
      Set.of("create", "alter", "drop", "truncate", "rename", "grant", "revoke", "comment");

  /** The dialect's name, as it appears in the file names of the schema scripts. */
  abstract String name();

  /** The names by which JDBC drivers call the database, in lower case. */
  abstract Set<String> productNames();

  @Override
  public final String toString() {
    return name();
  }

  /** Runs a statement of the schema with auto-commit, while others may be running it too. */
  public void createIfMissing(Statement statement, String sql) throws SQLException {
    statement.execute(sql);
  }

  /**
   * A query for whether the table that its parameter names exists, and is not hidden from the
   * account. Unlike a failing query it writes no error into the logs of server and driver.
   */
  public abstract String tableIsReadableQuery();

  /** A query for the bytes of the table that its parameter names, with its indexes. */
  public abstract String tableBytesQuery();

  /** An expression for a text that is equal only to the same characters, in any collation. */
  public String collationIndependentExpression(String text) {
    return text;
  }

  /** A query that is above 0 if an index is complete. Its parameters name table and index. */
  abstract String usableIndexQuery();

  /**
   * Adds to a script what cannot be added to its released file, because migration tools refuse a
   * changed file.
   */
  public String patchReleasedScript(String script) {
    return script;
  }

  // Settings

  /**
   * What is unsafe about this session and one table. If that table is safe, this fixes no snapshot
   * for later reads.
   */
  List<UnsafeDatabaseSetting> findUnsafeSettingsWithoutSnapshot(Connection connection, String table)
      throws SQLException {
    return findUnsafeSettings(connection);
  }

  /** What is unsafe about the settings of this session, and about Bowline's tables in it. */
  List<UnsafeDatabaseSetting> findUnsafeSettings(Connection connection) throws SQLException {
    return List.of();
  }

  /** Whether the account may read what the server knows about the properties of tables. */
  boolean canReadCatalog(Transaction session) throws SQLException {
    return true;
  }

  /** Why this session cannot write at READ COMMITTED, and what to do; empty if it can. */
  Optional<String> findReadCommittedObstacle(Connection connection) throws SQLException {
    return Optional.empty();
  }

  // Statements

  /** An expression for the current time: milliseconds since 1970, in any time zone. */
  public abstract String nowMillisSql();

  /** An expression whose value differs between a primary and its replicas; empty if none does. */
  Optional<String> serverNameSql() {
    return Optional.empty();
  }

  /** An expression for the current time in a timestamp column, whatever zone the session has. */
  public String nowTimestampSql() {
    return "current_timestamp(6)";
  }

  /** Converts a column that was set to {@link #nowTimestampSql} into milliseconds since 1970. */
  public String toMillisSql(String timestampExpression) {
    return "cast(extract(epoch from " + timestampExpression + ") * 1000 as bigint)";
  }

  /** The inverse of {@link #toMillisSql}. */
  public abstract String toTimestampSql(String millisExpression);

  /**
   * Whether a locking query or a deletion waits for every locked row that it scans, and not only
   * for those that match. Even with a list of primary keys, a small table may be scanned.
   */
  public boolean waitsForLocksOfScannedRows() {
    return false;
  }

  /**
   * Deletes the rows with these values in the last column of the primary key that meet a condition,
   * without waiting for the locks of other rows. Returns their number.
   *
   * @param condition not a constant, which SQL firewalls reject
   * @param values the parameters of the condition
   */
  public int deleteByKeys(
      Transaction transaction,
      String table,
      String column,
      List<?> keys,
      String condition,
      Object... values)
      throws SQLException {
    String delete = "delete from %s where %s and %s in (%%s)".formatted(table, condition, column);
    return SqlInClause.updateInParts(transaction, delete, keys, values);
  }

  /**
   * Locks the row with this primary key against other purges, until the transaction ends. False if
   * another transaction has locked it.
   */
  boolean tryLockRow(Transaction transaction, String table, List<String> columns, List<Object> key)
      throws SQLException {
    String row =
        "select 1 from %s where %s = ?".formatted(table, String.join(" = ? and ", columns));
    return transaction.queryLong(transaction.forUpdateSkipLocked(row), key.toArray()) > 0;
  }

  /** Whether this version of the database knows {@code for update skip locked}. */
  boolean supportsSkipLocked(DatabaseMetaData server) throws SQLException {
    return true;
  }

  /**
   * An expression for the id of the session that has locked a row of this table. It is null if the
   * database does not reveal that to every account.
   */
  public String lockingSessionIdExpression(String table) {
    return "null";
  }

  /**
   * Inserts a row, or overwrites the row with these keys. All columns are parameters, in order,
   * except those whose name ends in {@code _at}: they are set to the database's time.
   */
  public abstract String upsertSql(
      String table, List<String> keyColumns, List<String> valueColumns);

  /**
   * Adds to the counters of some rows of table {@code bowline_key_sequence}, and creates missing
   * rows. The parameters of each row are its key, source, topic, key name and the number to add.
   * The statement may return the keys and new counters; if it does not, they are read afterwards.
   */
  public abstract String incrementKeyCountersSql(int rowCount);

  /**
   * Adds to a table name any hint that a query by primary keys needs, so that it locks no other
   * rows even at SERIALIZABLE.
   */
  public String withPrimaryKeyHint(String table) {
    return table;
  }

  /** Adds to a table name any hint that a query needs to begin in the middle of an index. */
  public String withIndexHint(String table, String index) {
    return table;
  }

  /** The variant of this dialect for the settings of a session. Reads no table. */
  public Dialect forSession(Connection connection) throws SQLException {
    return this;
  }

  /**
   * A locking statement that waits for other transactions and then uses their rows, where a setting
   * would make it fail on a row that is newer than the caller's snapshot.
   *
   * @param timeoutSeconds the time limit of the statement
   */
  String withoutSnapshotCheck(String sql, int timeoutSeconds) {
    return sql;
  }

  /**
   * Whether a transaction gets its snapshot only with its first plain read. A read by Bowline would
   * then hide later commits from the application, or make its updates fail.
   */
  public boolean startsSnapshotAtFirstRead() {
    return false;
  }

  /** Whether this isolation level fails a transaction that would overwrite an unseen change. */
  public boolean preventsLostUpdates(int isolation) {
    return isolation >= Connection.TRANSACTION_REPEATABLE_READ;
  }

  /**
   * What must follow {@link #incrementKeyCountersSql} so that it returns the counters, if it can.
   */
  public String returningCountersClause(Transaction transaction) throws SQLException {
    return "";
  }

  /**
   * Whether the generated keys of a batch with this many inserts are known to be the ids of its
   * rows. Starts no snapshot.
   */
  public boolean returnsIdsOfBatch(Transaction transaction, int rowCount) throws SQLException {
    return transaction.metaData().getDriverName().matches("(PostgreSQL|MariaDB|H2).*");
  }

  /** What to pass to the driver for the value of a parameter. */
  public Object toDriverValue(Object value) {
    return value;
  }

  /**
   * Whether the driver takes Java arrays as parameters, and the database has {@code unnest},
   * lateral joins and deletions in a {@code with} clause.
   */
  public boolean supportsArrays() {
    return false;
  }

  /** Whether one union of several queries costs less than running them one by one. */
  boolean prefersUnion(Connection connection) throws SQLException {
    return true;
  }

  /** Limits a query to as many rows as its last parameter says. */
  public final String withLimit(String query) {
    return withLimit(query, "?");
  }

  /** Limits a query to some rows: a number, or {@code ?} for a parameter. */
  public String withLimit(String query, String limitExpression) {
    return query + " limit " + limitExpression;
  }

  /**
   * Compares the first column of an index with a value, in a query that is ordered by all columns
   * of that index and must not be read by another one.
   */
  public String leadingIndexColumnEqualsSql(String value) {
    return "= " + value;
  }

  /**
   * An insert that leaves an existing row with this key unchanged. It either inserts nothing, or
   * fails by {@link #isDuplicateKey}.
   */
  public String ignoringDuplicates(String insert) {
    return insert;
  }

  /**
   * An insert that locks an existing row with this key exclusively, and leaves it unchanged. Only
   * for a transaction that {@linkplain Transaction#isInnodbAboveReadCommitted locks gaps}.
   */
  public String lockingDuplicates(String insert, String keyColumn) {
    throw new UnsupportedOperationException(this + " locks no gaps");
  }

  /**
   * Inserts those rows that do not exist, in their order and by one statement. It waits for other
   * transactions that have inserted one of them.
   *
   * @return the {@linkplain InboxInsertBatch#toHex keys} of the new rows; empty if the statement
   *     inserted nothing because a row exists, so that they must be inserted one by one
   */
  public Optional<Set<String>> insertAbsentAndReturnKeys(
      Transaction transaction, InboxInsertBatch insert) throws SQLException {
    String sql = "insert" + InboxInsertBatch.INTO_CLAUSE + insert.valuesClause(nowMillisSql());
    return transaction.insertIfAbsent(sql, insert.parameters())
        ? Optional.of(insert.hexKeys())
        : Optional.empty();
  }

  /**
   * One statement that inserts a row of {@code bowline_fence} or raises its token, with key, name
   * and token as parameters. For databases on which an update that finds no row locks the gap, so
   * that two transactions which then insert the row end in a deadlock; empty for all others.
   */
  public Optional<String> raiseFenceSql() {
    return Optional.empty();
  }

  /**
   * How to cancel a statement, where the driver's own time limit must not be used: see {@link
   * StatementTimeoutProxy}.
   */
  Optional<StatementTimeoutProxy.CancelRequest> statementCanceller(
      Connection connection, Statement statement) throws SQLException {
    return Optional.empty();
  }

  // Transactions

  /** Whether a transaction is open on a connection without auto-commit. Changes nothing on it. */
  abstract boolean isInTransaction(Connection connection) throws SQLException;

  /** Whether an application's connection may have uncommitted work. Ends no transaction. */
  public boolean mayHaveOpenTransaction(Connection connection) throws SQLException {
    return isInTransaction(connection);
  }

  /**
   * Begins a transaction at READ COMMITTED with an {@linkplain #setIdleTimeout idle limit}, on a
   * connection without auto-commit.
   *
   * @param defaultIsolation the isolation level of the first connection; others may have another
   *     one
   */
  abstract TransactionSettings beginReadCommitted(
      Connection connection, int defaultIsolation, TransactionTimeouts limits) throws SQLException;

  /**
   * Has the database end the current transaction if its client is silent for this long. Otherwise a
   * node that is paused or cut off would keep its locks until TCP gives up, which takes hours.
   */
  TransactionSettings setIdleTimeout(Connection connection, Duration idleTimeout)
      throws SQLException {
    return TransactionSettings.NONE;
  }

  /**
   * As {@link #setIdleTimeout}, and gives a manager's transaction the level READ COMMITTED. That
   * level stays on the connection until a statement starts the transaction, or a rollback is sent.
   *
   * @throws TransactionAlreadyOpen if that is too late; the session is then unchanged
   */
  TransactionSettings joinAtReadCommitted(Connection connection, Duration idleTimeout)
      throws SQLException {
    throw new UnsupportedOperationException("Only MariaDB and MySQL are joined in this way");
  }

  /** The statement that gives only the next transaction a level, such as {@code READ COMMITTED}. */
  public String isolationStatement(Connection connection, String level) throws SQLException {
    return "SET TRANSACTION ISOLATION LEVEL " + level;
  }

  /** Whether a statement that changes the isolation level can be sent together with a query. */
  public boolean canSendIsolationLevelWithQuery(Connection connection) {
    return false;
  }

  /**
   * A setting that ends with its transaction, and whose changes the server reports by itself.
   *
   * @param raiseFlagStatement the statement that sets it
   * @param evidence exists only if the transaction that has set it goes on; it may be missing even
   *     then
   */
  record TransactionAliveFlag(
      SetupStatement raiseFlagStatement, TransactionIntegrityCheck.NoRollbackEvidence evidence) {}

  /**
   * Returns a flag that a transaction can raise to show later, without a round trip, that it is
   * still open; empty if this connection has no such flag, or it is raised already.
   */
  Optional<TransactionAliveFlag> availableTransactionAliveFlag(Connection connection) {
    return Optional.empty();
  }

  /**
   * Whether the driver knows that the flag of {@link Transaction#raiseTransactionAliveFlag} is set.
   */
  public boolean isTransactionAliveFlagRaised(Connection connection) {
    return false;
  }

  /**
   * A statement that has the commit of this transaction wait for the disk although the server is
   * set not to. Empty if the database cannot do so.
   */
  Optional<SetupStatement> durableCommitStatement() {
    return Optional.empty();
  }

  /**
   * The settings of a transaction in which a handler runs, which include a durable commit.
   *
   * @param networkTimeout after how long the client closes a silent connection
   */
  Optional<SetupStatement> handlerSettingsStatement(Duration networkTimeout) {
    return durableCommitStatement();
  }

  /**
   * A statement that has this transaction use indexes even if the statistics describe a table that
   * is almost empty. Empty if the database does so by itself.
   */
  Optional<SetupStatement> forceIndexesStatement() {
    return Optional.empty();
  }

  /**
   * For a {@link PollStartTracker}: a query for the time, the id of the oldest open transaction and
   * the next id. It has a row only if a table has a number of rows, which are its parameters. Empty
   * if the database soon removes the index entries of deleted rows.
   */
  public Optional<String> oldestOpenTransactionQuery() {
    return Optional.empty();
  }

  /** Whether the driver can send several statements that return rows in one round trip. */
  boolean canSendQueriesInOneRoundTrip(Connection connection) {
    return false;
  }

  /** Whether a commit can follow a query in its round trip, and the driver then sends no other. */
  boolean canSendCommitWithQuery(Connection connection) {
    return false;
  }

  /** Restores a setting of a session. */
  interface SettingRestorer extends AutoCloseable {
    @Override
    void close() throws SQLException;
  }

  /**
   * Has statements wait this long for locks, where the time limit of a statement does not apply to
   * that wait.
   */
  SettingRestorer setLockTimeout(Connection connection, int seconds) throws SQLException {
    return () -> {};
  }

  /** Whether a transaction can only be rolled back after one of its statements failed. */
  public boolean failureEndsTransaction() {
    return false;
  }

  /** Whether a failed statement has aborted the open transaction, so that it cannot commit. */
  boolean isAborted(Connection connection) throws SQLException {
    return false;
  }

  /**
   * Sets a mark, such as a savepoint, that shows later whether the current transaction has ended.
   * Begins a transaction if necessary. The mark disappears when the transaction ends, and may
   * disappear with a savepoint that was set before it.
   *
   * @param savepointName an SQL identifier for the mark
   */
  abstract TransactionIntegrityCheck.NoRollbackEvidence markTransactionToDetectEnd(
      Connection connection, String savepointName) throws SQLException;

  /**
   * Whether a row that this transaction inserted into a table might be missing because of a
   * rollback to a savepoint. If not, the whole transaction was rolled back.
   */
  public boolean mayHaveUndoneBySavepoint(Connection connection, String table) throws SQLException {
    return true;
  }

  /** Whether a batch may continue after a failure, and report only that first one. */
  boolean hidesFailuresInBatch() {
    return false;
  }

  /**
   * Whether a statement commits the transaction implicitly, as {@code create table} does on many
   * databases.
   *
   * @param firstWord its first word, in lower case
   * @param secondWord its second word, or empty
   */
  abstract boolean commitsImplicitly(String firstWord, String secondWord);

  // Failures

  /** Whether a transaction that failed by this may succeed if it is repeated from the start. */
  final boolean isRetryable(SQLException failure) {
    return isConflict(failure)
        // Another transaction has inserted the row meanwhile.
        || sqlStateOf(failure).startsWith("23");
  }

  /**
   * Whether the connection is of no more use, though another one may be: it is broken, or its
   * server can only read.
   */
  public final boolean needsNewConnection(SQLException failure) {
    return sqlStateOf(failure).startsWith("08")
        || isConnectionBroken(failure)
        || isReadOnly(failure);
  }

  /** Whether a transaction lost against another: serialization failure, deadlock, lock timeout. */
  public boolean isConflict(SQLException failure) {
    return sqlStateOf(failure).equals("40001");
  }

  /**
   * Whether the database has aborted a transaction only to uphold its isolation level. Deadlocks,
   * lock timeouts and version checks are other conflicts.
   */
  public boolean isSerializationFailure(SQLException failure) {
    return false;
  }

  /** Whether the database rolled a transaction back: serialization failure, deadlock. */
  final boolean isRolledBack(SQLException failure) {
    return sqlStateOf(failure).startsWith("40");
  }

  /**
   * Whether the failure means exactly that a row with this key exists. Taking another error for a
   * duplicate would lose a message.
   */
  public boolean isDuplicateKey(SQLException failure) {
    return sqlStateOf(failure).equals("23505");
  }

  /** Whether the connection is broken or the server is going down, beyond the standard states. */
  abstract boolean isConnectionBroken(SQLException failure);

  /** Whether the database cannot write anything: no space, no memory, read-only. */
  abstract boolean isUnableToWrite(SQLException failure);

  /** Whether the server can only read, as a replica does, or a primary that was replaced. */
  abstract boolean isReadOnly(SQLException failure);

  /**
   * Returns advice to append to the message of a failure that a database or driver setting causes;
   * empty for other failures.
   */
  String adviceFor(SQLException failure) {
    return "";
  }

  // Shared code for the subclasses

  /** The version as one number: 1006 for 10.6. */
  static int versionNumber(DatabaseMetaData server) throws SQLException {
    return 100 * server.getDatabaseMajorVersion() + server.getDatabaseMinorVersion();
  }

  public static String sqlStateOf(SQLException failure) {
    return String.valueOf(failure.getSQLState());
  }

  /** A class of a driver; empty if that driver is not on the class path. */
  static Optional<Class<?>> findDriverClass(String name) {
    try {
      return Optional.of(Class.forName(name));
    } catch (ClassNotFoundException otherDriver) {
      return Optional.empty();
    }
  }

  /** Runs a query for one boolean; false if it returns no row. */
  public final boolean queryBoolean(Connection connection, String query) throws SQLException {
    return new Transaction(connection, this)
        .queryFirst(query, row -> row.getBoolean(1))
        .orElse(false);
  }

  /** Runs a query for one value, and returns it as text; empty for SQL's null. */
  static Optional<String> queryText(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      return Optional.ofNullable(row.next() ? row.getString(1) : null);
    }
  }

  public static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Joins the names of the key columns and the other columns with commas. */
  static String joinColumnNames(List<String> keyColumns, List<String> valueColumns) {
    return Stream.of(keyColumns, valueColumns)
        .flatMap(List::stream)
        .collect(Collectors.joining(", "));
  }

  /**
   * The value list for {@link #upsertSql}: the current time for each time column, and a parameter
   * for each other column.
   */
  final String upsertValueList(List<String> keyColumns, List<String> valueColumns) {
    return Stream.of(keyColumns, valueColumns)
        .flatMap(List::stream)
        .map(column -> column.endsWith("_at") ? nowTimestampSql() : "?")
        .collect(Collectors.joining(", "));
  }

  /** Sets each column to a value, in which {@code %s} stands for the column. */
  static String assignmentList(List<String> columns, String valueTemplate) {
    return columns.stream()
        .map(column -> column + " = " + valueTemplate.formatted(column))
        .collect(Collectors.joining(", "));
  }
}
