// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.jdbc.engine.sql.UnsafeDatabaseSetting.Severity;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The SQL dialect of PostgreSQL. */
public final class PostgresqlDialect extends Dialect {
  /**
   * Asks whether this session's transaction holds locks, apart from those of this query. A pool
   * that tests a connection before it hands it out opens a transaction that holds none.
   */
  private static final String SELECT_HOLDS_LOCKS =
      "select exists (select 1 from pg_catalog.pg_locks where pid = pg_backend_pid()"
          + " and locktype <> 'virtualxid'"
          + " and relation is distinct from cast('pg_catalog.pg_locks' as regclass))";

  /**
   * Turns {@code synchronous_commit} on for this transaction if it is off. Stricter settings stay.
   */
  private static final SetupStatement ENABLE_SYNCHRONOUS_COMMIT =
      SetupStatement.select(
          "case when current_setting('synchronous_commit') = 'off'"
              + " then set_config('synchronous_commit', 'on', true) end");

  private static final String SELECT_UNLOGGED_TABLES =
      "select relname from pg_catalog.pg_class where relname like 'bowline%' and relkind = 'r'"
          + " and relpersistence = 'u' and pg_catalog.pg_table_is_visible(oid) order by relname";

  /**
   * The table of scheduled messages, if it is large and has no vacuum settings of its own. It is
   * read from the start of an index, where the entries of deleted rows gather.
   */
  private static final String SELECT_SELDOM_VACUUMED_TABLES =
      "select relname from pg_catalog.pg_class where relname = 'bowline_outbox_scheduled'"
          + " and reltuples >= 100000 and pg_catalog.pg_table_is_visible(oid)"
          + " and concat(reloptions) not like '%autovacuum_vacuum_scale_factor%'";

  private static final String SELECT_SETTINGS =
      "select current_setting('synchronous_commit'), current_setting('server_encoding')";

  private static final SetupStatement FORCE_INDEXES =
      SetupStatement.select(
          "set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),"
              + " set_config('jit', 'off', true)");

  /**
   * The SQL states for a prepared statement that exists already, or does not exist. Both show that
   * the connection has got another session.
   */
  private static final Set<String> POOLER_SWITCHED_SESSION_SQL_STATES = Set.of("42P05", "26000");

  /**
   * The SQL states for a transaction that was idle for too long, and for a server that is shutting
   * down, has crashed or is starting.
   */
  private static final Set<String> BROKEN_CONNECTION_SQL_STATES =
      Set.of("25P03", "57P01", "57P02", "57P03");

  /**
   * The SQL states for a duplicate key in the catalog, a duplicate table or index, and a duplicate
   * type.
   */
  private static final Set<String> ALREADY_EXISTS_SQL_STATES = Set.of("23505", "42P07", "42710");

  /** The start of the transaction identifies it within its session, in any time zone. */
  private static final String SELECT_TRANSACTION_START =
      "select extract(epoch from transaction_timestamp())";

  /** The driver's record of the state that the server sends after each statement. */
  private static final @Nullable Method GET_TRANSACTION_STATE =
      findMethod("org.postgresql.core.BaseConnection", "getTransactionState");

  /**
   * The driver's method to cancel a query. Unlike a statement's {@code cancel}, it does not make
   * the statement wait for its answer.
   */
  private static final @Nullable Method CANCEL_QUERY = findDriverMethod("cancelQuery");

  /** After how many executions the driver prepares a statement on the server. */
  private static final @Nullable Method GET_PREPARE_THRESHOLD =
      findDriverMethod("getPrepareThreshold");

  /** Whether the driver sends savepoints ahead of statements. */
  private static final @Nullable Method GET_AUTOSAVE = findDriverMethod("getAutosave");

  /** The last value of a setting that the server has reported. */
  private static final @Nullable Method GET_PARAMETER_STATUS =
      findDriverMethod("getParameterStatus", String.class);

