// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.engine.deferred.CombinedCommit;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.runner.BorrowedConnection;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.DatabaseInfo;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.message.Received;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One attempt in a transaction that Bowline begins and ends itself. For one thread. */
final class OwnTransactionAttempt {
  private final InboxContext inbox;
  private final ProcessingTask task;
  private final @Nullable InboxOpening opening;
  private final UnitOfWork unit = new UnitOfWork();
  private @Nullable HandlerInvocation handlerCall;

  OwnTransactionAttempt(InboxContext inbox, ProcessingTask task, @Nullable InboxOpening opening) {
    this.opening = opening;
    this.inbox = inbox;
    this.task = task;
  }

  /** Runs the attempt, and returns null unless it has failed. */
  @Nullable AttemptFailure run() {
    AttemptFailure failure = runOnConnection();
    unit.end(failure == null);
    return failure == null || handlerCall == null
        ? failure
        : handlerCall.checkRollback(failure, /* isManagerInDoubt= */ false);
  }

  private @Nullable AttemptFailure runOnConnection() {
    ConnectionWatch watch;
    try {
      watch = inbox.transactions().openWatchedConnection();
    } catch (SQLException | RuntimeException failure) {
      return new AttemptFailure(
          TransactionPhase.CONNECT,
          DatabaseFailureKind.CONNECTION_BROKEN,
          failure,
          inbox.transactions().cachedDatabaseInfo());
    }
    BorrowedConnection borrowed;
    try {
      borrowed = inbox.transactions().beginOn(watch, inbox.timeouts());
    } catch (SQLException | RuntimeException failure) {
      return AttemptFailure.classify(
          TransactionPhase.BEFORE_HANDLER, failure, inbox.transactions().cachedDatabaseInfo());
    }
    DatabaseInfo databaseInfo = Objects.requireNonNull(inbox.transactions().cachedDatabaseInfo());
    try {
      AttemptFailure failure;
      try {
        failure = recordHandleAndCommit(watch, borrowed.transaction(), databaseInfo);
      } finally {
        watch.dropOpening();
      }
      if (failure != null) {
        inbox.transactions().rollBackAfterFailure(borrowed, failure.thrown());
      }
      return failure;
    } catch (Throwable unexpected) {
      inbox.transactions().rollBackAfterFailure(borrowed, unexpected);
      throw unexpected;
    } finally {
      borrowed.restoreAndClose();
    }
  }

  private @Nullable AttemptFailure recordHandleAndCommit(
      ConnectionWatch watch, Transaction transaction, DatabaseInfo databaseInfo) {
    Connection connection = watch.connection();
    List<Received> newMessages;
    try {
      newMessages =
          opening == null
              ? task.recordMessages(transaction, inbox.timeouts())
              : opening.recordOrStage(connection, transaction, inbox.timeouts());
    } catch (SQLException | RuntimeException failure) {
      return AttemptFailure.classify(TransactionPhase.BEFORE_HANDLER, failure, databaseInfo);
    }
    int skipped = task.messages().size() - newMessages.size();
    if (newMessages.isEmpty()) {
      HandlerCallContext.recordHandlerSkipped();
      return commit(connection, transaction, databaseInfo, skipped);
    }
    HandlerInvocation call =
        new HandlerInvocation(
            inbox,
            connection,
            transaction.id(),
            databaseInfo,
            newMessages,
            task,
            unit,
            NoRollbackEvidence.NONE,
            /* hasTransactionManager= */ false);
    handlerCall = call;
    watch.recordStatement(); // those that have recorded the messages
    AttemptFailure failure = call.callHandler();
    failure = failure == null ? call.verifyTransaction(opening) : failure;
    failure = failure == null ? commit(connection, transaction, databaseInfo, skipped) : failure;
    return failure == null ? null : call.withObservations(failure);
  }

  private @Nullable AttemptFailure commit(
      Connection connection,
      Transaction transaction,
      DatabaseInfo databaseInfo,
      int skippedDuplicates) {
    try {
      CombinedCommit.tryEndSession(transaction, null);
      connection.commit();
    } catch (SQLException failure) {
      Optional<AttemptFailure> refusal =
          handlerCall == null ? Optional.empty() : handlerCall.findCommitRefusal(failure);
      if (refusal.isPresent()) {
        return refusal.get();
      }
      DatabaseFailureKind kind = databaseInfo.dialect().errors().classifyCommitFailure(failure);
      return new AttemptFailure(TransactionPhase.COMMIT, kind, failure, databaseInfo);
    }
    inbox.duplicateCount().add(skippedDuplicates);
    return null;
  }
}
