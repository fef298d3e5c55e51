// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import io.bowline.jdbc.engine.sql.statement.RowReader;
import io.bowline.jdbc.engine.sql.statement.SetupStatement;
import io.bowline.jdbc.engine.sql.statement.StatementTimeoutProxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Set;

/**
 * How one database and its drivers begin, limit and end transactions, and how they show whether one
 * is still open. Stateless.
 */
public abstract class TransactionControl {
  /**
   * The statement that sets READ COMMITTED. It is in upper case, by which PostgreSQL's driver knows
   * that no savepoint may precede it.
   */
  public static final String SET_READ_COMMITTED = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED";

  /** The SQL state of a change that is refused while a transaction is open. */
  protected static final String TRANSACTION_OPEN_SQL_STATE = "25001";

  /** The first words of statements that most databases commit implicitly. */
  protected static final Set<String> DDL_KEYWORDS =
      Set.of("create", "alter", "drop", "truncate", "rename", "grant", "revoke", "comment");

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

  /** Whether the driver's time limit of one statement applies to all later ones of the session. */
  public boolean keepsQueryTimeoutInSession() {
    return false;
  }

  /**
   * How to cancel a statement, where the driver's own time limit must not be used: see {@link
   * StatementTimeoutProxy}.
   */
  public Optional<StatementTimeoutProxy.CancelRequest> statementCanceller(
      Connection connection, Statement statement) throws SQLException {
    return Optional.empty();
  }

  /** Whether a transaction is open on a connection without auto-commit. Changes nothing on it. */
  public abstract boolean isInTransaction(Connection connection) throws SQLException;

  /** Whether an application's connection may have uncommitted work. Ends no transaction. */
  public boolean mayHaveOpenTransaction(Connection connection) throws SQLException {
    return isInTransaction(connection);
  }

  /**
   * Begins a transaction at READ COMMITTED with an {@linkplain #setTimeouts idle limit}, on a
   * connection without auto-commit.
   *
   * @param defaultIsolation the isolation level of the first connection; others may have another
   *     one
   */
  public abstract TransactionSettings beginReadCommitted(
      Connection connection, int defaultIsolation, TransactionTimeouts limits) throws SQLException;

  /**
   * Has the database end the current transaction if its client is silent for too long. Otherwise a
   * node that is paused or cut off would keep its locks until TCP gives up, which takes hours. Also
   * limits the lock waits of a handler, unless {@link #handlerSettingsStatement} does.
   */
  public TransactionSettings setTimeouts(Connection connection, TransactionTimeouts limits)
      throws SQLException {
    return TransactionSettings.NONE;
  }

  /** Whether {@link #joinAtReadCommitted} is supported, and saves round trips. */
  public boolean canJoinAtReadCommitted() {
    return false;
  }

  /**
   * As {@link #setTimeouts}, and gives a manager's transaction the level READ COMMITTED. That level
   * stays on the connection until a statement starts the transaction, or a rollback is sent.
   *
   * @throws TransactionAlreadyOpen if that is too late; the session is then unchanged
   */
  public TransactionSettings joinAtReadCommitted(Connection connection, TransactionTimeouts limits)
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
  public record TransactionAliveFlag(
      SetupStatement raiseFlagStatement, NoRollbackEvidence evidence) {}

  /**
   * Returns a flag that a transaction can raise to show later, without a round trip, that it is
   * still open; empty if this connection has no such flag, or it is raised already.
   */
  public Optional<TransactionAliveFlag> availableTransactionAliveFlag(Connection connection) {
    return Optional.empty();
  }

  /** Whether the driver knows that the flag of {@link #availableTransactionAliveFlag} is set. */
  public boolean isTransactionAliveFlagRaised(Connection connection) {
    return false;
  }

  /**
   * A statement that has the commit of this transaction wait for the disk although the server is
   * set not to. Empty if the database cannot do so.
   */
  public Optional<SetupStatement> durableCommitStatement() {
    return Optional.empty();
  }

  /** The settings of a transaction in which a handler runs, which include a durable commit. */
  public Optional<SetupStatement> handlerSettingsStatement(TransactionTimeouts limits) {
    return durableCommitStatement();
  }

