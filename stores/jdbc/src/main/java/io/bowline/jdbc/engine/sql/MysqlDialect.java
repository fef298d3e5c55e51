// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.jdbc.engine.sql.UnsafeDatabaseSetting.Severity;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** MariaDB and MySQL. Their drivers report most failures by codes, under one general state. */
final class MysqlDialect extends Dialect {
  private static final Optional<Class<?>> MYSQL_STATEMENT_CLASS =
      findDriverClass("com.mysql.cj.jdbc.JdbcStatement");
  private static final Optional<Class<?>> MYSQL_CONNECTION_CLASS =
      findDriverClass("com.mysql.cj.jdbc.JdbcConnection");

  /** Fewer inserts are sent one by one, since checking the ids of a batch takes a round trip. */
  private static final int MIN_ROWS_TO_CHECK_BATCH = 4;

  /**
   * The statement that saves the session's timeouts, and sets how long the server waits for the
   * next statement, and for a client to read a result. Values that are still saved are kept: at its
   * timeout, a Jakarta manager takes the connection away before they are restored.
   */
  private static final String SET_IDLE_TIMEOUTS =
      "set @bowline_wait = cast(coalesce(@bowline_wait, @@session.wait_timeout) as unsigned),"
          + " @bowline_write = cast(coalesce(@bowline_write, @@session.net_write_timeout) as"
          + " unsigned),"
          + " session wait_timeout = %1$s, session net_write_timeout = %1$s";

  private static final String RESTORE_IDLE_TIMEOUTS =
      "set session wait_timeout = @bowline_wait, session net_write_timeout = @bowline_write,"
          + " @bowline_wait = null, @bowline_write = null";

  /**
   * Turns off the settings that guard against careless manual statements. They would cut results
   * short, and refuse statements by their plans, which change with the size of a table.
   */
  private static final String DISABLE_SAFE_MODE =
      ", @bowline_safe = @@session.sql_safe_updates, @bowline_rows = @@session.sql_select_limit,"
          + " session sql_safe_updates = 0, session sql_select_limit = 18446744073709551615";

  private static final String RESTORE_SAFE_MODE =
      ", session sql_safe_updates = @bowline_safe, session sql_select_limit = @bowline_rows,"
          + " @bowline_safe = null, @bowline_rows = null";

  private static final String TABLE_OPTIONS = ") character set utf8mb4;";

  private static final String SELECT_NON_INNODB_TABLES =
      "select table_name, engine from information_schema.tables where table_schema = database()"
          + " and table_name like 'bowline%' and engine <> 'InnoDB' order by table_name limit 100";

  private static final String SELECT_SETTINGS =
      "select @@session.sql_mode, @@session.sql_select_limit,"
          + " @@global.innodb_flush_log_at_trx_commit limit 1";

  /**
   * Reads the settings of the binary log by {@code show}, which unlike {@code select} does not fail
   * once MySQL has removed a variable.
   */
  private static final String SHOW_BINARY_LOG_SETTINGS =
      "show session variables where variable_name in ('log_bin', 'sql_log_bin', 'binlog_format')";

  /** Tables with columns that may hold an empty text. */
  private static final String TABLES_WITH_EMPTY_TEXTS_REGEX =
      "bowline_(outbox.*|version|key_sequence|retry_key|lock|worker_lease)";

  private static final int MAX_KEYS_PER_DELETE = 256;

  static final int DEADLOCK_CODE = 1213;
  static final int TABLE_DEFINITION_CHANGED_CODE = 1412;
  static final int NO_SUCH_INDEX_CODE = 1176;
  private static final int RECORD_CHANGED_CODE = 1020;
  private static final int DUPLICATE_ENTRY_CODE = 1062;
  private static final int NO_SUCH_SAVEPOINT_CODE = 1305;
  private static final int READ_ONLY_TRANSACTION_CODE = 1792;

  /**
   * The error codes of conflicts: record changed since it was read, lock wait timeout, too many
   * locks, deadlock, deadlock of an XA branch, deadlock of named locks, conflict in group
   * replication, lock refused by NOWAIT.
   */
  private static final Set<Integer> CONFLICT_CODES =
      Set.of(RECORD_CHANGED_CODE, 1205, 1206, DEADLOCK_CODE, 1614, 3058, 3101, 3572);

