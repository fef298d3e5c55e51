// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.DatabaseInfo;
import io.bowline.jdbc.engine.sql.transaction.GuardedConnection;
import io.bowline.jdbc.engine.sql.transaction.GuardedConnection.Holder;
import io.bowline.jdbc.engine.sql.transaction.JoinableTransaction;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.message.Received;
import io.bowline.producer.engine.caller.HandlerSends;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One call of the handler. Its methods return null unless the attempt has failed. */
final class HandlerInvocation {
  private final InboxContext inbox;
  private final boolean hasTransactionManager;
  private final Connection connection;
  private final long writer;
  private final DatabaseInfo databaseInfo;
  private final List<Received> newMessages;
  private final ProcessingTask task;
  private final UnitOfWork unit;
  private final boolean hasMessageRecordRow;
  private final TransactionIntegrityCheck transactionCheck;
  private final GuardedConnection guardedConnection;
  private final long startNanos = System.nanoTime();

  /** How long the handler ran; null while it runs, or callbacks of a manager do. */
  private @Nullable Duration handlerDuration;

  /**
   * @param writer the {@link Transaction#id} under which the messages are recorded
   * @param transactionAliveFlag shows without a round trip that the transaction goes on; if it does
   *     not, the record of the messages is read
   */
  HandlerInvocation(
      InboxContext inbox,
      Connection connection,
      long writer,
      DatabaseInfo databaseInfo,
      List<Received> newMessages,
      ProcessingTask task,
      UnitOfWork unit,
      NoRollbackEvidence transactionAliveFlag,
      boolean hasTransactionManager) {
    Dialect dialect = databaseInfo.dialect();
    Optional<NoRollbackEvidence> recordEvidence =
        task.messageRecorder()
            .recordExistenceCheck(new Transaction(connection, dialect), newMessages);
    this.inbox = inbox;
    this.hasTransactionManager = hasTransactionManager;
    this.connection = connection;
    this.writer = writer;
    this.databaseInfo = databaseInfo;
    this.newMessages = newMessages;
    this.task = task;
    this.unit = unit;
    this.hasMessageRecordRow = recordEvidence.isPresent();
    this.transactionCheck =
        recordEvidence
            .map(evidence ->
                TransactionIntegrityCheck.withRowEvidence(
                    connection, dialect, transactionAliveFlag.or(evidence)))
            .orElseGet(() ->
                TransactionIntegrityCheck.withMarkEvidence(connection, dialect, "bowline_inbox"));
    this.guardedConnection =
        new GuardedConnection(
            connection,
            dialect,
            transactionCheck,
            unit,
            hasTransactionManager ? Holder.MANAGED_HANDLER : Holder.HANDLER);
  }

  GuardedConnection guardedConnection() {
    return guardedConnection;
  }

  @Nullable AttemptFailure callHandler() {
    inbox.runningHandlers().incrementAndGet();
    try {
      if (hasTransactionManager) {
        transactionCheck.beforeUnobservedAccess();
      }
      Connection guarded = guardedConnection.view();
      unit.run(
          new JoinableTransaction(
              inbox.transactions().dataSource(), guarded, hasTransactionManager),
          () -> {
            task.work().process(newMessages, guarded);
            return true;
          });
      HandlerSends.awaitCurrent();
      if (hasTransactionManager) {
        // The manager may refuse the commit without saying why.
        transactionCheck.verifyNotAborted();
        if (unit.findRefusal().isPresent()) {
          throw unit.findRefusal().get();
        }
      }
      return null;
    } catch (Throwable thrown) {
      // Nothing may be committed, whatever the handler has thrown.
      handlerDuration = elapsed();
      return classifyHandlerException(thrown);
    } finally {
      inbox.runningHandlers().decrementAndGet();
      guardedConnection.invalidate();
      newMessages.forEach(Received::restoreBody);
    }
  }

