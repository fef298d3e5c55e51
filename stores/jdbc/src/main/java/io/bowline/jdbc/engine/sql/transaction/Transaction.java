// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.dialect.TransactionAlreadyOpen;
import io.bowline.jdbc.engine.sql.dialect.TransactionControl;
import io.bowline.jdbc.engine.sql.dialect.TransactionSettings;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.driver.JdbcMiddlewareDetector;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import io.bowline.jdbc.engine.sql.statement.RowReader;
import io.bowline.jdbc.engine.sql.statement.SetupStatement;
import io.bowline.jdbc.engine.sql.statement.StatementRunner;
import io.bowline.jdbc.engine.sql.statement.StatementTimeoutProxy;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Array;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An open transaction whose statements have a time limit. */
public final class Transaction implements StatementRunner, SingleRowStatements {
  private static final Logger log = LoggerFactory.getLogger(Transaction.class);

  private final long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
  private final Connection connection;
  private final Dialect dialect;
  private final int statementTimeoutSeconds;
  private final TransactionControl.SettingRestorer sessionSettingsRestorer;
  private boolean canCommitEarlyAndRestart;
  private List<SetupStatement> statementsToSendWithNext;

  /**
   * The query that waits to be sent together with the next statement, and whose rows must be read;
   * null if there is none.
   */
  private @Nullable DeferredQuery queryToSendWithNext;

  /** The isolation level; null while it is unknown. */
  private @Nullable Integer isolationLevel;

  private @Nullable ScriptedSession scriptedSession;
  private @Nullable String serverName;
  private boolean awaitsServerNameFromInsert;

  private @Nullable FollowedInsert followedInsert;

  private record DeferredQuery(SetupStatement statement, RowConsumer consumer) {}

  /**
   * A transaction whose statements may take {@link TransactionTimeouts#STATEMENT_TIMEOUT_SECONDS}.
   */
  public Transaction(Connection connection, Dialect dialect) {
    this(connection, dialect, TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS);
  }

  /** A transaction whose statements may take this many seconds. */
  public Transaction(Connection connection, Dialect dialect, int statementTimeoutSeconds) {
    this(connection, dialect, statementTimeoutSeconds, TransactionSettings.NONE);
  }

  /** A transaction that has just been given these settings. */
  public Transaction(
      Connection connection,
      Dialect dialect,
      int statementTimeoutSeconds,
      TransactionSettings settings) {
    this.sessionSettingsRestorer = settings.sessionSettingsRestorer();
    this.statementsToSendWithNext = settings.deferredStatements();
    this.canCommitEarlyAndRestart = settings.canCommitEarlyAndRestart();
    this.connection = connection;
    this.dialect = dialect;
    this.statementTimeoutSeconds = statementTimeoutSeconds;
  }

  /**
   * Limits how long a transaction that a manager has begun may be idle. The caller must {@link
   * #restoreSessionSettingsOrAbort}.
   *
   * @param setupStatements settings that are sent with the first statement, ahead of all others
   */
  public static Transaction joinManaged(
      Connection connection,
      Dialect dialect,
      List<String> setupStatements,
      TransactionTimeouts limits)
      throws SQLException {
    Transaction transaction =
        new Transaction(
            connection,
            dialect,
            TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS,
            dialect.transactionControl().setTimeouts(connection, limits));
    List<SetupStatement> all = new ArrayList<>();
    setupStatements.forEach(sql -> all.add(SetupStatement.command(sql)));
    all.addAll(transaction.statementsToSendWithNext);
    transaction.statementsToSendWithNext = all;
    return transaction;
  }

  /** A transaction whose first statement takes the settings of its session along. */
  public static Transaction withScriptedSession(
      ScriptedSession session, Dialect dialect, int statementTimeoutSeconds) {
    Transaction transaction =
        new Transaction(
            session.watch().connection(),
            dialect,
            statementTimeoutSeconds,
            TransactionSettings.sessionScoped(session));
    transaction.scriptedSession = session;
    return transaction;
  }

  public Optional<ScriptedSession> findScriptedSession() {
    return Optional.ofNullable(scriptedSession);
  }