  /**
   * The setting that serves as a {@link TransactionAliveFlag}. It only applies to transactions that
   * begin later, so a value that ends with the current one has no effect. Servers report it from
   * version 14 on.
   */
  private static final String TRANSACTION_ALIVE_FLAG_SETTING = "default_transaction_read_only";

  /**
   * The setting that confirms the flag by which an inbox recognizes its open transaction. The flag
   * alone is not enough, since a handler could also turn it on by making its session read-only.
   */
  private static final String APPLICATION_NAME_SETTING = "application_name";

  /**
   * The driver's default application name, the only one to which Bowline adds a suffix during an
   * inbox's transaction: logs and audit triggers may rely on a name that a user chose.
   */
  private static final String DEFAULT_APPLICATION_NAME = "PostgreSQL JDBC Driver";

  private static final String APPLICATION_NAME_IN_INBOX_TRANSACTION =
      DEFAULT_APPLICATION_NAME + " (Bowline inbox)";

  /**
   * Raises the flag by which an inbox recognizes its open transaction, and adds a suffix to the
   * default application name. The server compares the name, since the driver may not know it behind
   * PgBouncer.
   */
  private static final SetupStatement RAISE_TRANSACTION_ALIVE_FLAG =
      SetupStatement.select(
          ("set_config('%s', 'on', true),"
                  + " case current_setting('%s') when '%s' then set_config('%s', '%s', true) end")
              .formatted(
                  TRANSACTION_ALIVE_FLAG_SETTING,
                  APPLICATION_NAME_SETTING,
                  DEFAULT_APPLICATION_NAME,
                  APPLICATION_NAME_SETTING,
                  APPLICATION_NAME_IN_INBOX_TRANSACTION));

  /** How often the creation of an index asks for the lock of its table, about every 2 s. */
  private static final int MAX_TABLE_LOCK_ATTEMPTS = 30;

  private static final String LOCK_NOT_AVAILABLE_SQL_STATE = "55P03";
  static final String DEADLOCK_SQL_STATE = "40P01";
  private static final String TRANSACTION_ABORTED_SQL_STATE = "25P02";
  private static final String READ_ONLY_TRANSACTION_SQL_STATE = "25006";
  private static final String IO_ERROR_SQL_STATE = "58030";

  /** The class of insufficient resources: disk full, out of memory, too many connections. */
  private static final String INSUFFICIENT_RESOURCES_STATE_PREFIX = "53";

  /** A method of the driver's public interface. */
  private static @Nullable Method findDriverMethod(String method, Class<?>... parameters) {
    return findMethod("org.postgresql.PGConnection", method, parameters);
  }

  private static @Nullable Method findMethod(String type, String method, Class<?>... parameters) {
    try {
      return Class.forName(type).getMethod(method, parameters);
    } catch (ReflectiveOperationException otherDriver) {
      return null;
    }
  }

  @Override
  String name() {
    return "postgresql";
  }

  @Override
  Set<String> productNames() {
    return Set.of("postgresql");
  }

  /**
   * Compares the first column of an index so that the planner keeps to that index. The planner
   * drops columns from the order that equal a constant. If only the primary key remains and most
   * rows seem to match, it scans the table by that key, even for a lane that is empty.
   */
  @Override
  public String leadingIndexColumnEqualsSql(String value) {
    return "= any (array[" + value + "])";
  }

