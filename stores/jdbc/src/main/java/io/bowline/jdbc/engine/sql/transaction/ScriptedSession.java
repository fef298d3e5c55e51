// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.ScriptSyntax;
import io.bowline.jdbc.engine.sql.dialect.SessionStatements;
import io.bowline.jdbc.engine.sql.dialect.TransactionAlreadyOpen;
import io.bowline.jdbc.engine.sql.dialect.TransactionControl;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The settings of a session that travel with the first and the last statement of a handler's
 * transaction, as MariaDB allows. For the thread of the transaction.
 */
public final class ScriptedSession implements TransactionControl.SettingRestorer {
  private static final String TRANSACTION_OPEN_SQL_STATE = "25001";

  private final ConnectionWatch watch;
  private final ScriptSyntax syntax;
  private final List<String> setup;
  private final String restore;

  /** Such a transaction is rolled back behind the watch, which may still hold a write. */
  private final boolean isOwnTransaction;

  private boolean isSent;
  private boolean isRestored;

  private ScriptedSession(
      ConnectionWatch watch, ScriptSyntax syntax, SessionStatements statements, boolean begins) {
    this.watch = watch;
    this.syntax = syntax;
    this.isOwnTransaction = begins;
    this.setup = new ArrayList<>(statements.setup());
    this.restore = statements.restore();
    if (begins) {
      setup.add("start transaction"); // or the driver might omit the commit, and leave the level
    }
  }

  /**
   * The settings for a transaction on this connection; empty if they cannot travel so.
   *
   * @param begins whether the transaction is Bowline's own, and has not begun
   */
  public static Optional<ScriptedSession> find(
      Connection connection,
      Dialect dialect,
      TransactionTimeouts limits,
      boolean lowersToReadCommitted,
      boolean begins)
      throws SQLException {
    ConnectionWatch watch = ConnectionWatch.of(connection).orElse(null);
    Optional<SessionStatements> statements =
        dialect.transactionControl().findSessionStatements(limits, lowersToReadCommitted);
    return watch == null || statements.isEmpty()
        ? Optional.empty()
        : CommitScript.findAcceptedSyntax(watch, dialect)
            .map(syntax -> new ScriptedSession(watch, syntax, statements.get(), begins));
  }

  public ConnectionWatch watch() {
    return watch;
  }

  boolean isSent() {
    return isSent;
  }

  /** The script of the settings and these statements, which the caller must run. */
  String takeSetupWith(String... statements) {
    isSent = true;
    setup.addAll(List.of(statements));
    return syntax.join(setup);
  }

  /** Returns what to throw for the failure of that script. */
  SQLException onSetupFailed(SQLException failure) {
    watch.scripts().recordFailure(failure);
    return TRANSACTION_OPEN_SQL_STATE.equals(failure.getSQLState())
        ? new TransactionAlreadyOpen(failure)
        : failure;
  }

  /** What is still to be run after the transaction. */
  public List<String> statementsToRestore() {
    return isSent && !isRestored ? List.of(restore) : List.of();
  }

  public void recordRestored() {
    isRestored = true;
  }

  @Override
  public void close() throws SQLException {
    for (String sql : statementsToRestore()) {
      JdbcCalls.execute(isOwnTransaction ? watch.target() : watch.connection(), sql);
      isRestored = true;
    }
  }
}