  /** As {@link #joinManaged}, with {@link TransactionControl#joinAtReadCommitted}. */
  public static Transaction joinManagedAtReadCommitted(
      Connection connection, Dialect dialect, TransactionTimeouts limits) throws SQLException {
    try {
      return new Transaction(
          connection,
          dialect,
          TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS,
          dialect.transactionControl().joinAtReadCommitted(connection, limits));
    } catch (TransactionAlreadyOpen unchanged) {
      throw unchanged;
    } catch (SQLException | RuntimeException failure) {
      JdbcCalls.abort(connection); // some of the settings may be in force
      throw failure;
    }
  }

  private static List<SetupStatement> withLast(List<SetupStatement> first, SetupStatement last) {
    List<SetupStatement> all = new ArrayList<>(first.size() + 1);
    all.addAll(first);
    all.add(last);
    return all;
  }

  @Override
  public Dialect dialect() {
    return dialect;
  }

  public int statementTimeoutSeconds() {
    return statementTimeoutSeconds;
  }

  @Override
  public DatabaseMetaData metaData() throws SQLException {
    return connection.getMetaData();
  }

  @Override
  public boolean hasSqlFirewall() throws SQLException {
    return JdbcMiddlewareDetector.hasDruidSqlFirewall(connection);
  }

  /** The address of the database, without secrets. */
  public String redactedAddress() {
    return JdbcUrlRedactor.of(connection);
  }

  public DatabaseAddress databaseAddress() throws SQLException {
    return DatabaseAddress.of(connection);
  }

  public boolean isSerializable() throws SQLException {
    return connection.getTransactionIsolation() == Connection.TRANSACTION_SERIALIZABLE;
  }

  /** Records the level at which this transaction runs, which the connection may not know. */
  public void recordIsolationLevel(int level) {
    isolationLevel = level;
  }

  /**
   * Whether this transaction runs on MariaDB or MySQL above READ COMMITTED. Its first plain read
   * then starts the snapshot of all later ones, so that a handler would not see what was committed
   * while it waited for a lock. And a locking statement that finds no row locks the gap, which
   * holds up the inserts of other keys.
   */
  public boolean isInnodbAboveReadCommitted() throws SQLException {
    if (!dialect.transactionControl().startsSnapshotAtFirstRead()) {
      return false;
    }
    if (isolationLevel == null) {
      isolationLevel = connection.getTransactionIsolation();
    }
    return isolationLevel > Connection.TRANSACTION_READ_COMMITTED;
  }

  @Override
  public String selectWithoutSnapshotSql(String columns, String table, String condition)
      throws SQLException {
    return isInnodbAboveReadCommitted()
        ? "select %s from %s where %s lock in share mode"
            .formatted(columns, dialect.withPrimaryKeyHint(table), condition)
        : "select %s from %s where %s".formatted(columns, table, condition);
  }

  /**
   * Fails as a conflict if the plain reads so far have started a snapshot that a handler would
   * inherit. The caller must repeat the transaction without them.
   */
  public void abortIfReadsStartedSnapshot() throws SQLException {
    if (isInnodbAboveReadCommitted()) {
      throw new SQLTransactionRollbackException(
          "The transaction is repeated, since it has read before its handler", "40001");
    }
  }

  /** Prepares a statement with the time limit and these first parameters. The caller closes it. */
  public PreparedStatement prepare(String sql, Object... values) throws SQLException {
    flushDeferredStatements();
    return bindAndSetTimeout(connection.prepareStatement(sql), values);
  }

  /**
   * Sends the statements, such as transaction settings, that still wait to share the round trip of
   * the next statement.
   */
  public void flushDeferredStatements() throws SQLException {
    if (scriptedSession != null && !scriptedSession.isSent()) {
      try {
        JdbcCalls.execute(connection, scriptedSession.takeSetupWith());
      } catch (SQLException failure) {
        throw scriptedSession.onSetupFailed(failure);
      }
    }
    if (queryToSendWithNext != null && !statementsToSendWithNext.isEmpty()) {
      execute("select 1"); // takes the deferred statements along, and reads their results
    } else if (!statementsToSendWithNext.isEmpty()) {
      JdbcCalls.execute(connection, SetupStatement.join(statementsToSendWithNext));
      statementsToSendWithNext = List.of();
    }
  }

  interface ResultReader<T> {
    T readFrom(Statement executed) throws SQLException;
  }

  /** Runs a statement, in one round trip with the settings that are not sent yet. */
  private <T> T runStatement(String sql, Object[] values, ResultReader<T> resultReader)
      throws SQLException {
    return runStatement(sql, values, false, resultReader);
  }