  /**
   * Creates a table or index while other sessions may do the same. {@code if not exists} does not
   * see what another session is still creating. The statement then fails once that session has
   * committed, so a second run finds the table or index. A missing index waits only briefly for the
   * lock of its table, and lets the writers pass between its attempts.
   */
  @Override
  public void createIfMissing(Statement statement, String sql) throws SQLException {
    boolean taken = false;
    for (int attempt = 1; ; attempt++) {
      try {
        statement.execute(sql);
        return;
      } catch (SQLException failure) {
        if (ALREADY_EXISTS_SQL_STATES.contains(sqlStateOf(failure)) && !taken) {
          taken = true;
        } else if (!LOCK_NOT_AVAILABLE_SQL_STATE.equals(sqlStateOf(failure))) {
          throw failure;
        } else if (attempt < MAX_TABLE_LOCK_ATTEMPTS) {
          statement.execute("select pg_sleep(1)");
        } else {
          throw new SQLException(
              "open transactions kept a table locked through "
                  + MAX_TABLE_LOCK_ATTEMPTS
                  + " attempts to create its missing index. Repeat it when they have ended: "
                  + failure.getMessage(),
              failure.getSQLState(),
              failure);
        }
      }
    }
  }

  @Override
  public String tableIsReadableQuery() {
    return "select has_table_privilege(to_regclass(?), 'select')";
  }

  @Override
  public String tableBytesQuery() {
    return "select pg_total_relation_size(to_regclass(?))";
  }

  /**
   * Returns the query for whether an index exists and is valid. A concurrent build that failed
   * leaves an invalid index.
   */
  @Override
  String usableIndexQuery() {
    return "select count(*) from pg_catalog.pg_index where indrelid = to_regclass(?)"
        + " and indexrelid = to_regclass(?) and indisvalid";
  }

  @Override
  List<UnsafeDatabaseSetting> findUnsafeSettings(Connection connection) throws SQLException {
    Transaction session = new Transaction(connection, this);
    List<UnsafeDatabaseSetting> found = new ArrayList<>(findUnsafeServerSettings(session));
    if (!canReadCatalog(session)) {
      String text =
          "this account may not read pg_class, so it is unknown whether a table is unlogged, which"
              + " a crash would empty. Run: grant select on pg_catalog.pg_class to the account";
      found.add(new UnsafeDatabaseSetting(text, Severity.LIMIT, table -> true));
      return found;
    }
    for (String table : session.queryList(SELECT_UNLOGGED_TABLES, row -> row.getString(1))) {
      String text =
          "table %1$s is unlogged, so a crash or failover empties it. Run: alter table %1$s set"
              + " logged";
      found.add(UnsafeDatabaseSetting.ofUnsafeTable(table, text.formatted(table)));
    }
    for (String table : session.queryList(SELECT_SELDOM_VACUUMED_TABLES, row -> row.getString(1))) {
      String text =
          "table %1$s is large, so it is vacuumed seldom, and each poll reads past its deleted"
              + " rows. Run: alter table %1$s set (autovacuum_vacuum_scale_factor = 0,"
              + " autovacuum_vacuum_threshold = 5000, vacuum_index_cleanup = on)";
      found.add(new UnsafeDatabaseSetting(text.formatted(table), Severity.WARNING, table::equals));
    }
    return found;
  }

  @Override
  boolean canReadCatalog(Transaction session) throws SQLException {
    return session
        .queryFirst(
            "select has_table_privilege('pg_catalog.pg_class', 'select')", row -> row.getBoolean(1))
        .orElseThrow();
  }

  private static List<UnsafeDatabaseSetting> findUnsafeServerSettings(Transaction session)
      throws SQLException {
    List<UnsafeDatabaseSetting> found = new ArrayList<>();
    List<String> settings =
        session
            .queryFirst(SELECT_SETTINGS, row -> List.of(row.getString(1), row.getString(2)))
            .orElseThrow();
    // All stores but the outbox turn synchronous_commit on themselves.
    if (settings.get(0).equals("off")) {
      String text =
          "synchronous_commit is off, so a crash can undo a transaction whose message the outbox"
              + " has sent. Turn it on for the transactions that append";
      found.add(new UnsafeDatabaseSetting(text, Severity.RISK, "bowline_outbox"::equals));
    }
    // SQL_ASCII stores the driver's bytes as they are.
    if (settings.get(1).equals("SQL_ASCII")) {
      String text =
          "server_encoding is SQL_ASCII, whose columns count bytes. An id or key outside ASCII must"
              + " have at most 255 of them in UTF-8, or its message cannot be recorded";
      found.add(new UnsafeDatabaseSetting(text, Severity.LIMIT, table -> true));
    } else if (!settings.get(1).equals("UTF8")) {
      String text =
          "server_encoding is %s, so a message whose id or key does not fit that encoding cannot be"
              + " recorded, and waits. Use a database with UTF8";
      found.add(
          new UnsafeDatabaseSetting(text.formatted(settings.get(1)), Severity.RISK, table -> true));
    }
    return found;
  }

