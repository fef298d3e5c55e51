// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.watch.ConnectionGuard;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import org.jspecify.annotations.Nullable;

/**
 * Guards the connection that user code gets in a transaction of Bowline. It reports to a {@link
 * TransactionIntegrityCheck} what may end the transaction, also if the code ignores the failure. A
 * handler cannot commit or roll back, and its statements that commit implicitly are refused.
 */
public final class GuardedConnection implements ConnectionGuard {
  private final Connection connection;
  private final Dialect dialect;
  private final TransactionIntegrityCheck transactionCheck;
  private final UnitOfWork unit;
  private final Holder holder;
  private final Connection view;
  private final LastStatements lastStatements;
  private volatile boolean handlerReturned;
  private volatile @Nullable SQLException lastFailure;
  private volatile boolean isReadCommitted;

  /** Who gets the connection. */
  public enum Holder {
    /** Work in the caller's own transaction, whose calls are observed, but not refused. */
    OUTBOX_WORK,

    /** A handler, which runs at READ COMMITTED. */
    HANDLER,

    /** A handler whose transaction a manager has begun. */
    MANAGED_HANDLER
  }

  public GuardedConnection(
      Connection connection,
      Dialect dialect,
      TransactionIntegrityCheck transactionCheck,
      UnitOfWork unit,
      Holder holder) {
    this.connection = connection;
    this.dialect = dialect;
    this.transactionCheck = transactionCheck;
    this.unit = unit;
    this.holder = holder;
    this.lastStatements = new LastStatements(connection);
    if (holder != Holder.MANAGED_HANDLER) {
      var _ = unit.findOrAttach(LastStatements.class, () -> lastStatements);
    }
    this.view = ConnectionWatch.createView(connection, this);
  }

  /** The connection that is passed to the user's code. */
  public Connection view() {
    return view;
  }

  /** Runs the {@link LastStatements}. Call it once the transaction is known to be intact. */
  public void runLastStatements() throws SQLException {
    LastStatements.Step step = lastStatements.remove();
    if (step != null) {
      step.run(connection);
    }
  }

  /** The transaction runs at READ COMMITTED, though the driver reports the session's level. */
  public void reportReadCommitted() {
    isReadCommitted = true;
  }

  /** The handler has returned: its connection, and everything obtained from it, stops working. */
  public void invalidate() {
    handlerReturned = true;
  }

  /** Whether the connection threw this exception last; otherwise it comes from elsewhere. */
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  public boolean isLastFailure(SQLException failure) {
    return failure == lastFailure;
  }

  @Override
  public boolean isInvalidated() {
    return handlerReturned;
  }

  @Override
  public boolean isLentToHandler() {
    return holder != Holder.OUTBOX_WORK;
  }

  @Override
  public void refuseForHandler(String method) {
    if (isLentToHandler()) {
      throw forbiddenCallError(method + "()");
    }
  }

  @Override
  public int isolationLevel(Connection unguarded) throws SQLException {
    return holder == Holder.MANAGED_HANDLER && !handlerReturned && !isReadCommitted
        ? unguarded.getTransactionIsolation()
        : Connection.TRANSACTION_READ_COMMITTED;
  }

  @Override
  public @Nullable Object findPart(Class<?> type) {
    return type == UnitOfWork.class ? unit : null;
  }

  @Override
  public void beforeUnwrap() throws SQLException {
    transactionCheck.beforeUnobservedAccess();
  }

  @Override
  public void inspectSql(String sql) throws SQLException {
    String word = SqlKeywordScanner.firstWord(sql);
    if (SqlKeywordScanner.endsTransaction(dialect, sql)) {
      if (isLentToHandler()) {
        throw forbiddenCallError("The statement '" + sql.strip().split("\\s", 2)[0] + " …'");
      }
      if (word.equals("rollback")) {
        beforeRollback();
      } else {
        beforeCommit();
      }
    }
    if (word.equals("call")) {
      transactionCheck.beforeProcedure();
    }
  }

  @Override
  public void beforeExecution(String sql) throws SQLException {
    switch (SqlKeywordScanner.firstWord(sql)) {
      case "savepoint" -> beforeSavepoint();
      case "call" -> transactionCheck.beforeProcedure();
      default -> {}
    }
  }

  @Override
  public void beforeBatch() throws SQLException {
    transactionCheck.beforeBatch();
  }

  /** The work of an outbox may commit by itself, and then goes on in a new transaction. */
  @Override
  public void beforeCommit() throws SQLException {
    transactionCheck.verifyIntact();
    try {
      unit.prepareCommit();
    } catch (SQLException | RuntimeException refusal) {
      throw refusal;
    } catch (Exception refusal) {
      throw new SQLTransactionRollbackException(refusal);
    }
    runLastStatements();
    beginNextTransaction(true);
  }

  @Override
  public void beforeRollback() {
    var _ = lastStatements.remove();
    beginNextTransaction(false);
  }

  private void beginNextTransaction(boolean isCommitted) {
    unit.end(isCommitted);
    transactionCheck.resetForNextTransaction();
    ConnectionWatch.of(connection).ifPresent(ConnectionWatch::resetForNextTransaction);
  }

  @Override
  public void beforeSavepoint() throws SQLException {
    transactionCheck.beforeSavepoint();
  }

  @Override
  public void afterRollbackToSavepoint() {
    transactionCheck.onRollbackToSavepoint();
  }

  @Override
  public void onCallFailed(SQLException failure) {
    lastFailure = failure;
    transactionCheck.onCallFailed(failure);
  }

  private static IllegalStateException forbiddenCallError(String callDescription) {
    return new IllegalStateException(
        callDescription
            + " cannot be used by a handler on its connection: the transaction is committed after"
            + " the handler returns, together with the row that records the message, and rolled"
            + " back if it throws. For work outside this transaction use another connection. With"
            + " jOOQ, run queries on DSL.using(connection) without transaction(). With MyBatis, use"
            + " a ManagedTransactionFactory with closeConnection=false");
  }
}