  private <T> T runStatement(
      String sql, Object[] values, boolean alsoCommits, ResultReader<T> resultReader)
      throws SQLException {
    List<SetupStatement> settings = statementsToSendWithNext;
    String all = settings.isEmpty() ? sql : SetupStatement.join(settings, sql);
    statementsToSendWithNext = List.of();
    try (PreparedStatement statement = prepare(alsoCommits ? all + "; commit" : all, values)) {
      if (alsoCommits) {
        statement.setFetchSize(0); // the commit would close a cursor
        statementsToSendWithNext = settings;
      }
      statement.execute();
      readResultsOf(settings, statement);
      return resultReader.readFrom(statement);
    } catch (SQLException failure) {
      throw QuotedValues.removeFrom(failure);
    }
  }

  private void readResultsOf(List<SetupStatement> settings, Statement executed)
      throws SQLException {
    for (SetupStatement setting : settings) {
      if (queryToSendWithNext != null && queryToSendWithNext.statement.equals(setting)) {
        consumeRows(executed.getResultSet(), queryToSendWithNext.consumer);
        queryToSendWithNext = null;
      }
      executed.getMoreResults();
    }
  }

  /**
   * Runs a script that commits. It has no time limit of the client, which would cover the commit.
   *
   * @param onCommitted runs as soon as the database has confirmed the script
   */
  public void runScript(String script, List<Object> values, Runnable onCommitted)
      throws SQLException {
    List<SetupStatement> settings = statementsToSendWithNext;
    statementsToSendWithNext = List.of();
    try (PreparedStatement statement =
        connection.prepareStatement(SetupStatement.join(settings, script))) {
      bindParameters(statement, values.toArray());
      statement.setFetchSize(0); // the commit would close a cursor
      statement.execute();
      onCommitted.run();
      readResultsOf(settings, statement);
    } catch (SQLException failure) {
      throw QuotedValues.removeFrom(failure);
    }
  }

  @Override
  public int update(String sql, Object... values) throws SQLException {
    if (!statementsToSendWithNext.isEmpty()) {
      return runStatement(sql, values, Statement::getUpdateCount);
    }
    try (PreparedStatement statement = prepare(sql, values)) {
      // Before execute() and executeBatch(), MySQL's driver asks whether the session is read-only.
      return statement.executeUpdate();
    } catch (SQLException failure) {
      throw QuotedValues.removeFrom(failure);
    }
  }

  @Override
  public boolean insertIfAbsent(String insert, Object... values) throws SQLException {
    if (followedInsert != null) {
      return runFollowed(followedInsert, insert, values);
    }
    if (scriptedSession != null && !scriptedSession.isSent()) {
      return insertIfAbsentWithSettings(scriptedSession, insert, values);
    }
    try {
      return update(dialect.ignoringDuplicates(insert), values) > 0;
    } catch (SQLException failure) {
      if (dialect.errors().isDuplicateKey(failure)) {
        return false;
      }
      throw failure;
    }
  }

  /**
   * Runs a statement in one batch, once with the parameters of each item, and returns the update
   * counts.
   */
  public <T> int[] executeBatch(String sql, List<T> items, Function<T, List<?>> values)
      throws SQLException {
    if (items.isEmpty()) {
      return new int[0];
    }
    try (PreparedStatement statement = prepare(sql)) {
      return runBatch(statement, items, values);
    } catch (SQLException failure) {
      throw QuotedValues.removeFrom(failure);
    }
  }

  /** Runs an insert as {@link #executeBatch} does, and passes on the generated keys of each row. */
  public <T> void insertBatch(
      String sql, List<T> items, Function<T, List<?>> values, RowConsumer keys)
      throws SQLException {
    try (PreparedStatement statement = prepareReturningGeneratedKeys(sql)) {
      runBatch(statement, items, values);
      consumeRows(statement.getGeneratedKeys(), keys);
    } catch (SQLException failure) {
      throw QuotedValues.removeFrom(failure);
    }
  }

  private <T> int[] runBatch(
      PreparedStatement statement, List<T> items, Function<T, List<?>> values) throws SQLException {
    if (items.size() == 1) { // saves a round trip, as in update()
      bindParameters(statement, values.apply(items.getFirst()).toArray());
      return new int[] {statement.executeUpdate()};
    }
    for (T item : items) {
      bindParameters(statement, values.apply(item).toArray());
      statement.addBatch();
    }
    return statement.executeBatch();
  }