  /** A replica shares every id with its primary, so only the time of its start differs. */
  @Override
  Optional<String> serverNameSql() {
    return Optional.of("cast(extract(epoch from pg_postmaster_start_time()) as text)");
  }

  @Override
  public String nowMillisSql() {
    return toMillisSql("clock_timestamp()");
  }

  /**
   * The timestamp names no precision: the default is the right one, and Druid's SQL firewall cannot
   * parse a precision.
   */
  @Override
  public String nowTimestampSql() {
    return "current_timestamp";
  }

  @Override
  public String toTimestampSql(String millisExpression) {
    return "to_timestamp(" + millisExpression + " / 1000.0)";
  }

  /**
   * Locks the row against other purges by an advisory lock, since a row lock needs the right to
   * update, which an inbox lacks.
   */
  @Override
  boolean tryLockRow(Transaction transaction, String table, List<String> columns, List<Object> key)
      throws SQLException {
    Stream<Object> texts =
        key.stream()
            .map(part -> part instanceof byte[] hash ? HexFormat.of().formatHex(hash) : part);
    long lock = ByteBuffer.wrap(RowKey.of(table, texts.toList())).getLong();
    return transaction
        .queryFirst("select pg_try_advisory_xact_lock(?)", row -> row.getBoolean(1), lock)
        .orElse(false);
  }

  @Override
  public String lockingSessionIdExpression(String table) {
    return "(select min(pid) from pg_catalog.pg_locks where granted and transactionid = %s.xmax)"
        .formatted(table);
  }

  @Override
  public String upsertSql(String table, List<String> keyColumns, List<String> valueColumns) {
    return "insert into %s (%s) values (%s) on conflict (%s) do update set %s"
        .formatted(
            table,
            joinColumnNames(keyColumns, valueColumns),
            upsertValueList(keyColumns, valueColumns),
            String.join(", ", keyColumns),
            assignmentList(valueColumns, "excluded.%s"));
  }

  @Override
  public String incrementKeyCountersSql(int rowCount) {
    String values =
        String.join(
            ", ", Collections.nCopies(rowCount, "(?, ?, ?, ?, ?, " + nowTimestampSql() + ")"));
    return upsertKeyCountersSql("values " + values);
  }

  /**
   * As {@link #incrementKeyCountersSql} for one row, but only if a condition holds, whose
   * parameters come last. It can stand in a {@code with} clause, and returns its counter there.
   */
  public String incrementCounterIfSql(String condition) {
    return upsertKeyCountersSql(
            "select ?, ?, ?, ?, ?, " + nowTimestampSql() + " where " + condition)
        + RETURNING_COUNTERS;
  }

  private static String upsertKeyCountersSql(String rowSourceSql) {
    return "insert into bowline_key_sequence as t (sequence_key, source, topic, key_name,"
        + " last_number, drawn_at) "
        + rowSourceSql
        + " on conflict (sequence_key) do update set last_number = t.last_number"
        + " + excluded.last_number, drawn_at = excluded.drawn_at";
  }

  @Override
  public String returningCountersClause(Transaction transaction) {
    return RETURNING_COUNTERS;
  }

  @Override
  public boolean supportsArrays() {
    return true;
  }

  /** A duplicate is skipped without an error, since an error would abort the transaction. */
  @Override
  public String ignoringDuplicates(String insert) {
    return insert + " on conflict do nothing";
  }

