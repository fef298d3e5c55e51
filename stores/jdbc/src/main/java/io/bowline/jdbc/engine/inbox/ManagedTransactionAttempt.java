// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.consumer.Unprocessable;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.engine.store.UnitOfWorkSlot;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.CombinedCommit;
import io.bowline.jdbc.engine.deferred.IsolationRaised;
import io.bowline.jdbc.engine.deferred.IsolationSettingWork;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.DatabaseInfo;
import io.bowline.jdbc.engine.sql.runner.ManagedTransactionGuard;
import io.bowline.jdbc.engine.sql.statement.SqlCondition;
import io.bowline.jdbc.engine.sql.transaction.ScriptedSession;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.transaction.UnitOfWorkFinder;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.message.Received;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One attempt in a transaction of a manager. For one thread. */
final class ManagedTransactionAttempt implements ManagedTransactions.Work, IsolationSettingWork {
  private static final Logger log = LoggerFactory.getLogger(ManagedTransactionAttempt.class);

  private final InboxContext inbox;
  private final ManagedTransactions transactionManager;
  private final ProcessingTask task;
  private final @Nullable InboxOpening opening;
  private final UnitOfWorkSlot unitSlot = new UnitOfWorkSlot();
  private TransactionPhase phase = TransactionPhase.CONNECT;
  private List<Received> newMessages = List.of();
  private @Nullable HandlerInvocation handlerCall;
  private @Nullable AttemptFailure failure;
  private @Nullable Integer isolationLevel;
  private boolean lowersToReadCommitted;

  ManagedTransactionAttempt(
      InboxContext inbox,
      ManagedTransactions transactionManager,
      ProcessingTask task,
      @Nullable InboxOpening opening) {
    this.opening = opening;
    this.inbox = inbox;
    this.transactionManager = transactionManager;
    this.task = task;
  }

  /** Runs the attempt, and returns null unless it has failed. */
  @Nullable AttemptFailure run() {
    try {
      ManagedTransactionGuard.runInTransaction(
          transactionManager, inbox.timeouts().networkTimeout(), this);
      if (!transactionManager.isConformant()) {
        requireCommitted();
      }
      unitSlot.end(true);
      inbox.duplicateCount().add((long) task.messages().size() - newMessages.size());
      if (newMessages.isEmpty()) {
        HandlerCallContext.recordHandlerSkipped();
      }
      return null;
    } catch (Throwable thrown) { // the manager may throw whatever a handler throws
      unitSlot.end(false);
      AttemptFailure classified = classifyThrown(thrown);
      if (handlerCall != null) {
        classified =
            handlerCall.checkRollback(
                handlerCall.withObservations(classified), !transactionManager.isConformant());
      }
      return thrown instanceof IsolationRaised && !(classified.thrown() instanceof Unprocessable)
          ? new AttemptFailure(
              TransactionPhase.BEFORE_HANDLER,
              DatabaseFailureKind.CONFLICT,
              thrown,
              classified.databaseInfo())
          : classified;
    }
  }

  @Override
  public void recordIsolationLevel(int level) {
    isolationLevel = level;
  }

  @Override
  public boolean canLowerToReadCommitted() {
    DatabaseInfo databaseInfo = inbox.transactions().cachedDatabaseInfo();
    return databaseInfo != null
        && databaseInfo.dialect().transactionControl().canJoinAtReadCommitted();
  }

  @Override
  public void inAtReadCommitted(Connection connection) throws Exception {
    lowersToReadCommitted = true;
    recordAndHandle(connection, List.of());
  }

  @Override
  public void in(Connection connection, String setIsolationLevelSql) throws Exception {
    // The kind of database is unknown at first. Detecting it runs a query, after which the
    // database refuses to set an isolation level.
    DatabaseInfo databaseInfo = inbox.transactions().cachedDatabaseInfo();
    if (databaseInfo != null
        && databaseInfo.dialect().transactionControl().canSendIsolationLevelWithQuery(connection)) {
      recordAndHandle(connection, List.of(setIsolationLevelSql));
    } else {
      JdbcCalls.execute(connection, setIsolationLevelSql);
      in(connection);
    }
  }

  @Override
  public void in(Connection connection) throws Exception {
    recordAndHandle(connection, List.of());
  }

  private void recordAndHandle(Connection connection, List<String> setupStatements)
      throws Exception {
    phase = TransactionPhase.BEFORE_HANDLER;
    failure = null; // the manager may repeat its work
    boolean checksTables = inbox.transactions().cachedDatabaseInfo() == null;
    DatabaseInfo databaseInfo = inbox.transactions().detectDatabaseInfo(connection);
    Transaction transaction = join(connection, databaseInfo.dialect(), setupStatements);
    if (isolationLevel != null) {
      transaction.recordIsolationLevel(isolationLevel);
    }
    try {
      if (checksTables) {
        transaction.abortIfReadsStartedSnapshot();
      }
      NoRollbackEvidence transactionAliveFlag = transaction.raiseTransactionAliveFlag();
      newMessages =
          opening == null
              ? task.recordMessages(transaction, inbox.timeouts())
              : opening.recordOrStage(connection, transaction, inbox.timeouts());
      if (newMessages.isEmpty()) {
        phase = TransactionPhase.COMMIT;
        return;
      }
      phase = TransactionPhase.HANDLER;
      HandlerInvocation invocation =
          new HandlerInvocation(
              inbox,
              connection,
              transaction.id(),
              databaseInfo,
              newMessages,
              task,
              unitSlot.begin(UnitOfWorkFinder.find(connection)),
              transactionAliveFlag.or(() -> tryCheckWithCommit(transaction)),
              /* hasTransactionManager= */ true);
      if (lowersToReadCommitted) {
        invocation.guardedConnection().reportReadCommitted();
      }
      handlerCall = invocation;
      throwIfFailed(invocation.callHandler());
      transactionManager.beforeCommit(connection, _ -> verifyBeforeCommit(invocation));
    } catch (Throwable thrown) {
      // A driver omits the rollback of a transaction that has not started, whose level the
      // application's next one would then get.
      boolean mayLeaveLevel = lowersToReadCommitted && phase == TransactionPhase.BEFORE_HANDLER;
      if (mayLeaveLevel || !transactionManager.isConformant()) {
        rollBack(connection);
      }
      inbox
          .transactions()
          .discardConnectionIfServerReadOnly(
              transactionManager, connection, databaseInfo.dialect(), thrown);
      throw thrown;
    } finally {
      transactionManager.afterCompletion(transaction::restoreSessionSettingsOrAbort);
    }
  }