  @Override
  public <T> List<T> queryList(String query, RowReader<T> reader, Object... values)
      throws SQLException {
    List<T> all = new ArrayList<>();
    forEachRow(query, row -> all.add(reader.read(row)), values);
    return all;
  }

  /** Receives the current row of a result. */
  public interface RowConsumer {
    void accept(ResultSet row) throws SQLException;
  }

  /** Passes each row of a query to a consumer. */
  public void forEachRow(String query, RowConsumer consumer, Object... values) throws SQLException {
    runStatement(query, values, executed -> consumeRows(executed.getResultSet(), consumer));
  }

  /**
   * As {@link #forEachRow}, for a query that locks nothing and is mostly the only statement. If it
   * is the first one, it may take the commit along, which saves a round trip. Any later statement
   * then begins a new transaction with the same settings.
   */
  public void forEachRowWithEarlyCommit(String query, RowConsumer consumer, Object... values)
      throws SQLException {
    boolean commit =
        canCommitEarlyAndRestart
            && !statementsToSendWithNext.isEmpty()
            && dialect.transactionControl().canSendCommitWithQuery(connection);
    runStatement(query, values, commit, executed -> consumeRows(executed.getResultSet(), consumer));
  }

  private static boolean consumeRows(ResultSet row, RowConsumer consumer) throws SQLException {
    try (row) {
      while (row.next()) {
        consumer.accept(row);
      }
    }
    return true;
  }

  /** Whether one union of several queries costs less than running them one by one. */
  public boolean prefersUnion() throws SQLException {
    return dialect.prefersUnion(connection);
  }

  /** The first rows of a query, at most as many as the query's last parameter says. */
  public <T> List<T> queryWithLimit(String query, RowReader<T> reader, Object... values)
      throws SQLException {
    return queryList(dialect.withLimit(query), reader, values);
  }

  /** The number of rows of a query, counted up to the limit that is given as its last parameter. */
  public long countWithLimit(String query, Object... values) throws SQLException {
    return queryLong("select count(*) from (" + dialect.withLimit(query) + ") x", values);
  }

  @Override
  public <T> Optional<T> queryFirst(String query, RowReader<T> reader, Object... values)
      throws SQLException {
    return runStatement(
        query,
        values,
        executed -> {
          try (ResultSet row = executed.getResultSet()) {
            return row.next() ? Optional.of(reader.read(row)) : Optional.empty();
          }
        });
  }

  @Override
  public long queryLong(String query, Object... values) throws SQLException {
    return queryFirst(query, row -> row.getLong(1), values).orElse(0L);
  }

  /** Runs a statement for its effect, such as a query for the locks that it takes. */
  public void execute(String sql, Object... values) throws SQLException {
    runStatement(sql, values, _ -> true);
  }

  /**
   * Rewrites a locking statement so that it does not fail on a row that is newer than the
   * transaction's snapshot; see {@link Dialect#withoutSnapshotCheck}.
   */
  public String withoutSnapshotCheck(String sql) {
    return dialect.withoutSnapshotCheck(sql, statementTimeoutSeconds);
  }

  @Override
  public String forUpdateSkipLocked(String query) throws SQLException {
    return query
        + (dialect.supportsSkipLocked(metaData()) ? " for update skip locked" : " for update");
  }

  @Override
  public <T> Array toTextArray(List<T> items, Function<T, String> text) throws SQLException {
    return connection.createArrayOf("text", items.stream().map(text).toArray(String[]::new));
  }

  /** Prepares an insert that returns generated keys. The caller closes it. */
  public PreparedStatement prepareReturningGeneratedKeys(String sql) throws SQLException {
    flushDeferredStatements();
    return bindAndSetTimeout(connection.prepareStatement(sql, Statement.RETURN_GENERATED_KEYS));
  }

  /** A random number above 0, by which the rows that this object has written can be recognised. */
  public long id() {
    return id;
  }

  /** The database's time in milliseconds since 1970: not before the transaction began. */
  public long queryNowMillis() throws SQLException {
    return queryFirst("select " + dialect.nowMillisSql(), row -> row.getLong(1))
        .orElseThrow(() -> new IllegalStateException("The database returned no time"));
  }

