// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.ConflictBackOff;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.TransactionScope;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.engine.store.UnitOfWorkSlot;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.engine.jta.JtaOutboxTransactions;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.runner.BorrowedConnection;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.runner.ManagedTransactionGuard;
import io.bowline.jdbc.engine.sql.transaction.GuardedConnection;
import io.bowline.jdbc.engine.sql.transaction.GuardedConnection.Holder;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.transaction.UnitOfWorkFinder;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.message.Message;
import io.bowline.producer.engine.caller.UncommittedSends;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Transactions that change business data and append messages about it. */
public final class OutboxTransactionRunner {
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(JdbcOutbox.class);
  private static final String ROLLBACK_DETECTION_SAVEPOINT_NAME = "bowline_outbox";

  private OutboxTransactionRunner() {}

  /**
   * Checks that a transaction is open.
   *
   * @param description the operation, for the error
   * @throws IllegalStateException if the connection is in auto-commit mode
   */
  public static void requireOpenTransaction(Connection connection, Supplier<String> description)
      throws SQLException {
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          description.get()
              + " on a connection that commits each statement by itself: open the transaction of"
              + " the business change first, by setAutoCommit(false)");
    }
  }

  /** Runs a write of the application. If it fails, the change must not commit without it. */
  public static <T> T writeOrForbidCommit(
      Connection connection, OutboxSettings settings, TransactionScope.Work<T, SQLException> write)
      throws SQLException {
    try {
      return write.run();
    } catch (SQLException | RuntimeException refusal) {
      try {
        UnitOfWorkFinder.find(connection).ifPresent(unit -> unit.forbidCommit(refusal));
      } catch (SQLException | RuntimeException connectionIsUnusable) {
        refusal.addSuppressed(connectionIsUnusable);
      }
      if (settings.transactionManager() instanceof JtaOutboxTransactions jakarta) {
        jakarta.markRollbackOnly(refusal); // its pool has many handles for one transaction
      }
      throw refusal;
    }
  }

  /**
   * Runs work and commits it, or rolls it back if it throws. The work is repeated from the start if
   * the transaction lost a conflict with another one, or if its connection failed before the
   * commit.
   */
  public static <T> T runWithRetries(JdbcTransactionRunner transactions, OutboxWork<T> work)
      throws Exception {
    return UncommittedSends.runAttempts(() -> runAttempts(transactions, work));
  }

  private static <T> T runAttempts(JdbcTransactionRunner transactions, OutboxWork<T> work)
      throws Exception {
    long begun = System.nanoTime();
    for (int attempt = 1; ; attempt++) {
      TransactionAttempt current = new TransactionAttempt(transactions);
      try {
        return TransactionScope.run(() -> current.runAndCommit(work));
      } catch (Exception failure) {
        boolean early = System.nanoTime() - begun < JdbcTransactionRunner.RETRY_WINDOW.toNanos();
        if (attempt == JdbcTransactionRunner.MAX_ATTEMPTS || !current.canRetry(failure, early)) {
          throw failure;
        }
        if (current.isConflict(failure)) {
          ConflictBackOff.pauseAfter(attempt);
        }
      }
    }
  }

  /** One transaction, at the isolation level of the data source, since the work is the caller's. */
  private static final class TransactionAttempt {
    private final JdbcTransactionRunner transactions;
    private final ConnectionWatch watch;
    private final Connection connection;
    private final Dialect dialect;
    private final TransactionIntegrityCheck transactionCheck;
    private boolean committing;

    TransactionAttempt(JdbcTransactionRunner transactions) throws SQLException {
      this.transactions = transactions;
      this.watch = transactions.openWatchedConnection();
      this.connection = watch.target();
      try {
        this.dialect = Dialects.of(connection.getMetaData());
        dialect
            .settingsCheck()
            .prepareForApplicationWork(connection, new Transaction(connection, dialect));
      } catch (Throwable failure) {
        JdbcCalls.closeAfterFailure(connection, failure);
        throw failure;
      }
      this.transactionCheck =
          TransactionIntegrityCheck.withMarkEvidence(
              watch.connection(), dialect, ROLLBACK_DETECTION_SAVEPOINT_NAME);
    }

    <T> T runAndCommit(OutboxWork<T> work) throws Exception {
      BorrowedConnection borrowed = borrowConnection();
      UnitOfWork unit = new UnitOfWork();
      boolean isCommitted = false;
      try {
        GuardedConnection guarded =
            new GuardedConnection(
                watch.connection(), dialect, transactionCheck, unit, Holder.OUTBOX_WORK);
        T result = unit.run(guarded.view(), () -> work.in(guarded.view()));
        transactionCheck.verifyIntact();
        unit.prepareCommit();
        guarded.runLastStatements();
        committing = true;
        watch.connection().commit();
        isCommitted = true;
        return result;
      } catch (Throwable failure) {
        transactions.rollBackAfterFailure(borrowed, failure);
        throw failure;
      } finally {
        borrowed.restoreAndClose();
        unit.end(isCommitted);
      }
    }

    private BorrowedConnection borrowConnection() throws SQLException {
      try {
        return BorrowedConnection.beginAtCurrentIsolation(connection, dialect);
      } catch (Throwable failure) {
        JdbcCalls.closeAfterFailure(connection, failure);
        throw failure;
      }
    }

    boolean canRetry(Exception failure, boolean withinRetryWindow) {
      if (SqlFailureClassifier.findSqlException(failure)
          .filter(LockWaitTimeout.Exceeded.class::isInstance)
          .isPresent()) {
        return false;
      }
      return isConflict(failure)
          || (withinRetryWindow
              && !committing
              && findCause(failure).filter(dialect.errors()::needsNewConnection).isPresent());
    }

    boolean isConflict(Exception failure) {
      return findCause(failure).filter(dialect.errors()::isConflict).isPresent();
    }

    private Optional<SQLException> findCause(Exception failure) {
      return Optional.ofNullable(transactionCheck.fatalFailure())
          .or(() -> SqlFailureClassifier.findSqlException(failure));
    }
  }

  /**
   * Runs work in the transaction of a handler. A savepoint undoes work that throws, since the
   * handler may catch the exception and commit.
   */
  public static <T> T runJoined(Connection connection, OutboxWork<T> work) throws Exception {
    Savepoint before = connection.setSavepoint();
    T result;
    try {
      result = work.in(connection);
    } catch (Throwable failure) {
      try {
        connection.rollback(before);
      } catch (SQLException | RuntimeException transactionHasEnded) {
        failure.addSuppressed(transactionHasEnded);
      }
      throw failure;
    }
    connection.releaseSavepoint(before);
    return result;
  }

  /** Runs work in a manager's transaction, without retries, since the caller may have begun it. */
  public static <T> T runManaged(
      JdbcTransactionRunner transactions, ManagedTransactions manager, OutboxWork<T> work)
      throws Exception {
    return TransactionScope.run(() ->
        UnitOfWorkSlot.run(slot -> runInManagedTransaction(transactions, manager, slot, work)));
  }

  private static <T> T runInManagedTransaction(
      JdbcTransactionRunner transactions,
      ManagedTransactions manager,
      UnitOfWorkSlot slot,
      OutboxWork<T> work)
      throws Exception {
    List<T> result = new ArrayList<>(1);
    ManagedTransactionGuard.runInTransaction(
        manager,
        Duration.ofSeconds(TransactionTimeouts.NETWORK_TIMEOUT_SECONDS),
        connection -> {
          Dialect dialect = Dialects.of(connection.getMetaData());
          try {
            result.add(runAndVerifyBeforeCommit(manager, connection, dialect, slot, work));
          } catch (Throwable failure) {
            transactions.discardConnectionIfServerReadOnly(manager, connection, dialect, failure);
            throw failure;
          }
        });
    return result.getFirst();
  }

  /**
   * Runs work, and verifies the transaction before its commit. The work's statements are not
   * observed, since it can also get the connection from the manager.
   */
  private static <T> T runAndVerifyBeforeCommit(
      ManagedTransactions manager,
      Connection connection,
      Dialect dialect,
      UnitOfWorkSlot slot,
      OutboxWork<T> work)
      throws Exception {
    UnitOfWork unit = slot.begin(UnitOfWorkFinder.find(connection));
    // Nested calls may share one transaction, and each needs a mark of its own.
    TransactionIntegrityCheck check =
        TransactionIntegrityCheck.withMarkEvidence(
            connection, dialect, ROLLBACK_DETECTION_SAVEPOINT_NAME + "_" + UnitOfWork.depth());
    check.beforeUnobservedAccess();
    T result = unit.run(connection, () -> work.in(connection));
    manager.beforeCommit(
        connection,
        _ -> {
          check.verifyIntact();
          slot.prepareCommit();
        });
    return result;
  }

  /**
   * Checks that a commit of the caller's transaction would commit a message that was appended or
   * scheduled in it. On PostgreSQL a failure leaves the transaction aborted, so the row need not be
   * read.
   *
   * @param hasDeferredAppendRow whether the message is deferred, and still has its row
   */
  public static void verifyWouldCommit(
      Connection connection,
      OutboxSettings settings,
      String outbox,
      Message message,
      JdbcTransactionRunner.TransactionWork<Boolean> hasDeferredAppendRow)
      throws SQLException {
    Dialect dialect = Dialects.of(connection.getMetaData());
    Transaction transaction = new Transaction(connection, dialect, settings.lockWait().seconds());
    TransactionIntegrityCheck check =
        TransactionIntegrityCheck.withRowEvidence(
            connection,
            dialect,
            () ->
                hasDeferredAppendRow.runIn(transaction)
                    || isAppended(transaction, settings, outbox, message)
                    || (settings.schedulingEnabled()
                        && new ScheduledMessageRows(transaction, outbox)
                            .findDueTime(message.id().orElseThrow())
                            .isPresent())
                    || acceptPossibleSavepointRollback(connection, dialect, outbox, message));
    if (!dialect.transactionControl().failureEndsTransaction()) {
      check.beforeUnobservedAccess();
    }
    check.verifyIntact();
  }

  private static boolean isAppended(
      Transaction transaction, OutboxSettings settings, String outbox, Message message)
      throws SQLException {
    try {
      return new OutboxRowInserter(transaction, outbox).exists(message);
    } catch (SQLException failure) {
      if (settings.schedulingEnabled() && SqlFailureClassifier.isAccessDenied(failure)) {
        return false; // the account may have the right to schedule, but not to read the outbox
      }
      throw failure;
    }
  }

  private static boolean acceptPossibleSavepointRollback(
      Connection connection, Dialect dialect, String outbox, Message message) throws SQLException {
    boolean possible =
        dialect
            .transactionControl()
            .mayHaveUndoneBySavepoint(connection, OutboxTables.PENDING_MESSAGES.name());
    if (possible) {
      THROTTLED_LOG.warnFor(
          outbox,
          "Message {} for topic {} was appended to outbox {} and rolled back, but its transaction"
              + " is committed. That is correct after a rollback to a savepoint. After a caught"
              + " deadlock it is not: let that exception propagate",
          LogSafeText.formatName(message.id().orElseThrow()),
          LogSafeText.formatName(message.topic()),
          outbox);
    }
    return possible;
  }

  /** Adds the remedy to a failure if the transaction lost a conflict with another one. */
  public static SQLException withConflictAdvice(
      SQLException failure, Dialect dialect, Supplier<String> description) {
    return dialect.errors().isConflict(failure)
        ? new SQLTransactionRollbackException(
            description.get()
                + " lost against another transaction, which used the same key or message: roll"
                + " back, and repeat the whole transaction. At READ COMMITTED it waits instead. The"
                + " database says: "
                + failure.getMessage(),
            failure.getSQLState(),
            failure.getErrorCode(),
            failure)
        : failure;
  }
}