  /**
   * Rolls back, because the retry of a failed message would be skipped if the manager committed its
   * record. Uses SQL, since a managed connection may refuse {@code rollback()}.
   */
  private static void rollBack(Connection connection) {
    try (Statement statement = connection.createStatement()) {
      statement.execute("rollback");
    } catch (SQLException | RuntimeException refused) {
      log.debug("The rollback is left to the transaction manager", refused);
    }
  }

  /**
   * Checks that the messages were committed. A manager may roll back silently if the transaction
   * was marked for rollback.
   */
  private void requireCommitted() throws Exception {
    throwIfFailed(failure);
    if (newMessages.isEmpty()) {
      return;
    }
    phase = TransactionPhase.COMMIT;
    ManagedTransactionGuard.runInTransaction(
        transactionManager, inbox.timeouts().networkTimeout(), this::requireMessagesRecorded);
  }

  private Optional<NoRollbackEvidence> recordExistenceCheck(Connection connection)
      throws SQLException {
    Transaction transaction =
        new Transaction(connection, inbox.transactions().detectDialectAndCheckTables(connection));
    return task.messageRecorder().recordExistenceCheck(transaction, newMessages);
  }

  private void requireMessagesRecorded(Connection connection) throws SQLException {
    Optional<NoRollbackEvidence> recordEvidence = recordExistenceCheck(connection);
    if (recordEvidence.isPresent() && !recordEvidence.get().exists()) {
      throw new IllegalStateException(
          ("%s returned normally, but has not committed the changes of %s. The handler may have"
                  + " caught an exception that marked the transaction for rollback%s")
              .formatted(
                  ManagedTransactionGuard.describeManager(transactionManager),
                  ProcessingTask.describeMessages(newMessages),
                  ManagedTransactionGuard.FAULTY_MANAGER_ADVICE));
    }
  }

  /**
   * Checks that the transaction is intact, and enters the commit phase. Whatever the manager runs
   * earlier, such as callbacks, counts as part of the handler.
   */
  private void verifyBeforeCommit(HandlerInvocation finishedCall) throws Exception {
    throwIfFailed(finishedCall.verifyTransaction(opening));
    phase = TransactionPhase.COMMIT;
  }

  private Transaction join(Connection connection, Dialect dialect, List<String> setupStatements)
      throws SQLException {
    TransactionTimeouts limits = inbox.timeouts();
    Optional<ScriptedSession> session =
        setupStatements.isEmpty()
            ? ScriptedSession.find(
                connection, dialect, limits, lowersToReadCommitted, /* begins= */ false)
            : Optional.empty();
    if (session.isPresent()) {
      return Transaction.withScriptedSession(
          session.get(), dialect, TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS);
    }
    return lowersToReadCommitted
        ? Transaction.joinManagedAtReadCommitted(connection, dialect, limits)
        : Transaction.joinManaged(connection, dialect, setupStatements, limits);
  }

  /** Whether the commit, which is next, will itself fail if the messages have lost their rows. */
  private boolean tryCheckWithCommit(Transaction transaction) throws SQLException {
    if (transaction.findScriptedSession().isEmpty()) {
      return false;
    }
    Optional<SqlCondition> isRecorded =
        task.messageRecorder().recordExistenceCondition(transaction, newMessages);
    return isRecorded.isPresent() && CombinedCommit.tryEndSession(transaction, isRecorded.get());
  }

  private void throwIfFailed(@Nullable AttemptFailure detectedFailure) throws Exception {
    if (detectedFailure != null) {
      failure = detectedFailure;
      detectedFailure.rethrow();
    }
  }

  /**
   * Classifies an exception that the transaction manager threw, by the phase of the attempt and the
   * kind of SQL failure.
   */
  private AttemptFailure classifyThrown(Throwable thrown) {
    DatabaseInfo databaseInfo = inbox.transactions().cachedDatabaseInfo();
    if (failure != null && !(thrown instanceof IsolationRaised)) {
      return failure;
    }
    if (phase == TransactionPhase.CONNECT) {
      return new AttemptFailure(phase, DatabaseFailureKind.CONNECTION_BROKEN, thrown, databaseInfo);
    }
    Optional<AttemptFailure> refusal =
        phase == TransactionPhase.COMMIT && handlerCall != null
            ? handlerCall.findCommitRefusal(thrown)
            : Optional.empty();
    if (refusal.isPresent()) {
      return refusal.get();
    }
    SQLException sqlFailure = SqlFailureClassifier.findSqlException(thrown).orElse(null);
    return phase == TransactionPhase.COMMIT && databaseInfo != null && sqlFailure != null
        ? new AttemptFailure(
            phase,
            databaseInfo.dialect().errors().classifyCommitFailure(sqlFailure),
            thrown,
            databaseInfo)
        : AttemptFailure.classify(phase, thrown, databaseInfo);
  }
}