  /**
   * Has the commit wait for the disk, where the database could be set not to: numbers that ids are
   * generated from must survive a crash.
   */
  @Override
  public void requireDurableCommit() throws SQLException {
    Optional<SetupStatement> set = dialect.transactionControl().durableCommitStatement();
    if (set.isPresent()) {
      applyOrDeferSetting(set.get());
    }
  }

  /**
   * Prepares this transaction for a handler. Its commit waits for the disk, since the message is
   * acknowledged after it, and its session does not outlive a client that has given up.
   */
  public void applyHandlerSettings(TransactionTimeouts timeouts) throws SQLException {
    Optional<SetupStatement> set = dialect.transactionControl().handlerSettingsStatement(timeouts);
    if (set.isPresent()) {
      applyOrDeferSetting(set.get());
    }
  }

  /**
   * Sets a flag that shows later that this transaction is still open. The flag is set with the next
   * statement, if the database has one that ends with the transaction and that the driver knows
   * without asking. The result is {@link TransactionControl.TransactionAliveFlag#evidence}.
   */
  public NoRollbackEvidence raiseTransactionAliveFlag() throws SQLException {
    Optional<TransactionControl.TransactionAliveFlag> flag =
        dialect.transactionControl().availableTransactionAliveFlag(connection);
    if (flag.isEmpty()) {
      return NoRollbackEvidence.NONE;
    }
    applyOrDeferSetting(flag.get().raiseFlagStatement());
    return flag.get().evidence();
  }

  /**
   * Makes this transaction use indexes whatever the statistics say. That is for tables that are
   * almost empty for long, and then fill within moments.
   */
  public void forceIndexes() throws SQLException {
    Optional<SetupStatement> set = dialect.transactionControl().forceIndexesStatement();
    if (set.isPresent()) {
      sendSettingWithNextStatement(set.get());
    }
  }

  /**
   * Applies a setting. If other settings wait for the first statement, it is sent with them, which
   * saves a round trip.
   */
  private void applyOrDeferSetting(SetupStatement setting) throws SQLException {
    if (statementsToSendWithNext.isEmpty()) {
      execute(setting.sql());
    } else {
      sendSettingWithNextStatement(setting);
    }
  }

  /**
   * Applies a setting ahead of the next statement, in the same round trip if the driver can do
   * that. It becomes part of the last statement that waits, if the two can be merged.
   */
  private void sendSettingWithNextStatement(SetupStatement setting) throws SQLException {
    if (!dialect.transactionControl().canSendQueriesInOneRoundTrip(connection)) {
      execute(setting.sql());
    } else if (statementsToSendWithNext.isEmpty() || !tryMergeWithLastDeferred(setting)) {
      deferStatement(setting);
    }
  }

  private boolean tryMergeWithLastDeferred(SetupStatement setting) {
    int lastIndex = statementsToSendWithNext.size() - 1;
    SetupStatement last = statementsToSendWithNext.get(lastIndex);
    SetupStatement merged = last.mergedWith(setting).orElse(null);
    if (merged == null) {
      return false;
    }
    statementsToSendWithNext = withLast(statementsToSendWithNext.subList(0, lastIndex), merged);
    if (queryToSendWithNext != null && queryToSendWithNext.statement.equals(last)) {
      queryToSendWithNext = new DeferredQuery(merged, queryToSendWithNext.consumer);
    }
    return true;
  }

  /**
   * Selects columns that need no table ahead of the next statement, in the same round trip if the
   * driver can do that. Settings may add further columns to the row.
   */
  public void selectWithNextStatement(String columns, RowConsumer consumer) throws SQLException {
    SetupStatement query = SetupStatement.select(columns);
    if (dialect.transactionControl().canSendQueriesInOneRoundTrip(connection)) {
      deferStatement(query);
      queryToSendWithNext = new DeferredQuery(query, consumer);
    } else {
      forEachRow(query.sql(), consumer);
    }
  }

  /**
   * Asks which server runs this transaction, in the round trip of the next statement or insert. The
   * dialect must have a {@link Dialect#serverNameSql}.
   */
  public void requestServerName() throws SQLException {
    if (dialect.serverAsGeneratedKeySql().isPresent()) {
      awaitsServerNameFromInsert = true;
    } else if (queryToSendWithNext == null
        && dialect.transactionControl().canSendQueriesInOneRoundTrip(connection)) {
      sendSettingWithNextStatement(
          SetupStatement.select(dialect.serverNameSql().orElseThrow() + " as bowline_server"));
      queryToSendWithNext =
          new DeferredQuery(
              statementsToSendWithNext.getLast(),
              row -> recordServerName(row.getString("bowline_server")));
    }
  }

