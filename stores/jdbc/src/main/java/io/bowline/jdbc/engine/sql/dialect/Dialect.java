// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.statement.StatementRunner;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The SQL of one database, where it differs from that of the others. It also leads to that
 * database's {@link TransactionControl}, {@link SqlErrors} and {@link SettingsCheck}. The steps to
 * add a database are in {@code docs/internals/architecture.md}. Stateless.
 */
public abstract class Dialect {
  protected static final String RETURNING_COUNTERS = " returning sequence_key, last_number";

  private final TransactionControl transactionControl;
  private final SqlErrors errors;
  private final SettingsCheck settingsCheck;

  protected Dialect(
      TransactionControl transactionControl, SqlErrors errors, SettingsCheck settingsCheck) {
    this.transactionControl = transactionControl;
    this.errors = errors;
    this.settingsCheck = settingsCheck;
  }

  public final TransactionControl transactionControl() {
    return transactionControl;
  }

  public final SqlErrors errors() {
    return errors;
  }

  public final SettingsCheck settingsCheck() {
    return settingsCheck;
  }

  /** The dialect's name, as it appears in the file names of the schema scripts. */
  public abstract String name();

  /** The names by which JDBC drivers call the database, in lower case. */
  public abstract Set<String> productNames();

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

  /** The bytes that a row takes in its table beyond its own, if all rows have this size. */
  public long unusedPageBytes(long rowBytes) {
    return 0;
  }

  /** An expression for a text that is equal only to the same characters, in any collation. */
  public String collationIndependentExpression(String text) {
    return text;
  }

  /** A query that is above 0 if an index is complete. Its parameters name table and index. */
  public abstract String usableIndexQuery();

  /**
   * Adds to a script what cannot be added to its released file, because migration tools refuse a
   * changed file.
   */
  public String patchReleasedScript(String script) {
    return script;
  }

  /** The resource with the script that tunes those of Bowline's tables that exist, if any. */
  public Optional<String> tuningScript() {
    return Optional.empty();
  }

  /** An expression for the current time: milliseconds since 1970, in any time zone. */
  public abstract String nowMillisSql();

  /** An expression whose value differs between a primary and its replicas; empty if none does. */
  public Optional<String> serverNameSql() {
    return Optional.empty();
  }

  /**
   * For a database whose statements cannot share a round trip: an expression with the value 0 that
   * makes an insert return {@link #serverNameSql} plus 1 as its generated key.
   */
  public Optional<String> serverAsGeneratedKeySql() {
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
      StatementRunner transaction,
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
  public boolean tryLockRow(
      StatementRunner transaction, String table, List<String> columns, List<Object> key)
      throws SQLException {
    String row =
        "select 1 from %s where %s = ?".formatted(table, String.join(" = ? and ", columns));
    return transaction.queryLong(transaction.forUpdateSkipLocked(row), key.toArray()) > 0;
  }

  /** Whether this version of the database knows {@code for update skip locked}. */
  public boolean supportsSkipLocked(DatabaseMetaData server) throws SQLException {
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
  public String withoutSnapshotCheck(String sql, int timeoutSeconds) {
    return sql;
  }

  /**
   * What must follow {@link #incrementKeyCountersSql} so that it returns the counters, if it can.
   */
  public String returningCountersClause(StatementRunner transaction) throws SQLException {
    return "";
  }

  /**
   * Whether the generated keys of a batch with this many inserts are known to be the ids of its
   * rows. Starts no snapshot.
   */
  public boolean returnsIdsOfBatch(StatementRunner transaction, int rowCount) throws SQLException {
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
  public boolean prefersUnion(Connection connection) throws SQLException {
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
   * fails by {@link SqlErrors#isDuplicateKey}.
   */
  public String ignoringDuplicates(String insert) {
    return insert;
  }

  /**
   * An insert that locks an existing row with this key exclusively, and leaves it unchanged. Only
   * for a transaction that locks gaps, as InnoDB does above READ COMMITTED.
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
      StatementRunner transaction, InboxInsertBatch insert) throws SQLException {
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
   * A query for the time, the id of the oldest open transaction and the next id. It has a row only
   * if a table has a number of rows, which are its parameters. Empty if the database soon removes
   * the index entries of deleted rows.
   */
  public Optional<String> oldestOpenTransactionQuery() {
    return Optional.empty();
  }

  /** Joins the names of the key columns and the other columns with commas. */
  protected static String joinColumnNames(List<String> keyColumns, List<String> valueColumns) {
    return Stream.of(keyColumns, valueColumns)
        .flatMap(List::stream)
        .collect(Collectors.joining(", "));
  }

  /**
   * The value list for {@link #upsertSql}: the current time for each time column, and a parameter
   * for each other column.
   */
  protected final String upsertValueList(List<String> keyColumns, List<String> valueColumns) {
    return Stream.of(keyColumns, valueColumns)
        .flatMap(List::stream)
        .map(column -> column.endsWith("_at") ? nowTimestampSql() : "?")
        .collect(Collectors.joining(", "));
  }

  /** Sets each column to a value, in which {@code %s} stands for the column. */
  protected static String assignmentList(List<String> columns, String valueTemplate) {
    return columns.stream()
        .map(column -> column + " = " + valueTemplate.formatted(column))
        .collect(Collectors.joining(", "));
  }
}