  /** Passes the rows as arrays, so that the server plans one statement for batches of all sizes. */
  @Override
  public Optional<Set<String>> insertAbsentAndReturnKeys(
      Transaction transaction, InboxInsertBatch insert) throws SQLException {
    String sql =
        "insert"
            + InboxInsertBatch.INTO_CLAUSE
            + "select decode(k, 'hex'), ?, t, ?, i, "
            + nowMillisSql()
            + " from unnest(?, ?, ?) as r (k, t, i) on conflict do nothing returning"
            + " encode(message_key, 'hex')";
    List<String> inserted =
        transaction.queryList(
            sql,
            row -> row.getString(1),
            insert.groupKey(),
            insert.group(),
            transaction.toTextArray(insert.rows(), row -> InboxInsertBatch.toHex(row.key())),
            transaction.toTextArray(insert.rows(), InboxInsertBatch.Row::topic),
            transaction.toTextArray(insert.rows(), InboxInsertBatch.Row::messageId));
    return Optional.of(Set.copyOf(inserted));
  }

  @Override
  Optional<StatementTimeoutProxy.CancelRequest> statementCanceller(
      Connection connection, Statement statement) {
    Method cancel = CANCEL_QUERY;
    return cancel == null
        ? Optional.empty()
        : unwrapDriverConnection(connection, cancel).map(driver -> () -> cancel.invoke(driver));
  }

  /** The driver's own connection, unless a wrapper hides it. */
  private static Optional<Object> unwrapDriverConnection(
      Connection connection, Method methodToCall) {
    try {
      return Optional.of(
          GuardedConnection.withoutGuard(connection).unwrap(methodToCall.getDeclaringClass()));
    } catch (SQLException | RuntimeException hidden) {
      return Optional.empty();
    }
  }

  /** The driver knows without asking the server whether a transaction is open. */
  @Override
  public boolean mayHaveOpenTransaction(Connection connection) throws SQLException {
    try {
      connection.setReadOnly(connection.isReadOnly());
      return false;
    } catch (SQLException open) {
      if (!TRANSACTION_OPEN_SQL_STATE.equals(open.getSQLState())) {
        throw open;
      }
      return true;
    }
  }

  @Override
  boolean isInTransaction(Connection connection) throws SQLException {
    if (!mayHaveOpenTransaction(connection)) {
      return false;
    }
    if (holdsLocksOrIsAborted(connection)) {
      return true;
    }
    // The pool has opened the transaction, and a rollback would undo the pool's schema or
    // initial statement.
    connection.commit();
    return false;
  }

  private boolean holdsLocksOrIsAborted(Connection connection) throws SQLException {
    try {
      return queryBoolean(connection, SELECT_HOLDS_LOCKS);
    } catch (SQLException failure) {
      if (TRANSACTION_ABORTED_SQL_STATE.equals(failure.getSQLState())) {
        return true; // an earlier statement of the transaction has failed
      }
      throw failure;
    }
  }

  @Override
  Optional<SetupStatement> durableCommitStatement() {
    return Optional.of(ENABLE_SYNCHRONOUS_COMMIT);
  }

  /**
   * Also ends a wait for a lock a second after the client has given up, unless the user has set a
   * limit. The server does not notice a closed connection while it waits, so each attempt would
   * leave a session behind until the lock is free.
   */
  @Override
  Optional<SetupStatement> handlerSettingsStatement(Duration networkTimeout) {
    long millis = Math.min(Integer.MAX_VALUE, networkTimeout.plusSeconds(1).toMillis());
    return ENABLE_SYNCHRONOUS_COMMIT.mergedWith(
        SetupStatement.select(
            "case when current_setting('lock_timeout') = '0' then set_config('lock_timeout', '"
                + millis
                + "', true) end"));
  }

