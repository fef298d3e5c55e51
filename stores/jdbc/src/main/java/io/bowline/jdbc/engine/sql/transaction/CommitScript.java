// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.ScriptSyntax;
import io.bowline.jdbc.engine.sql.driver.JdbcMiddlewareDetector;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The last statements of a transaction and its commit, which take one round trip together. */
public final class CommitScript {
  private final ScriptSyntax syntax;
  private final Transaction transaction;
  private final List<String> statements = new ArrayList<>();
  private final List<Object> values = new ArrayList<>();

  public CommitScript(ScriptSyntax syntax, Transaction transaction) {
    this.syntax = syntax;
    this.transaction = transaction;
    statements.addAll(syntax.limitTime(transaction.statementTimeoutSeconds()));
  }

  /** How this connection takes a script; empty unless it is known to accept one. */
  public static Optional<ScriptSyntax> findAcceptedSyntax(ConnectionWatch watch, Dialect dialect)
      throws SQLException {
    return JdbcMiddlewareDetector.isTransparent(watch.target())
        ? dialect
            .transactionControl()
            .findScriptSyntax(watch.target())
            .filter(_ -> watch.scripts().isAccepted())
        : Optional.empty();
  }

  public void add(String sql, List<?> parameters) {
    statements.add(sql);
    values.addAll(parameters);
  }

  /** Adds an insert that may have to wait for another transaction. */
  public void addInsert(String insert, List<?> parameters) {
    add(syntax.limitLockWait(insert, transaction.statementTimeoutSeconds()), parameters);
  }

  /**
   * Runs the statements and the commit. Never repeat that, since a failure may follow the commit.
   *
   * @param afterCommit statements without parameters that restore the session
   * @param onCommitted runs as soon as the database has confirmed the commit
   */
  public void commit(List<String> afterCommit, Runnable onCommitted) throws SQLException {
    statements.addAll(syntax.commit());
    statements.addAll(afterCommit);
    transaction.runScript(syntax.join(statements), values, onCommitted);
  }
}