  /**
   * A statement that has this transaction use indexes even if the statistics describe a table that
   * is almost empty. Empty if the database does so by itself.
   */
  public Optional<SetupStatement> forceIndexesStatement() {
    return Optional.empty();
  }

  /** Whether the driver can send several statements that return rows in one round trip. */
  public boolean canSendQueriesInOneRoundTrip(Connection connection) {
    return false;
  }

  /** Whether a commit can follow a query in its round trip, and the driver then sends no other. */
  public boolean canSendCommitWithQuery(Connection connection) {
    return false;
  }

  /**
   * How this connection takes statements together with their commit; empty if it cannot, or if its
   * driver might repeat them. Takes no round trip.
   */
  public Optional<ScriptSyntax> findScriptSyntax(Connection connection) throws SQLException {
    return Optional.empty();
  }

  /**
   * How a statement commits in its own round trip on this connection; empty if it cannot, or if its
   * driver might repeat it. Takes no round trip.
   */
  public Optional<SelfCommit> findSelfCommit(Connection connection, TransactionTimeouts limits)
      throws SQLException {
    return Optional.empty();
  }

  /**
   * The statements of {@link #setTimeouts}, or else of {@link #joinAtReadCommitted}; empty if the
   * database needs none to restore its session.
   */
  public Optional<SessionStatements> findSessionStatements(
      TransactionTimeouts limits, boolean lowersToReadCommitted) {
    return Optional.empty();
  }

  /**
   * Whether the database has undone the transaction with this failure of a statement, and runs the
   * following ones in a new transaction.
   */
  public boolean hasRestartedTransaction(Connection connection, SQLException failure)
      throws SQLException {
    return false;
  }

  /** Restores a setting of a session. */
  public interface SettingRestorer extends AutoCloseable {
    @Override
    void close() throws SQLException;
  }

  /**
   * Has statements wait this long for locks, where the time limit of a statement does not apply to
   * that wait.
   */
  public SettingRestorer setLockTimeout(Connection connection, int seconds) throws SQLException {
    return () -> {};
  }

  /** Whether a transaction can only be rolled back after one of its statements failed. */
  public boolean failureEndsTransaction() {
    return false;
  }

  /** Whether a failed statement has aborted the open transaction, so that it cannot commit. */
  public boolean isAborted(Connection connection) throws SQLException {
    return false;
  }

  /**
   * Sets a mark, such as a savepoint, that shows later whether the current transaction has ended.
   * Begins a transaction if necessary. The mark disappears when the transaction ends, and may
   * disappear with a savepoint that was set before it.
   *
   * @param savepointName an SQL identifier for the mark
   */
  public abstract NoRollbackEvidence markTransactionToDetectEnd(
      Connection connection, String savepointName) throws SQLException;

  /**
   * Whether a row that this transaction inserted into a table might be missing because of a
   * rollback to a savepoint. If not, the whole transaction was rolled back.
   */
  public boolean mayHaveUndoneBySavepoint(Connection connection, String table) throws SQLException {
    return true;
  }

  /** Whether a connection answers. Its open transaction can still be rolled back afterwards. */
  public boolean isValidInTransaction(Connection connection) throws SQLException {
    return connection.isValid(TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS);
  }

  /** Whether a batch may continue after a failure, and report only that first one. */
  public boolean hidesFailuresInBatch() {
    return false;
  }

  /**
   * Whether a statement commits the transaction implicitly, as {@code create table} does on many
   * databases.
   *
   * @param firstWord its first word, in lower case
   * @param secondWord its second word, or empty
   */
  public abstract boolean commitsImplicitly(String firstWord, String secondWord);

  /** Runs a query for one boolean with a time limit; false if it returns no row. */
  protected final boolean queryBoolean(Connection connection, String query) throws SQLException {
    return queryFirst(connection, query, row -> row.getBoolean(1)).orElse(false);
  }

  /** Runs a query with a time limit, and reads its first row. */
  protected final <T> Optional<T> queryFirst(
      Connection connection, String query, RowReader<T> reader) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(query)) {
      StatementTimeoutProxy.withTimeout(
              connection,
              statement,
              statementCanceller(connection, statement),
              TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS)
          .execute();
      try (ResultSet row = statement.getResultSet()) {
        return row.next() ? Optional.of(reader.read(row)) : Optional.empty();
      }
    }
  }
}