  @Override
  TransactionSettings beginReadCommitted(
      Connection connection, int defaultIsolation, TransactionTimeouts limits) throws SQLException {
    Duration idle = limits.idleTimeout();
    if (defaultIsolation != Connection.TRANSACTION_READ_COMMITTED) {
      // With some settings the driver sends a savepoint or a query ahead of combined statements,
      // and after those the level can be confirmed, but not changed.
      execute(connection, SET_READ_COMMITTED);
      return setIdleTimeout(connection, idle);
    }
    return TransactionSettings.ofOwnTransaction(
        SetupStatement.command(SET_READ_COMMITTED), idleTimeoutSetting(idle));
  }

  @Override
  TransactionSettings setIdleTimeout(Connection connection, Duration idleTimeout) {
    return TransactionSettings.transactionScoped(idleTimeoutSetting(idleTimeout));
  }

  private static SetupStatement idleTimeoutSetting(Duration timeout) {
    long millis = timeout.toMillis();
    return new SetupStatement(
        "set local idle_in_transaction_session_timeout = " + millis,
        List.of("set_config('idle_in_transaction_session_timeout', '" + millis + "', true)"));
  }

  /**
   * The isolation level can be sent with a query unless the driver may send a savepoint or a query
   * ahead; see {@link #beginReadCommitted}.
   */
  @Override
  public boolean canSendIsolationLevelWithQuery(Connection connection) {
    return readDriverProperty(connection, GET_AUTOSAVE).equals(Optional.of("NEVER"))
        && canSendQueriesInOneRoundTrip(connection);
  }

  @Override
  Optional<TransactionAliveFlag> availableTransactionAliveFlag(Connection connection) {
    return hasReportedValue(connection, TRANSACTION_ALIVE_FLAG_SETTING, "off")
            && !hasInboxApplicationName(connection)
        ? Optional.of(
            new TransactionAliveFlag(
                RAISE_TRANSACTION_ALIVE_FLAG,
                () ->
                    isTransactionAliveFlagRaised(connection)
                        && hasInboxApplicationName(connection)))
        : Optional.empty();
  }

  @Override
  public boolean isTransactionAliveFlagRaised(Connection connection) {
    return hasReportedValue(connection, TRANSACTION_ALIVE_FLAG_SETTING, "on");
  }

  private static boolean hasInboxApplicationName(Connection connection) {
    return hasReportedValue(
        connection, APPLICATION_NAME_SETTING, APPLICATION_NAME_IN_INBOX_TRANSACTION);
  }

  private static boolean hasReportedValue(Connection connection, String setting, String value) {
    return readDriverProperty(connection, GET_PARAMETER_STATUS, setting).equals(Optional.of(value));
  }

  /**
   * Returns the settings that make a transaction use indexes, and not compile its queries. A
   * session keeps the plan that it made for a small table until the table is analyzed again. For a
   * large table the planner overestimates a limited query, and would compile the query each time.
   */
  @Override
  Optional<SetupStatement> forceIndexesStatement() {
    return Optional.of(FORCE_INDEXES);
  }

  /**
   * Returns the query for the ids of the oldest open transaction and of the next one. Unlike {@code
   * txid_current}, {@code age} finds the next id without using it up.
   */
  @Override
  public Optional<String> oldestOpenTransactionQuery() {
    return Optional.of(
        "select "
            + nowMillisSql()
            + ", x, x + age(cast(cast(x % 4294967296 as text) as xid))"
            + " from txid_snapshot_xmin(txid_current_snapshot()) x, pg_catalog.pg_class"
            + " where oid = to_regclass(?) and reltuples >= ?");
  }

  /**
   * Queries cannot be combined with {@code prepareThreshold=-1}: the driver then takes the columns
   * of the last query for those of the first.
   */
  @Override
  boolean canSendQueriesInOneRoundTrip(Connection connection) {
    return !readDriverProperty(connection, GET_PREPARE_THRESHOLD).equals(Optional.of("-1"));
  }