  @Override
  public boolean awaitsServerNameFromInsert() {
    return awaitsServerNameFromInsert;
  }

  @Override
  public void recordServerName(String name) {
    serverName = name;
    awaitsServerNameFromInsert = false;
  }

  /** As {@link #insertIfAbsent}, for an insert with {@link Dialect#serverAsGeneratedKeySql}. */
  public boolean insertIfAbsentAndLearnServer(String insert, Object... values) throws SQLException {
    if (scriptedSession != null && !scriptedSession.isSent()) {
      return insertIfAbsent(insert, values);
    }
    try {
      insertBatch(
          insert,
          List.of(Arrays.asList(values)),
          row -> row,
          key -> recordServerName(Long.toString(key.getLong(1) - 1)));
      return true;
    } catch (SQLException failure) {
      if (dialect.errors().isDuplicateKey(failure)) {
        return false;
      }
      throw failure;
    }
  }

  /** Has the next {@link #insertIfAbsent}, which must be the first statement, run in this way. */
  public void followNextInsert(FollowedInsert followed) {
    followedInsert = followed;
  }

  private boolean runFollowed(FollowedInsert followed, String insert, Object[] values)
      throws SQLException {
    List<SetupStatement> settings = statementsToSendWithNext;
    statementsToSendWithNext = List.of();
    followedInsert = null;
    PreparedStatement script =
        followed.prepare(this, SetupStatement.join(settings, insert), values.length);
    bindParameters(script, values);
    if (followed.tryExecute(this, script)) {
      readResultsOf(settings, script);
      followed.readResults(this, script);
    }
    return true;
  }

  /** A script reports neither the count of one statement nor its key, so a query follows. */
  private boolean insertIfAbsentWithSettings(
      ScriptedSession session, String insert, Object[] values) throws SQLException {
    boolean learnsServer = awaitsServerNameFromInsert;
    String outcome =
        "select row_count()" + (learnsServer ? ", " + dialect.serverNameSql().orElseThrow() : "");
    RowReader<Boolean> isInserted =
        row -> {
          if (learnsServer) {
            recordServerName(row.getString(2));
          }
          return row.getLong(1) > 0;
        };
    try {
      return queryFirst(session.takeSetupWith(insert, outcome), isInserted, values).orElseThrow();
    } catch (SQLException failure) {
      if (dialect.errors().isDuplicateKey(failure)) {
        return false;
      }
      throw session.onSetupFailed(failure);
    }
  }

  /** The name of the server, if a statement has returned it. */
  public Optional<String> knownServerName() {
    return Optional.ofNullable(serverName);
  }

  /** The name of the server, which takes a query unless it is known. */
  public String findServerName() throws SQLException {
    return serverName != null
        ? serverName
        : queryFirst("select " + dialect.serverNameSql().orElseThrow(), row -> row.getString(1))
            .orElseThrow();
  }

  private void deferStatement(SetupStatement statement) {
    // If no setting waits any more, a statement has run, which an early commit would commit too.
    canCommitEarlyAndRestart &= !statementsToSendWithNext.isEmpty();
    statementsToSendWithNext = withLast(statementsToSendWithNext, statement);
  }

  /** Restores the settings of the session. If that fails, nobody may use the connection again. */
  public void restoreSessionSettingsOrAbort() {
    try {
      sessionSettingsRestorer.close();
    } catch (SQLException | RuntimeException failure) {
      log.debug("The settings of a session could not be restored, so it is ended", failure);
      JdbcCalls.abort(ConnectionWatch.targetOf(connection));
    }
  }

  private void bindParameters(PreparedStatement statement, Object[] values) throws SQLException {
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, dialect.toDriverValue(values[i]));
    }
  }

  /**
   * Sets the parameters before it adds the timeout, since each call on a timed statement is
   * reflective.
   */
  private PreparedStatement bindAndSetTimeout(PreparedStatement statement, Object... values)
      throws SQLException {
    try {
      bindParameters(statement, values);
      return StatementTimeoutProxy.withTimeout(
          connection,
          statement,
          dialect.transactionControl().statementCanceller(connection, statement),
          statementTimeoutSeconds);
    } catch (SQLException e) {
      statement.close();
      throw e;
    }
  }
}