  /** The error codes for a server shutdown and a killed connection. */
  private static final Set<Integer> BROKEN_CONNECTION_CODES = Set.of(1053, 1927);

  /**
   * The error codes for an option that forbids writes, a read-only transaction, and read-only mode.
   */
  private static final Set<Integer> READ_ONLY_CODES =
      Set.of(1290, READ_ONLY_TRANSACTION_CODE, 1836);

  /**
   * The error codes of a server that cannot write: error writing a file (twice), disk full, out of
   * memory (twice), too many connections, table full.
   */
  private static final Set<Integer> UNABLE_TO_WRITE_CODES =
      Set.of(3, 1026, 1021, 1037, 1041, 1040, 1114);

  /** Statements that commit implicitly, in addition to those of {@link #DDL_KEYWORDS}. */
  private static final Set<String> IMPLICIT_COMMIT_KEYWORDS =
      Set.of("lock", "unlock", "analyze", "optimize", "repair", "flush", "install", "uninstall");

  /**
   * Asks whether snapshot isolation is on, as it is by default since MariaDB 11.6.2. MySQL and
   * older servers return no row.
   */
  private static final String SHOW_SNAPSHOT_ISOLATION =
      "show session variables like 'innodb_snapshot_isolation'";

  private static final Dialect WITH_SNAPSHOT_ISOLATION = new MysqlDialect(true);

  private final boolean snapshotIsolation;

  MysqlDialect(boolean snapshotIsolation) {
    this.snapshotIsolation = snapshotIsolation;
  }

  @Override
  public Dialect forSession(Connection connection) throws SQLException {
    boolean on =
        isMariaDb(connection.getMetaData())
            && new Transaction(connection, this)
                .queryList(SHOW_SNAPSHOT_ISOLATION, row -> row.getString(2))
                .contains("ON");
    return on ? WITH_SNAPSHOT_ISOLATION : this;
  }

  @Override
  public boolean startsSnapshotAtFirstRead() {
    return true;
  }

  @Override
  public boolean preventsLostUpdates(int isolation) {
    return isolation == Connection.TRANSACTION_SERIALIZABLE
        || (snapshotIsolation && super.preventsLostUpdates(isolation));
  }

  @Override
  public String returningCountersClause(Transaction transaction) throws SQLException {
    return returnsInsertedRows(transaction.metaData()) && !transaction.hasSqlFirewall()
        ? RETURNING_COUNTERS
        : "";
  }

  /**
   * MySQL's driver calculates the ids of a rewritten batch from the first one. It uses the {@code
   * auto_increment_increment} that the session had when it connected, which may be outdated.
   */
  @Override
  public boolean returnsIdsOfBatch(Transaction transaction, int rowCount) throws SQLException {
    if (super.returnsIdsOfBatch(transaction, rowCount)) {
      return true;
    }
    Optional<Object> ofDriver =
        rowCount < MIN_ROWS_TO_CHECK_BATCH
            ? Optional.empty()
            : findIncrementOfMysqlDriver(transaction.metaData().getConnection());
    return ofDriver.isPresent()
        && ofDriver.equals(
            transaction.queryFirst(
                "select @@session.auto_increment_increment", row -> row.getInt(1)));
  }