  /**
   * Why the commit has stored nothing, if a statement that it took along is known to be the cause.
   */
  Optional<AttemptFailure> findCommitRefusal(Throwable thrownByCommit) {
    return ConnectionWatch.of(connection)
        .flatMap(ConnectionWatch::findCommitRefusal)
        .map(cause ->
            cause instanceof TransactionIntegrityCheck.Ended
                ? new AttemptFailure(
                    TransactionPhase.HANDLER, DatabaseFailureKind.CONFLICT, cause, databaseInfo)
                : AttemptFailure.classify(TransactionPhase.HANDLER, thrownByCommit, databaseInfo));
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /**
   * Returns a copy of the failure that says whether the handler had run for as long as its timeout,
   * and which failure its connection has shown.
   */
  AttemptFailure withObservations(AttemptFailure failure) {
    boolean handlerTimedOut =
        (handlerDuration == null ? elapsed() : handlerDuration).compareTo(inbox.handlerTimeout())
            >= 0;
    return new AttemptFailure(
        failure.phase(),
        failure.kind(),
        failure.thrown(),
        failure.databaseInfo(),
        handlerTimedOut,
        transactionCheck.fatalFailure());
  }

  /**
   * Checks after the rollback that the handler has committed nothing, and returns the failure that
   * the attempt ends with.
   *
   * @param isManagerInDoubt whether the manager may have let other code commit
   */
  AttemptFailure checkRollback(AttemptFailure failure, boolean isManagerInDoubt) {
    boolean mayHaveCommitted =
        isManagerInDoubt
            || (transactionCheck.hasUnobservedStatements()
                && databaseInfo
                    .dialect()
                    .transactionControl()
                    .commitsImplicitly("truncate", "table"));
    return hasMessageRecordRow && mayHaveCommitted && failure.phase() == TransactionPhase.HANDLER
        ? inbox.earlyCommits().check(failure, task.messageRecorder(), newMessages, writer)
        : failure;
  }

  /**
   * Classifies an exception that the handler threw. An SQL exception of another database says
   * nothing about the inbox's transaction. With a transaction manager it is unknown which database
   * threw it, so it is attributed to the inbox's database.
   */
  private AttemptFailure classifyHandlerException(Throwable thrown) {
    SQLException fatal = transactionCheck.fatalFailure();
    if (fatal != null) {
      return new AttemptFailure(
          TransactionPhase.HANDLER,
          databaseInfo.dialect().errors().classify(fatal),
          thrown,
          databaseInfo);
    }
    boolean isOfInboxDatabase =
        hasTransactionManager
            || SqlFailureClassifier.findSqlException(thrown)
                .filter(guardedConnection::isLastFailure)
                .isPresent();
    AttemptFailure failure =
        isOfInboxDatabase
            ? AttemptFailure.classify(TransactionPhase.HANDLER, thrown, databaseInfo)
            : new AttemptFailure(
                TransactionPhase.HANDLER, DatabaseFailureKind.OTHER, thrown, databaseInfo);
    // An SQL state shows that the database has answered. A pool may close an intact
    // connection after such an error.
    boolean databaseAnswered =
        isOfInboxDatabase
            && SqlFailureClassifier.findSqlException(thrown)
                .map(SQLException::getSQLState)
                .isPresent();
    return failure.kind() == DatabaseFailureKind.OTHER && !databaseAnswered && isConnectionBroken()
        ? new AttemptFailure(
            TransactionPhase.HANDLER,
            DatabaseFailureKind.CONNECTION_BROKEN,
            brokenConnectionError(thrown),
            databaseInfo)
        : failure;
  }

  /**
   * Asks the database whether the connection is broken, because a framework can hide a broken
   * connection from the handler: Hibernate 7 then finds no row by its id.
   */
  private boolean isConnectionBroken() {
    try {
      return !databaseInfo.dialect().transactionControl().isValidInTransaction(connection);
    } catch (SQLException | RuntimeException _) {
      return false; // a manager may refuse all calls in a transaction that it will roll back
    }
  }

  /**
   * Creates the error for a broken connection. The handler's exception is attached as suppressed,
   * not as the cause, so that it cannot count as fatal.
   */
  private static SQLException brokenConnectionError(Throwable thrown) {
    SQLException broken =
        new SQLRecoverableException(
            "The connection to the database broke, and the handler then threw " + thrown);
    broken.addSuppressed(thrown);
    return broken;
  }

  /** A caught refusal, or a send that fails now, counts as if the handler had thrown it. */
  private @Nullable AttemptFailure prepareCommit() {
    try {
      unit.prepareCommit();
      return null;
    } catch (Exception thrown) {
      return classifyHandlerException(thrown);
    }
  }

  @Nullable AttemptFailure verifyTransaction(@Nullable InboxOpening opening) {
    handlerDuration = elapsed();
    try {
      if (opening != null) {
        opening.sendIfStaged();
      }
      transactionCheck.verifyIntact();
      if (opening != null && opening.state() != InboxOpening.State.SETTLED) {
        throw TransactionIntegrityCheck.endedError();
      }
      AttemptFailure unprepared = prepareCommit();
      if (unprepared == null) {
        guardedConnection.runLastStatements();
      }
      return unprepared;
    } catch (TransactionIntegrityCheck.Ended ended) {
      // The transaction may have ended by a commit, which a retry would not notice without a
      // row for the message.
      DatabaseFailureKind kind =
          hasMessageRecordRow ? DatabaseFailureKind.CONFLICT : DatabaseFailureKind.OTHER;
      return new AttemptFailure(TransactionPhase.HANDLER, kind, ended, databaseInfo);
    } catch (SQLException | RuntimeException failure) {
      return AttemptFailure.classify(TransactionPhase.HANDLER, failure, databaseInfo);
    }
  }
}