  /**
   * Only PostgreSQL's own driver is known to notice a commit that is sent together with a query.
   */
  @Override
  boolean canSendCommitWithQuery(Connection connection) {
    return readDriverProperty(connection, GET_TRANSACTION_STATE).isPresent()
        && canSendQueriesInOneRoundTrip(connection);
  }

  @Override
  public boolean failureEndsTransaction() {
    return true;
  }

  /**
   * Whether a failed statement has aborted the transaction. Asks the driver, and the server only if
   * the driver cannot be reached.
   */
  @Override
  boolean isAborted(Connection connection) throws SQLException {
    Optional<String> state = readDriverProperty(connection, GET_TRANSACTION_STATE);
    if (state.isPresent()) {
      return state.get().equals("FAILED");
    }
    try {
      execute(connection, "select 1");
      return false;
    } catch (SQLException failure) {
      if (TRANSACTION_ABORTED_SQL_STATE.equals(failure.getSQLState())) {
        return true;
      }
      throw failure;
    }
  }

  private static Optional<String> readDriverProperty(
      Connection connection, @Nullable Method getter, Object... arguments) {
    Object driver = getter == null ? null : unwrapDriverConnection(connection, getter).orElse(null);
    try {
      return getter == null || driver == null
          ? Optional.empty()
          : Optional.ofNullable(getter.invoke(driver, arguments)).map(Object::toString);
    } catch (ReflectiveOperationException changed) {
      return Optional.empty();
    }
  }

  /**
   * Identifies the transaction by its start time, since each savepoint would use up a transaction
   * id.
   */
  @Override
  TransactionIntegrityCheck.NoRollbackEvidence markTransactionToDetectEnd(
      Connection connection, String name) throws SQLException {
    Optional<String> begun = queryText(connection, SELECT_TRANSACTION_START);
    return () -> begun.equals(queryText(connection, SELECT_TRANSACTION_START));
  }

  @Override
  boolean commitsImplicitly(String firstWord, String secondWord) {
    return false;
  }

  @Override
  public boolean isConflict(SQLException failure) {
    return super.isConflict(failure)
        || Set.of(DEADLOCK_SQL_STATE, LOCK_NOT_AVAILABLE_SQL_STATE).contains(sqlStateOf(failure));
  }

  /** The drivers of other databases give a deadlock this state too, but with an error code. */
  @Override
  public boolean isSerializationFailure(SQLException failure) {
    return sqlStateOf(failure).equals("40001") && failure.getErrorCode() == 0;
  }

  @Override
  boolean isConnectionBroken(SQLException failure) {
    return BROKEN_CONNECTION_SQL_STATES.contains(sqlStateOf(failure));
  }

  @Override
  boolean isUnableToWrite(SQLException failure) {
    return isReadOnly(failure)
        || POOLER_SWITCHED_SESSION_SQL_STATES.contains(sqlStateOf(failure))
        || sqlStateOf(failure).equals(IO_ERROR_SQL_STATE)
        || sqlStateOf(failure).startsWith(INSUFFICIENT_RESOURCES_STATE_PREFIX);
  }

  @Override
  boolean isReadOnly(SQLException failure) {
    return sqlStateOf(failure).equals(READ_ONLY_TRANSACTION_SQL_STATE);
  }

  @Override
  String adviceFor(SQLException failure) {
    if (isReadOnly(failure) && failure.getErrorCode() == 0) { // other drivers add a code
      return ". Unless the server is a replica, turn default_transaction_read_only off for this"
          + " account";
    }
    return POOLER_SWITCHED_SESSION_SQL_STATES.contains(sqlStateOf(failure))
        ? ". A pooler such as PgBouncer seems to share sessions without tracking their prepared"
            + " statements: add prepareThreshold=0 to the JDBC address, or set"
            + " max_prepared_statements in PgBouncer 1.21 or later"
        : "";
  }
}