  private static Optional<Object> findIncrementOfMysqlDriver(Connection connection)
      throws SQLException {
    Class<?> type = MYSQL_CONNECTION_CLASS.orElse(null);
    if (type == null || !connection.isWrapperFor(type)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          type.getMethod("getAutoIncrementIncrement").invoke(connection.unwrap(type)));
    } catch (ReflectiveOperationException otherVersion) {
      return Optional.empty();
    }
  }

  @Override
  public String lockingDuplicates(String insert, String keyColumn) {
    return "%s on duplicate key update %2$s = %2$s".formatted(insert, keyColumn);
  }

  /** Forces the primary key, since the optimizer prefers to scan a small table. */
  @Override
  public String withPrimaryKeyHint(String table) {
    return withIndexHint(table, "primary");
  }

  /** Without the hint, MariaDB reads a wide range from the first entry with the same prefix. */
  @Override
  public String withIndexHint(String table, String index) {
    return table + " force index (" + index + ")";
  }

  /**
   * Turns off MariaDB's snapshot isolation for one statement. The {@code set statement} prefix
   * repeats the time limit, because the driver sets its limit by such a prefix too, and the server
   * obeys only the last prefix.
   */
  @Override
  String withoutSnapshotCheck(String sql, int timeoutSeconds) {
    return snapshotIsolation
        ? "set statement innodb_snapshot_isolation=off, max_statement_time="
            + timeoutSeconds
            + " for "
            + sql
        : sql;
  }

  @Override
  String name() {
    return "mysql";
  }

  @Override
  Set<String> productNames() {
    return Set.of("mariadb", "mysql");
  }

  /**
   * Returns the query for whether a table exists and is visible. The server hides tables on which
   * the account has no right.
   */
  @Override
  public String tableIsReadableQuery() {
    return "select count(*) > 0 from information_schema.tables where table_schema = database()"
        + " and table_name = ?";
  }

  @Override
  public String collationIndependentExpression(String text) {
    return "cast(" + text + " as binary)";
  }

  /**
   * Passes a text to the driver as bytes where necessary. A connection in utf8mb3 refuses a text
   * with a character beyond 16 bits, such as an emoji. As bytes, the text reaches the columns
   * unchanged, which are in utf8mb4.
   */
  @Override
  public Object toDriverValue(Object value) {
    return value instanceof String text && text.codePointCount(0, text.length()) < text.length()
        ? text.getBytes(StandardCharsets.UTF_8)
        : value;
  }

  @Override
  public String tableBytesQuery() {
    return "select data_length + index_length from information_schema.tables"
        + " where table_schema = database() and table_name = ?";
  }

  @Override
  String usableIndexQuery() {
    return "select count(*) from information_schema.statistics where table_schema = database()"
        + " and table_name = ? and index_name = ?";
  }

  /**
   * Makes the script's tables use InnoDB, since the server's default engine may be one without
   * transactions.
   */
  @Override
  public String patchReleasedScript(String script) {
    return script.replace(TABLE_OPTIONS, ") engine=InnoDB character set utf8mb4;");
  }

  /** On MySQL a query of {@code information_schema} starts the transaction's snapshot. */
  @Override
  List<UnsafeDatabaseSetting> findUnsafeSettingsWithoutSnapshot(Connection connection, String table)
      throws SQLException {
    Transaction session = new Transaction(connection, this);
    String definition =
        session.queryFirst("show create table " + table, row -> row.getString(2)).orElse("");
    return definition.contains(") ENGINE=InnoDB")
        ? session.queryFirst(SELECT_SETTINGS, MysqlDialect::readUnsafeSettings).orElse(List.of())
        : findUnsafeSettings(connection);
  }

  @Override
  List<UnsafeDatabaseSetting> findUnsafeSettings(Connection connection) throws SQLException {
    Transaction session = new Transaction(connection, this);
    List<UnsafeDatabaseSetting> found =
        session.queryList(SELECT_NON_INNODB_TABLES, MysqlDialect::readUnsafeTableEngine);
    session.queryFirst(SELECT_SETTINGS, MysqlDialect::readUnsafeSettings).ifPresent(found::addAll);
    return found;
  }

  private static UnsafeDatabaseSetting readUnsafeTableEngine(ResultSet row) throws SQLException {
    String text =
        "table %1$s has the engine %2$s, but Bowline needs the transactions and row locks of"
            + " InnoDB. Run: alter table %1$s engine=InnoDB";
    return UnsafeDatabaseSetting.ofUnsafeTable(
        row.getString(1), text.formatted(row.getString(1), row.getString(2)));
  }

  private static List<UnsafeDatabaseSetting> readUnsafeSettings(ResultSet row) throws SQLException {
    List<UnsafeDatabaseSetting> found = new ArrayList<>();
    List<String> modes = List.of(String.valueOf(row.getString(1)).split(",", -1));
    if (modes.contains("EMPTY_STRING_IS_NULL")) {
      String text =
          "sql_mode has EMPTY_STRING_IS_NULL, so empty names cannot be stored. Remove that mode for"
              + " Bowline's connections";
      found.add(
          new UnsafeDatabaseSetting(
              text, Severity.FATAL, table -> table.matches(TABLES_WITH_EMPTY_TEXTS_REGEX)));
    }
    if (modes.contains("ORACLE")) {
      String text =
          "sql_mode has ORACLE, which reserves the name of a column of the retry store. Remove that"
              + " mode for Bowline's connections";
      found.add(new UnsafeDatabaseSetting(text, Severity.FATAL, "bowline_retry_message"::equals));
    }
    double limit = row.getDouble(2); // the default limit does not fit a long
    // Bowline lifts sql_select_limit only in its own transactions, so the limit stays in force
    // in the application's.
    if (limit < SqlInClause.MAX_IDS_PER_QUERY) {
      String text =
          "sql_select_limit is %d, which would hide rows from Bowline. Raise it to at least %d";
      found.add(
          new UnsafeDatabaseSetting(
              text.formatted((long) limit, SqlInClause.MAX_IDS_PER_QUERY),
              Severity.FATAL,
              table -> true));
    }
    if (row.getInt(3) == 0 || row.getInt(3) == 2) {
      String text =
          "innodb_flush_log_at_trx_commit is %d, so a crash can undo commits whose messages were"
              + " acknowledged or sent. Set it to 1";
      found.add(
          new UnsafeDatabaseSetting(
              text.formatted(row.getInt(3)),
              row.getInt(3) == 0 ? Severity.RISK : Severity.WARNING,
              UnsafeDatabaseSetting.TABLES_NEEDING_DURABLE_COMMITS::contains));
    }
    return found;
  }

  @Override
  Optional<String> findReadCommittedObstacle(Connection connection) throws SQLException {
    List<String> values =
        new Transaction(connection, this)
            .queryList(SHOW_BINARY_LOG_SETTINGS, row -> row.getString(2));
    return values.contains("STATEMENT") && !values.contains("OFF")
        ? Optional.of(
            "binlog_format is STATEMENT, which forbids writes at READ COMMITTED. Set it to ROW or"
                + " MIXED")
        : Optional.empty();
  }

  @Override
  Optional<String> serverNameSql() {
    return Optional.of("@@server_id");
  }

  @Override
  public String nowMillisSql() {
    return "timestampdiff(microsecond, '1970-01-01', utc_timestamp(3)) div 1000";
  }

  /**
   * The current time in the server's zone, not in UTC: a {@code datetime} has no zone, and existing
   * rows are in the server's.
   */
  @Override
  public String nowTimestampSql() {
    return toServerTimeZoneSql("utc_timestamp(6)");
  }

  @Override
  public String toMillisSql(String timestampExpression) {
    String utc = "convert_tz(" + timestampExpression + ", @@global.time_zone, '+00:00')";
    return "timestampdiff(microsecond, '1970-01-01', " + utc + ") div 1000";
  }

  @Override
  public String toTimestampSql(String millisExpression) {
    return toServerTimeZoneSql(
        "timestampadd(microsecond, "
            + millisExpression
            + " * 1000, timestamp '1970-01-01 00:00:00')");
  }

  private static String toServerTimeZoneSql(String utcExpression) {
    return "convert_tz(" + utcExpression + ", '+00:00', @@global.time_zone)";
  }

  @Override
  public boolean waitsForLocksOfScannedRows() {
    return true;
  }

  /**
   * Deletes rows by their keys without scanning other rows. Only a join in a fixed order makes the
   * server look up each row, however small the table is.
   */
  @Override
  public int deleteByKeys(
      Transaction transaction,
      String table,
      String column,
      List<?> keys,
      String condition,
      Object... values)
      throws SQLException {
    int deleted = 0;
    for (List<?> some : SqlInClause.partition(keys, MAX_KEYS_PER_DELETE)) {
      String type =
          some.get(0) instanceof byte[] ? "binary(" + RowKey.LENGTH_BYTES + ")" : "signed";
      String wanted =
          "select cast(? as "
              + type
              + ") as wanted"
              + " union all select ? as wanted".repeat(some.size() - 1);
      deleted +=
          transaction.update(
              "delete t from (%s) w straight_join %s t force index (primary) on t.%s = w.wanted where %s"
                  .formatted(wanted, table, column, condition),
              Stream.concat(some.stream(), Stream.of(values)).toArray());
    }
    return deleted;
  }

  @Override
  boolean supportsSkipLocked(DatabaseMetaData server) throws SQLException {
    return versionNumber(server) >= (isMariaDb(server) ? 1006 : 800);
  }

  @Override
  public String upsertSql(String table, List<String> keyColumns, List<String> valueColumns) {
    return "insert into %s (%s) values (%s) on duplicate key update %s"
        .formatted(
            table,
            joinColumnNames(keyColumns, valueColumns),
            upsertValueList(keyColumns, valueColumns),
            assignmentList(valueColumns, "values(%s)"));
  }

  @Override
  public String incrementKeyCountersSql(int rowCount) {
    String values =
        String.join(
            ", ", Collections.nCopies(rowCount, "(?, ?, ?, ?, ?, " + nowTimestampSql() + ")"));
    return "insert into bowline_key_sequence (sequence_key, source, topic, key_name, last_number,"
        + " drawn_at) values "
        + values
        + " on duplicate key update last_number = last_number + values(last_number),"
        + " drawn_at = values(drawn_at)";
  }

  /**
   * Inserts the missing inbox rows, and ignores existing ones. An insert that failed at an existing
   * row would remove its earlier rows, and deadlock with a transaction that waits for one of them.
   */
  @Override
  public Optional<Set<String>> insertAbsentAndReturnKeys(
      Transaction transaction, InboxInsertBatch insert) throws SQLException {
    if (!returnsInsertedRows(transaction.metaData())) {
      return Optional.of(insertAndFindNewKeys(transaction, insert));
    }
    String sql =
        "insert ignore"
            + InboxInsertBatch.INTO_CLAUSE
            + insert.valuesClause(nowMillisSql())
            + " returning message_key";
    return Optional.of(
        Set.copyOf(transaction.queryList(sql, MysqlDialect::readHexKey, insert.parameters())));
  }

  /** Whether an insert can return its rows, as MariaDB can since 10.5 with its own driver. */
  private static boolean returnsInsertedRows(DatabaseMetaData server) throws SQLException {
    return server.getDatabaseProductName().equalsIgnoreCase("mariadb")
        && versionNumber(server) >= 1005;
  }

  /**
   * Inserts inbox rows, and returns the keys of the new ones. If only some rows are new, they are
   * recognized by the time of the statement, which {@code last_insert_id} keeps.
   */
  private Set<String> insertAndFindNewKeys(Transaction transaction, InboxInsertBatch insert)
      throws SQLException {
    String values = insert.valuesClause("last_insert_id(" + nowMillisSql() + ")");
    int count =
        transaction.update(
            "insert ignore" + InboxInsertBatch.INTO_CLAUSE + values, insert.parameters());
    if (count == 0 || count == insert.rows().size()) {
      return count == 0 ? Set.of() : insert.hexKeys();
    }
    List<String> ofThatTime =
        SqlInClause.queryInParts(
            transaction,
            transaction.selectWithoutSnapshotSql(
                "message_key",
                "bowline_inbox",
                "done_at = last_insert_id() and message_key in (%s)"),
            MysqlDialect::readHexKey,
            insert.rows().stream().map(InboxInsertBatch.Row::key).toList());
    if (ofThatTime.size() != count) {
      throw new SQLTransactionRollbackException(
          "Another transaction recorded messages of this batch in the same millisecond", "40001");
    }
    return Set.copyOf(ofThatTime);
  }

  private static String readHexKey(ResultSet row) throws SQLException {
    return InboxInsertBatch.toHex(row.getBytes(1));
  }

  /**
   * The statement assigns {@code touched_at} before {@code token}: the server assigns from left to
   * right, and the condition for {@code touched_at} must still see the old token.
   */
  @Override
  public Optional<String> raiseFenceSql() {
    return Optional.of(
        "insert into bowline_fence (fence_key, name, token, touched_at) values (?, ?, ?, "
            + nowTimestampSql()
            + ") on duplicate key update"
            + " touched_at = case when token <= values(token) then values(touched_at)"
            + " else touched_at end, token = greatest(token, values(token))");
  }

  /**
   * Returns how to cancel a statement that takes too long. MariaDB's driver needs no cancelling,
   * since it leaves the time limit to the server.
   */
  @Override
  Optional<StatementTimeoutProxy.CancelRequest> statementCanceller(
      Connection connection, Statement statement) throws SQLException {
    return isFromMysqlDriver(statement) ? Optional.of(statement::cancel) : Optional.empty();
  }

  private static boolean isFromMysqlDriver(Statement statement) throws SQLException {
    return MYSQL_STATEMENT_CLASS.isPresent() && statement.isWrapperFor(MYSQL_STATEMENT_CLASS.get());
  }

  /**
   * MariaDB is asked, since its driver would log the error of a trial. MySQL has no such variable.
   */
  @Override
  public boolean mayHaveOpenTransaction(Connection connection) throws SQLException {
    return isMariaDb(connection.getMetaData())
        ? queryBoolean(connection, "select @@in_transaction")
        : connection.isReadOnly() || isInTransaction(connection);
  }

  /**
   * Detects an open transaction by trying to make the next transaction read-write, which is the
   * default anyway. The server refuses that while a transaction is open.
   */
  @Override
  boolean isInTransaction(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          JdbcMiddlewareDetector.hasDruidSqlFirewall(connection)
              ? nextTransactionSettingSql(connection, "read_only = 0")
              : "set transaction read write");
      return false;
    } catch (SQLException failure) {
      if (TRANSACTION_OPEN_SQL_STATE.equals(failure.getSQLState())) {
        return true;
      }
      throw failure;
    }
  }

  /**
   * Begins a transaction at READ COMMITTED with an idle limit. MariaDB's driver sends a batch in
   * one round trip. It omits the commit unless a transaction has started, which would leave the
   * isolation level to the next transaction of the application.
   */
  @Override
  TransactionSettings beginReadCommitted(
      Connection connection, int defaultIsolation, TransactionTimeouts limits) throws SQLException {
    String set =
        idleTimeoutSql(limits.idleTimeout())
            + (limits.includesApplicationStatements() ? "" : DISABLE_SAFE_MODE);
    String restore =
        RESTORE_IDLE_TIMEOUTS + (limits.includesApplicationStatements() ? "" : RESTORE_SAFE_MODE);
    String setLevel = isolationStatement(connection, "READ COMMITTED");
    try (Statement statement = connection.createStatement()) {
      if (isFromMysqlDriver(statement)) {
        statement.execute(setLevel);
        statement.execute(set);
      } else {
        statement.addBatch(setLevel);
        statement.addBatch("start transaction");
        statement.addBatch(set);
        statement.executeBatch();
      }
    }
    return TransactionSettings.sessionScoped(() -> execute(connection, restore));
  }

  @Override
  public String isolationStatement(Connection connection, String level) throws SQLException {
    return JdbcMiddlewareDetector.hasDruidSqlFirewall(connection)
        ? nextTransactionSettingSql(connection, "isolation = '" + level.replace(' ', '-') + "'")
        : super.isolationStatement(connection, level);
  }

  /**
   * The form of {@code set transaction} that Druid's SQL firewall allows. It is used only there,
   * since a proxy could take it for a setting of the session.
   */
  private static String nextTransactionSettingSql(Connection connection, String assignment)
      throws SQLException {
    DatabaseMetaData server = connection.getMetaData();
    boolean renamed = versionNumber(server) >= (isMariaDb(server) ? 1101 : 800);
    return (renamed ? "set @@transaction_" : "set @@tx_") + assignment;
  }

  /**
   * Sets the idle limit for the session, since neither MariaDB nor MySQL has one that ends with the
   * transaction.
   */
  @Override
  TransactionSettings setIdleTimeout(Connection connection, Duration idleTimeout)
      throws SQLException {
    execute(connection, idleTimeoutSql(idleTimeout));
    return TransactionSettings.sessionScoped(() -> execute(connection, RESTORE_IDLE_TIMEOUTS));
  }

  /** Sends no {@code start transaction}, which would commit what the manager has written. */
  @Override
  TransactionSettings joinAtReadCommitted(Connection connection, Duration idleTimeout)
      throws SQLException {
    String setLevel = isolationStatement(connection, "READ COMMITTED");
    try (Statement statement = connection.createStatement()) {
      if (isFromMysqlDriver(statement)) {
        statement.execute(idleTimeoutSql(idleTimeout));
        statement.execute(setLevel);
      } else {
        statement.addBatch(idleTimeoutSql(idleTimeout));
        statement.addBatch(setLevel);
        statement.executeBatch();
      }
    } catch (SQLException failure) {
      if (!TRANSACTION_OPEN_SQL_STATE.equals(failure.getSQLState())) {
        throw failure;
      }
      execute(connection, RESTORE_IDLE_TIMEOUTS);
      throw new TransactionAlreadyOpen(failure);
    }
    return TransactionSettings.sessionScoped(() -> execute(connection, RESTORE_IDLE_TIMEOUTS));
  }

  private static String idleTimeoutSql(Duration idleTimeout) {
    return SET_IDLE_TIMEOUTS.formatted(idleTimeout.plusMillis(999).toSeconds());
  }

  /**
   * Sets a savepoint by SQL, since older drivers of MySQL do not send the release of a savepoint.
   * Druid's SQL firewall allows savepoints only through the driver.
   */
  @Override
  TransactionIntegrityCheck.NoRollbackEvidence markTransactionToDetectEnd(
      Connection connection, String savepointName) throws SQLException {
    Savepoint ofDriver =
        JdbcMiddlewareDetector.hasDruidSqlFirewall(connection)
                && driverSendsSavepointRelease(connection.getMetaData())
            ? connection.setSavepoint(savepointName)
            : null;
    if (ofDriver == null) {
      execute(connection, "savepoint " + savepointName);
    }
    return () -> {
      try {
        if (ofDriver == null) {
          execute(connection, "release savepoint " + savepointName);
        } else {
          connection.releaseSavepoint(ofDriver);
        }
        return true;
      } catch (SQLException failure) {
        if (failure.getErrorCode() == NO_SUCH_SAVEPOINT_CODE) {
          return false;
        }
        throw failure;
      }
    };
  }

  private static boolean driverSendsSavepointRelease(DatabaseMetaData driver) throws SQLException {
    return driver.getDriverName().startsWith("MariaDB")
        || (driver.getDriverName().startsWith("MySQL") && driver.getDriverMajorVersion() >= 9);
  }

  /**
   * Whether a rollback to a savepoint might have removed a row. The server counts such rollbacks
   * only for the whole session, not for each transaction.
   */
  @Override
  public boolean mayHaveUndoneBySavepoint(Connection connection, String table) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery("show session status like 'Com_rollback_to_savepoint'")) {
      return row.next() && row.getLong(2) > 0;
    }
  }

  @Override
  boolean hidesFailuresInBatch() {
    return true;
  }

  @Override
  boolean commitsImplicitly(String firstWord, String secondWord) {
    return IMPLICIT_COMMIT_KEYWORDS.contains(firstWord)
        || (DDL_KEYWORDS.contains(firstWord) && !secondWord.equals("temporary"));
  }

  @Override
  public boolean isConflict(SQLException failure) {
    return super.isConflict(failure) || CONFLICT_CODES.contains(failure.getErrorCode());
  }

  @Override
  public boolean isSerializationFailure(SQLException failure) {
    return failure.getErrorCode() == RECORD_CHANGED_CODE;
  }

  @Override
  public boolean isDuplicateKey(SQLException failure) {
    return failure.getErrorCode() == DUPLICATE_ENTRY_CODE;
  }

  @Override
  boolean isConnectionBroken(SQLException failure) {
    return BROKEN_CONNECTION_CODES.contains(failure.getErrorCode());
  }

  @Override
  boolean isUnableToWrite(SQLException failure) {
    return isReadOnly(failure) || UNABLE_TO_WRITE_CODES.contains(failure.getErrorCode());
  }

  @Override
  boolean isReadOnly(SQLException failure) {
    return READ_ONLY_CODES.contains(failure.getErrorCode()) || isWriteRefusedByDriver(failure);
  }

  @Override
  String adviceFor(SQLException failure) {
    return failure.getErrorCode() == READ_ONLY_TRANSACTION_CODE || isWriteRefusedByDriver(failure)
        ? ". Unless the server is a replica, turn transaction_read_only (on MariaDB 10"
            + " tx_read_only) off for this account"
        : "";
  }

  /**
   * MySQL's driver does not send a write on a read-only session. Its error has no code, and the
   * state of any illegal argument, so only the text identifies it.
   */
  private static boolean isWriteRefusedByDriver(SQLException failure) {
    return sqlStateOf(failure).equals("S1009")
        && String.valueOf(failure.getMessage()).startsWith("Connection is read-only");
  }

  private static boolean isMariaDb(DatabaseMetaData server) throws SQLException {
    return server.getDatabaseProductVersion().contains("MariaDB");
  }
}
