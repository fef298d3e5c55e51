// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import io.bowline.engine.ConflictBackOff;
import io.bowline.engine.StartAnswers;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.SelfCommit;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.driver.JdbcMiddlewareDetector;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import io.bowline.jdbc.engine.sql.transaction.SelfCommittingStatements;
import io.bowline.jdbc.engine.sql.transaction.SingleRowStatements;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs work in separate transactions: takes a connection, sets READ COMMITTED, commits or rolls
 * back, and returns the connection with its former settings. A transaction that lost against
 * another one, or whose connection broke before the commit, is repeated, at most {@value
 * #MAX_ATTEMPTS} times in total. So is one on a read-only server; its connection is discarded,
 * since another server may have the address by now. A statement may take {@value
 * TransactionTimeouts#STATEMENT_TIMEOUT_SECONDS} s, and the network may be silent for {@value
 * TransactionTimeouts#NETWORK_TIMEOUT_SECONDS} s. The database ends the transaction of a silent
 * client: see {@link TransactionTimeouts}. The data source itself limits how long getting a
 * connection takes. Thread-safe.
 */
public final class JdbcTransactionRunner {
  private static final Logger log = LoggerFactory.getLogger(JdbcTransactionRunner.class);

  /** The most attempts of a transaction. */
  public static final int MAX_ATTEMPTS = 5;

  /** How long after the first attempt another one may begin: 5 s. */
  public static final Duration RETRY_WINDOW = Duration.ofSeconds(5);

  /**
   * The shortest time between discarding two connections, so that a pool is not emptied at once.
   */
  private static final long MIN_CONNECTION_DISCARD_INTERVAL_NANOS =
      TimeUnit.MILLISECONDS.toNanos(200);

  private static final String EXHAUSTED_POOL_ADVICE =
      ". If all connections of the pool are in use, enlarge it. A store that is called inside"
          + " transactions needs a pool of its own";

  private static final ScopedValue<Boolean> IN_STORE_TRANSACTION = ScopedValue.newInstance();

  private final DataSource dataSource;
  private final List<RequiredTable> requiredTables;
  private final AtomicLong nextConnectionDiscardNanos = new AtomicLong(System.nanoTime());
  private final ScriptProbe scriptProbe = ScriptProbe.betweenTransactions();
  private final StartAnswers startAnswers = StartAnswers.current();
  private volatile @Nullable Dialect checkedDialect;
  private volatile List<String> unsafeSettingWarnings = List.of();
  private volatile @Nullable DatabaseInfo databaseInfo;

  /**
   * Properties of a database that never change.
   *
   * @param defaultIsolation the default level of its connections
   */
  public record DatabaseInfo(Dialect dialect, int defaultIsolation, String redactedAddress) {}

  /**
   * What an inspection depends on. It names the database, since a data source may route to several.
   */
  private record InspectedTables(
      DataSource dataSource,
      @Nullable String url,
      @Nullable String catalog,
      List<RequiredTable> tables) {}

  /** An inspection that has found nothing to refuse. */
  private record Inspection(DatabaseInfo info, List<String> unsafeSettingWarnings) {}

  /** The work of one transaction, which may be repeated. */
  public interface TransactionWork<T> {
    T runIn(Transaction transaction) throws SQLException;
  }

  /** Work that may be repeated, also after some or all of its statements were committed. */
  public interface SingleRowWork<T> {
    T runWith(SingleRowStatements statements) throws SQLException;
  }

  /**
   * Creates a runner for transactions that use these tables. The tables' existence is checked
   * before the first transaction.
   */
  public JdbcTransactionRunner(DataSource dataSource, RequiredTable... tables) {
    this.dataSource = CallerTransactionGuard.unwrapSpringProxy(dataSource);
    this.requiredTables = List.of(tables);
  }

  public DataSource dataSource() {
    return dataSource;
  }

  /**
   * Runs work and commits it.
   *
   * @param operation the operation, for error messages: {@code "Saving lane 3"}
   * @throws JdbcStoreException if it failed, or its result is unknown
   * @throws IllegalStateException if a table is missing, naming the statements to run; if a setting
   *     is unsafe; or if the data source returned the connection of another transaction
   * @throws IllegalArgumentException if the database is not supported
   */
  public <T> T run(String operation, TransactionWork<T> work) {
    return run(operation, RETRY_WINDOW, work);
  }

  /**
   * Runs work and commits it, with a time limit: no attempt begins later, and each statement may
   * take that long, but at least 1 s and at most {@value
   * TransactionTimeouts#STATEMENT_TIMEOUT_SECONDS} s.
   */
  public <T> T run(String operation, Duration timeLimit, TransactionWork<T> work) {
    return runAsStore(() -> runAttempts(operation, timeLimit, work, null));
  }

  /**
   * As {@link #run(String, TransactionWork)}, but each statement commits in its own round trip if
   * the connection allows that. After any failure of that form, which a proxy may have refused, the
   * further attempts are ordinary transactions.
   */
  public <T> T runOnSingleRow(String operation, SingleRowWork<T> work) {
    return runAsStore(() -> runAttempts(operation, RETRY_WINDOW, work::runWith, work));
  }

  private static <T> T runAsStore(Supplier<T> attempts) {
    return ScopedValue.where(IN_STORE_TRANSACTION, true).call(attempts::get);
  }

  /** Whether this thread runs a transaction that has no statement of the application. */
  public static boolean isInStoreTransaction() {
    return IN_STORE_TRANSACTION.isBound();
  }

  private <T> T runAttempts(
      String operation,
      Duration timeLimit,
      TransactionWork<T> work,
      @Nullable SingleRowWork<T> firstAttempt) {
    long begun = System.nanoTime();
    Duration within = timeLimit.compareTo(RETRY_WINDOW) < 0 ? timeLimit : RETRY_WINDOW;
    int seconds =
        (int)
            Math.max(
                1,
                Math.min(
                    TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS,
                    within.plusMillis(999).toSeconds()));
    TransactionTimeouts limits = TransactionTimeouts.ofStore(seconds);
    boolean mayHaveCommitted = false;
    for (int attempt = 1; ; attempt++) {
      Connection connection = openConnectionFor(operation, mayHaveCommitted);
      long connected = System.nanoTime();
      SelfCommit syntax = null;
      try {
        if (attempt == 1 && firstAttempt != null) {
          syntax = findSelfCommit(connection, limits).orElse(null);
          if (syntax != null) {
            return runSelfCommitting(connection, syntax, limits, firstAttempt);
          }
        }
        return runAttempt(connection, operation, limits, work);
      } catch (SQLException failure) {
        boolean last = attempt == MAX_ATTEMPTS || System.nanoTime() - begun > within.toNanos();
        DatabaseInfo known = databaseInfo;
        mayHaveCommitted |= syntax != null && !isRefusal(failure);
        if (last || (syntax == null && !isRetryable(failure, known))) {
          boolean late =
              known != null
                  && LockWaitTimeout.isTimeout(known.dialect, failure, connected, seconds);
          throw new JdbcStoreException(
              "%s at %s failed%s, attempt %d of at most %d: %s%s"
                  .formatted(
                      operation,
                      describeDatabase(known),
                      mayHaveCommitted ? " with an unknown result" : "",
                      attempt,
                      MAX_ATTEMPTS,
                      late ? timeoutHint(seconds) : "",
                      describeFailure(failure)),
              failure,
              mayHaveCommitted);
        }
        log.debug("{} is retried after attempt {}", operation, attempt, failure);
        if (known != null && known.dialect.errors().isConflict(failure)) {
          ConflictBackOff.pauseAfter(attempt);
        }
      }
    }
  }

  /**
   * Runs queries that need not share a transaction, without further round trips in auto-commit
   * mode. They are not repeated. A transaction must have checked the database.
   */
  public <T> T readOnce(TransactionWork<T> queries) throws SQLException {
    try (Connection connection = openConnection()) {
      BorrowedConnection borrowed =
          BorrowedConnection.prepareForStatements(
              /* usesAutoCommit= */ true,
              connection,
              knownDialect(),
              TransactionTimeouts.ofStore(TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS));
      try {
        return queries.runIn(borrowed.transaction());
      } finally {
        borrowed.restoreSettings();
        if (!connection.isClosed() && !connection.getAutoCommit()) {
          connection.commit();
        }
      }
    }
  }

  /** A connection of the data source, not of a transaction of the caller. */
  public Connection openConnection() throws SQLException {
    return ConnectionPrefetcher.getConnection(dataSource);
  }

  /** A connection for statements of the application, which may append to an outbox. */
  public ConnectionWatch openWatchedConnection() throws SQLException {
    Connection connection = openConnection();
    scriptProbe.runIfDue(connection);
    return new ConnectionWatch(connection, scriptProbe);
  }

  private Connection openConnectionFor(String operation, boolean mayHaveCommitted) {
    try {
      return openConnection();
    } catch (SQLException failure) {
      String advice = ConnectionPrefetcher.isPoolTimeout(failure) ? EXHAUSTED_POOL_ADVICE : "";
      throw new JdbcStoreException(
          "%s failed: the data source returned no connection to %s: %s%s"
              .formatted(
                  operation, describeDatabase(databaseInfo), describeFailure(failure), advice),
          failure,
          mayHaveCommitted);
    }
  }

  /**
   * Whether a transaction may be repeated after this failure. That includes a broken connection,
   * since a pool may return connections that broke while they were idle; nothing is committed yet.
   */
  private static boolean isRetryable(SQLException failure, @Nullable DatabaseInfo detectedInfo) {
    return detectedInfo == null
        ? SqlFailureClassifier.needsNewConnection(failure)
        : detectedInfo.dialect.errors().isRetryable(failure)
            || detectedInfo.dialect.errors().needsNewConnection(failure);
  }

  private static String timeoutHint(int seconds) {
    return "a statement may take "
        + seconds
        + " s, and may have waited for a row that another open transaction has locked: ";
  }

  private static String describeDatabase(@Nullable DatabaseInfo detectedInfo) {
    return detectedInfo == null ? "the database" : detectedInfo.redactedAddress;
  }

  private static String describeFailure(SQLException failure) {
    return failure.getMessage()
        + " (SQLState "
        + failure.getSQLState()
        + ")"
        + SqlFailureClassifier.adviceFor(failure);
  }

  /** Empty until a transaction has checked the database. Closes the connection if it fails. */
  private Optional<SelfCommit> findSelfCommit(Connection connection, TransactionTimeouts limits)
      throws SQLException {
    try {
      DatabaseInfo known = databaseInfo;
      return known != null && JdbcMiddlewareDetector.isTransparent(connection)
          ? known.dialect.transactionControl().findSelfCommit(connection, limits)
          : Optional.empty();
    } catch (Throwable failure) {
      JdbcCalls.closeAfterFailure(connection, failure);
      throw failure;
    }
  }

  private Dialect knownDialect() {
    return Objects.requireNonNull(databaseInfo).dialect;
  }

  /** Whether a statement that would have committed itself is known to have had no effect. */
  private boolean isRefusal(SQLException failure) {
    return knownDialect().errors().classifyCommitFailure(failure)
        != DatabaseFailureKind.CONNECTION_BROKEN;
  }

  private <T> T runSelfCommitting(
      Connection connection, SelfCommit syntax, TransactionTimeouts limits, SingleRowWork<T> work)
      throws SQLException {
    BorrowedConnection borrowed;
    try {
      borrowed =
          BorrowedConnection.prepareForStatements(
              syntax.usesAutoCommit(), connection, knownDialect(), limits);
    } catch (Throwable failure) {
      JdbcCalls.closeAfterFailure(connection, failure);
      throw failure;
    }
    try {
      return work.runWith(new SelfCommittingStatements(connection, borrowed.dialect(), syntax));
    } catch (Throwable failure) {
      if (!syntax.usesAutoCommit()) {
        rollBack(connection, failure);
      }
      throw failure;
    } finally {
      borrowed.restoreAndClose();
    }
  }

  private <T> T runAttempt(
      Connection connection, String operation, TransactionTimeouts limits, TransactionWork<T> work)
      throws SQLException {
    BorrowedConnection borrowed = beginOn(connection, limits);
    try {
      T result = work.runIn(borrowed.transaction());
      commit(borrowed, operation);
      return result;
    } catch (Throwable failure) {
      rollBackAfterFailure(borrowed, failure);
      throw failure;
    } finally {
      borrowed.restoreAndClose();
    }
  }

  /**
   * Commits. Unless the database reports that it has refused the commit, a failed commit may have
   * succeeded.
   */
  private void commit(BorrowedConnection borrowed, String operation) throws SQLException {
    try {
      borrowed.connection().commit();
    } catch (SQLException failure) {
      if (borrowed.dialect().errors().isRetryable(failure)) {
        throw failure;
      }
      throw new JdbcStoreException(
          "%s at %s: the result of the commit is unknown, so it may have succeeded: %s"
              .formatted(operation, describeDatabase(databaseInfo), describeFailure(failure)),
          failure,
          true);
    }
  }

  /**
   * Rolls back. A connection to a server that can only read is discarded, since a pool would keep
   * it permanently, though another server may have taken over the address.
   */
  public void rollBackAfterFailure(BorrowedConnection borrowed, Throwable failure) {
    rollBack(borrowed.connection(), failure);
    if (isReadOnly(borrowed.dialect(), failure) && tryAcquireConnectionDiscardPermit()) {
      abortAndClose(borrowed.connection(), failure);
    }
  }

  /** Discards the connection of a read-only server after a manager has rolled back. */
  public void discardConnectionIfServerReadOnly(
      ManagedTransactions manager, Connection connection, Dialect dialect, Throwable failure) {
    if (isReadOnly(dialect, failure) && tryAcquireConnectionDiscardPermit()) {
      manager.afterRollback(() -> JdbcCalls.abort(connection));
    }
  }

  private static boolean isReadOnly(Dialect dialect, Throwable failure) {
    return SqlFailureClassifier.findSqlException(failure)
        .filter(dialect.errors()::isReadOnly)
        .isPresent();
  }

  private boolean tryAcquireConnectionDiscardPermit() {
    long now = System.nanoTime();
    long at = nextConnectionDiscardNanos.get();
    return now - at >= 0
        && nextConnectionDiscardNanos.compareAndSet(
            at, now + MIN_CONNECTION_DISCARD_INTERVAL_NANOS);
  }

  /**
   * Rolls back. If that fails, the connection is discarded, because restoring its settings might
   * commit the open transaction.
   */
  private static void rollBack(Connection connection, Throwable failure) {
    try {
      connection.rollback();
    } catch (SQLException | RuntimeException alsoFailed) {
      failure.addSuppressed(alsoFailed);
      abortAndClose(connection, failure);
    }
  }

  /** Aborts the connection, and closes it, since not all drivers support aborting. */
  private static void abortAndClose(Connection connection, Throwable failure) {
    JdbcCalls.abort(connection);
    JdbcCalls.closeAfterFailure(connection, failure);
  }

  /** The properties of the database, read from this connection unless they are known. */
  public DatabaseInfo detectDatabaseInfo(Connection connection) throws SQLException {
    DatabaseInfo known = databaseInfo;
    if (known == null) {
      int isolation = connection.getTransactionIsolation();
      Dialect dialect = detectDialectAndCheckTables(connection);
      Optional<String> against =
          dialect.settingsCheck().findReadCommittedObstacle(new Transaction(connection, dialect));
      if (against.isPresent()) {
        throw UnsafeDatabase.refusalError(connection, List.of(against.get()));
      }
      known = new DatabaseInfo(dialect, isolation, JdbcUrlRedactor.of(connection));
      databaseInfo = known;
    }
    return known;
  }

  /** The properties of the database, if they are known already. */
  public @Nullable DatabaseInfo cachedDatabaseInfo() {
    return databaseInfo;
  }

  /** Begins a transaction on a connection of the data source; closes it if that fails. */
  public BorrowedConnection beginOn(Connection connection, TransactionTimeouts limits)
      throws SQLException {
    return beginOn(connection, connection, limits);
  }

  /** As {@link #beginOn(Connection, TransactionTimeouts)}, for statements of the application. */
  public BorrowedConnection beginOn(ConnectionWatch watch, TransactionTimeouts limits)
      throws SQLException {
    return beginOn(watch.target(), watch.connection(), limits);
  }

  private BorrowedConnection beginOn(
      Connection connection, Connection possiblyWatched, TransactionTimeouts limits)
      throws SQLException {
    try {
      DatabaseInfo known = databaseInfo;
      return known == null
          ? BorrowedConnection.begin(
              connection,
              possiblyWatched,
              Dialects.of(connection.getMetaData()),
              limits,
              () -> inspectDatabase(connection))
          : BorrowedConnection.begin(
              connection, possiblyWatched, known.dialect, limits, () -> known);
    } catch (Throwable failure) {
      JdbcCalls.closeAfterFailure(connection, failure);
      throw failure;
    }
  }

  /** Reads the properties of the database and checks the tables. */
  private DatabaseInfo inspectDatabase(Connection connection) throws SQLException {
    StartAnswers shared = startAnswers.isStarting() ? startAnswers : StartAnswers.current();
    if (!shared.isStarting()) {
      return inspectOutsideTransaction(connection);
    }
    InspectedTables question =
        new InspectedTables(
            dataSource, connection.getMetaData().getURL(), connection.getCatalog(), requiredTables);
    Inspection earlier = shared.find(question, Inspection.class).orElse(null);
    if (earlier == null) {
      DatabaseInfo found = inspectOutsideTransaction(connection);
      shared.keep(question, new Inspection(found, unsafeSettingWarnings));
      return found;
    }
    unsafeSettingWarnings = earlier.unsafeSettingWarnings;
    checkedDialect = earlier.info.dialect;
    databaseInfo = earlier.info;
    return earlier.info;
  }

  private DatabaseInfo inspectOutsideTransaction(Connection connection) throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(true); // a transaction would keep the tables locked without a limit
    try {
      return detectDatabaseInfo(connection);
    } finally {
      if (!connection.isClosed()) {
        connection.setAutoCommit(autoCommit);
      }
    }
  }

  /**
   * The dialect of the database, read from a connection in a transaction of the caller. The first
   * call checks the tables and the settings.
   */
  public Dialect detectDialectAndCheckTables(Connection connection) throws SQLException {
    Dialect known = checkedDialect;
    if (known == null) {
      UnsafeDatabase.checkMiddleware(connection);
      known = Dialects.of(connection.getMetaData()).forSession(connection);
      unsafeSettingWarnings =
          UnsafeDatabase.checkSettings(
              connection, known, requiredTables.stream().map(RequiredTable::name).toList());
      for (RequiredTable table : requiredTables) {
        table.requireReadable(connection, known);
      }
      checkedDialect = known;
    }
    return known;
  }

  /** The unsafe settings that the first transaction has found, and that only degrade health. */
  public List<String> unsafeSettingWarnings() {
    return unsafeSettingWarnings;
  }
}
