// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.consumer.Postponed;
import io.bowline.engine.AtRisk;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Threads;
import io.bowline.engine.store.InboxFailureAction;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.engine.store.RequiredStore;
import io.bowline.engine.store.SerializationFailure;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.JakartaTransactions;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.IsolationSettingWork;
import io.bowline.jdbc.engine.deferred.SharedTransactionManager;
import io.bowline.jdbc.engine.sql.BorrowedConnection;
import io.bowline.jdbc.engine.sql.ConflictBackOff;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.Dialects;
import io.bowline.jdbc.engine.sql.GuardedConnection;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner.DatabaseInfo;
import io.bowline.jdbc.engine.sql.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.ManagedTransactionGuard;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.TransactionIntegrityCheck.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.UnsafeDatabase;
import io.bowline.jdbc.engine.sql.UnsupportedDatabase;
import io.bowline.machine.Machine;
import io.bowline.message.Received;
import io.bowline.producer.engine.warnings.DirectSendTracker;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the handler in the transaction that records the message, by its id or by the number of its
 * key. {@link InboxFailureAction} decides what happens after a failure. Thread-safe.
 */
public final class InboxTransactionRunner implements RequiredStore, AtRisk {
  private static final Logger log = LoggerFactory.getLogger(InboxTransactionRunner.class);

  /** How long a consumer's start waits for the check of the database: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final JdbcTransactionRunner transactions;
  private final String descriptionInErrors;
  private final Duration handlerTimeout;
  private final TransactionTimeouts timeouts;
  private final @Nullable ManagedTransactions manager;
  private final TransactionConflictTracker conflicts = new TransactionConflictTracker();
  private final LongAdder duplicateCount = new LongAdder();

  /** How many handlers are running inside their transactions. */
  private final AtomicInteger runningHandlers = new AtomicInteger();

  /** Records messages in the transaction of their effects. */
  public interface MessageRecorder {
    /**
     * Records that these messages take effect.
     *
     * @return the messages that take effect now, in their order
     */
    List<Received> recordAndReturnNewMessages(Transaction transaction, List<Received> messages)
        throws SQLException;

    /**
     * Returns a check that finds the record of these messages again, which shows that the
     * transaction was not rolled back. The check is run only in doubt. Empty if there is no record:
     * a rollback is then detected by other means, such as a savepoint.
     *
     * @param messages the new messages that were recorded: at least one
     */
    default Optional<NoRollbackEvidence> recordExistenceCheck(
        Transaction transaction, List<Received> messages) {
      return Optional.empty();
    }
  }

  /** Processes messages that were not processed before. */
  public interface NewMessageHandler {
    void process(List<Received> newMessages, Connection connection) throws Exception;
  }

  private record ProcessingTask(
      List<Received> messages, MessageRecorder messageRecorder, NewMessageHandler work) {}

  /**
   * One attempt that failed.
   *
   * @param databaseInfo where the database is, if that is known
   * @param handlerTimedOut whether the handler had run for as long as the timeout
   * @param observedFailure what ended the transaction, if the handler's connection has shown that
   */
  private record AttemptFailure(
      TransactionPhase phase,
      DatabaseFailureKind kind,
      Throwable thrown,
      @Nullable DatabaseInfo databaseInfo,
      boolean handlerTimedOut,
      @Nullable SQLException observedFailure) {
    AttemptFailure(
        TransactionPhase phase,
        DatabaseFailureKind kind,
        Throwable thrown,
        @Nullable DatabaseInfo databaseInfo) {
      this(phase, kind, thrown, databaseInfo, false, null);
    }

    boolean isSerializationFailure() {
      return databaseInfo != null
          && TransactionConflictTracker.isSerializationFailure(
              databaseInfo.dialect(), Objects.requireNonNullElse(observedFailure, thrown));
    }
  }

  /**
   * @param transactions provides connections
   * @param descriptionInErrors where messages are recorded, for error messages: {@code "The inbox
   *     in table bowline_inbox"}
   * @param manager begins and ends the transactions; null if this class does
   */
  public InboxTransactionRunner(
      JdbcTransactionRunner transactions,
      String descriptionInErrors,
      Duration handlerTimeout,
      @Nullable ManagedTransactions manager) {
    this.transactions = transactions;
    this.descriptionInErrors = descriptionInErrors;
    this.manager = manager;
    this.handlerTimeout = handlerTimeout;
    this.timeouts = TransactionTimeouts.ofHandler(handlerTimeout);
  }

  @Override
  public String name() {
    return "database";
  }

  @Override
  public void probe() {
    transactions.run("Asking for the time", Transaction::queryNowMillis);
  }

  @Override
  public boolean canShareTransactions() {
    DatabaseInfo databaseInfo = transactions.cachedDatabaseInfo();
    return manager instanceof SharedTransactionManager
        && databaseInfo != null
        && databaseInfo.dialect().equals(Dialects.POSTGRESQL);
  }

  @Override
  public boolean hasTransactionManager() {
    return manager != null;
  }

  @Override
  public List<String> risks() {
    return transactions.unsafeSettingWarnings();
  }

  /**
   * Checks that the database is set up safely. If it does not answer in time, the first message's
   * transaction repeats the check.
   */
  @Override
  public void checkAtStart() {
    if (transactions.cachedDatabaseInfo() != null && !(manager instanceof JakartaTransactions)) {
      return;
    }
    RuntimeException unsafe =
        Threads.runCheckWithTimeout(
                "bowline-database-check", START_CHECK_TIMEOUT, this::findUnsafeSetup)
            .orElse(null);
    if (unsafe != null) {
      throw new IllegalStateException(
          descriptionInErrors + " is not started. " + unsafe.getMessage(), unsafe);
    }
  }

  private Optional<RuntimeException> findUnsafeSetup() throws Exception {
    try {
      probe();
      if (manager instanceof JakartaTransactions) {
        // An empty transaction refuses a pool that is not enlisted.
        manager.run(timeouts.networkTimeout(), connection -> {});
      }
      return Optional.empty();
    } catch (UnsafeDatabase | UnsupportedDatabase unsafe) {
      return Optional.of(unsafe);
    }
  }

  /**
   * Whether a database outage could explain why the consumer makes no progress. That is so only
   * while no handler runs. Calls that only wait for a connection count as running for the consumer,
   * but not here.
   */
  @Override
  public boolean couldOutageExplainStall(StalledConsumerState stall) {
    return runningHandlers.get() == 0;
  }

  /** How many duplicates were received. */
  public long duplicateCount() {
    return duplicateCount.sum();
  }

  /**
   * Processes those of the messages that were not processed before.
   *
   * @throws Postponed if the database is not available
   * @throws Exception the handler's
   */
  public void processOnce(
      List<Received> messages, MessageRecorder messageRecorder, NewMessageHandler work)
      throws Exception {
    ProcessingTask task = new ProcessingTask(messages, messageRecorder, work);
    long startNanos = System.nanoTime();
    for (int attempt = 1; ; attempt++) {
      AttemptFailure failure = runAttempt(task);
      if (failure == null) {
        conflicts.recordSuccess(messages, attempt - 1, System.nanoTime());
        return;
      }
      if (failure.phase == TransactionPhase.COMMIT
          && failure.kind == DatabaseFailureKind.CONNECTION_BROKEN) {
        reportToConsumer(failure); // if the commit hangs, the next attempt only sees its locks
      }
      if (failure.handlerTimedOut && failure.kind == DatabaseFailureKind.CONNECTION_BROKEN) {
        failTimedOutCallUnlessRecorded(task, failure, attempt);
        return;
      }
      Duration sinceFirstAttempt = Duration.ofNanos(System.nanoTime() - startNanos);
      if (isConflict(failure)) {
        pauseBeforeRetryOrThrow(messages, failure, attempt, sinceFirstAttempt);
        continue;
      }
      switch (InboxFailureAction.of(failure.phase, failure.kind, attempt, sinceFirstAttempt)) {
        case REPEAT ->
            log.debug("{} is repeated after attempt {}", messages, attempt, failure.thrown);
        case POSTPONE -> throw reportAndCreatePostponed(failure, attempt);
        case THROW -> rethrow(failure.thrown);
      }
    }
  }

  /**
   * Whether the handler's transaction has lost a conflict with another transaction, or did not get
   * a lock.
   */
  private static boolean isConflict(AttemptFailure failure) {
    return (failure.phase == TransactionPhase.HANDLER || failure.phase == TransactionPhase.COMMIT)
        && (failure.kind == DatabaseFailureKind.CONFLICT
            || (failure.kind == DatabaseFailureKind.OTHER
                && TransactionConflictTracker.isFrameworkConflict(failure.thrown)))
        && !(failure.thrown instanceof TransactionIntegrityCheck.Ended)
        && !TransactionConflictTracker.isOutcomeChosenByHandler(failure.thrown);
  }

  /** Pauses after a conflict, or throws if this call may not repeat its transaction. */
  private void pauseBeforeRetryOrThrow(
      List<Received> messages, AttemptFailure conflict, int attempt, Duration sinceFirstAttempt)
      throws Exception {
    long now = System.nanoTime();
    if (TransactionConflictTracker.isConfiguredAsFatal(
        conflict.thrown, conflict.kind == DatabaseFailureKind.CONFLICT)) {
      rethrow(conflict.thrown);
    } else if (attempt < conflicts.maxTransactionAttempts(messages, now)
        && sinceFirstAttempt.compareTo(InboxFailureAction.RETRY_WINDOW) < 0) {
      log.debug("{} is repeated after conflict {}", messages, attempt, conflict.thrown);
      Threads.pause(Machine.REAL, ConflictBackOff.randomPauseAfter(attempt, Machine.REAL.random()));
    } else if (messages.size() == 1 && conflict.isSerializationFailure()) {
      // A long batch can lose for ever, and is split only after it has used its attempts.
      conflicts.recordSerializationFailure(messages);
      SerializationFailure cause = new SerializationFailure(conflict.thrown);
      throw new Postponed(
          "%s: the handler waits without using an attempt, after %s: %s"
              .formatted(descriptionInErrors, cause.getMessage(), conflict.thrown.getMessage()),
          cause);
    } else if (conflicts.tryPostpone(messages, now)) {
      throw new Postponed(
          ("%s: the handler keeps losing against other transactions, which uses no attempt for %d"
               + " s. If that is frequent, key the messages by the contested row, or lock it first."
               + " If the message is outdated, throw Unprocessable: %s")
              .formatted(
                  descriptionInErrors,
                  TransactionConflictTracker.MAX_POSTPONEMENT.toSeconds(),
                  conflict.thrown.getMessage()),
          conflict.thrown);
    } else {
      rethrow(conflict.thrown);
    }
  }

  private @Nullable AttemptFailure runAttempt(ProcessingTask task) {
    try (DirectSendTracker.Scope sends = DirectSendTracker.openScope()) {
      AttemptFailure failure =
          manager == null ? runOwnTransaction(task) : runManagedTransaction(manager, task);
      if (failure == null) {
        sends.markCommitted();
      }
      return failure;
    }
  }

  /**
   * Ends a handler call whose connection was closed after the timeout. A retry would be cut off
   * too, so the call fails, unless the messages turn out to be recorded as processed or the
   * database is unavailable.
   */
  private void failTimedOutCallUnlessRecorded(
      ProcessingTask task, AttemptFailure timeoutFailure, int attempt) throws SQLTimeoutException {
    SQLTimeoutException timeoutError =
        new SQLTimeoutException(
            ("%s: the handler of %s ran for longer than the timeout of %d ms, and its connection"
                 + " was closed, so its changes were rolled back. Shorten the handler, or raise the"
                 + " timeout")
                .formatted(
                    descriptionInErrors,
                    describeMessages(task.messages),
                    handlerTimeout.toMillis()),
            timeoutFailure.thrown);
    NewMessageHandler failIfNotRecorded =
        (newMessages, connection) -> {
          throw timeoutError;
        };
    AttemptFailure checkFailure =
        runAttempt(new ProcessingTask(task.messages, task.messageRecorder, failIfNotRecorded));
    if (checkFailure == null) {
      return;
    }
    // A statement that was cut off may still run in the server, and keep the record locked.
    boolean recordStillLocked =
        timeoutFailure.phase == TransactionPhase.HANDLER
            && checkFailure.phase == TransactionPhase.BEFORE_HANDLER
            && (checkFailure.kind == DatabaseFailureKind.CONFLICT
                || checkFailure.thrown instanceof SQLTimeoutException);
    if (checkFailure.phase == TransactionPhase.HANDLER || recordStillLocked) {
      HandlerCallContext.recordPossibleLockWait();
      throw timeoutError;
    }
    throw reportAndCreatePostponed(checkFailure, attempt + 1);
  }

  /** Reports to the consumer why a transaction of its own could not record a message. */
  public void reportRecordingFailure(Throwable thrown) {
    reportToConsumer(
        classifyFailure(
            TransactionPhase.BEFORE_HANDLER, thrown, transactions.cachedDatabaseInfo()));
  }

  /**
   * Reports a failure of the database to the consumer. A conflict or a wait for a lock is reported
   * as such: it concerns one row, and an operator must look for the other transaction.
   */
  private static void reportToConsumer(AttemptFailure failure) {
    SQLException cause =
        failure.observedFailure != null
            ? failure.observedFailure
            : SqlFailureClassifier.findSqlException(failure.thrown).orElse(null);
    boolean waitedForLock =
        failure.kind == DatabaseFailureKind.OTHER
            && cause != null
            && LockWaitTimeout.isCancelledStatement(cause);
    if (failure.kind == DatabaseFailureKind.CONFLICT || waitedForLock) {
      HandlerCallContext.recordPossibleLockWait();
    } else if (!(failure.thrown instanceof Postponed)) {
      HandlerCallContext.recordDatabaseFailure(
          cause == null
              ? failure.thrown.getClass().getName()
              : SqlFailureClassifier.describeWithoutMessage(cause));
    }
  }

  private Postponed reportAndCreatePostponed(AttemptFailure failure, int attempt) {
    reportToConsumer(failure);
    String problem =
        switch (failure.phase) {
          case CONNECT -> "the data source returned no connection";
          case BEFORE_HANDLER -> "the message could not be recorded";
          case HANDLER -> "the database failed during the handler";
          case COMMIT -> "the commit failed, or its answer did not arrive";
        };
    String address =
        failure.databaseInfo == null ? "the database" : failure.databaseInfo.redactedAddress();
    return new Postponed(
        "%s at %s: %s, attempt %d of at most %d: %s"
            .formatted(
                descriptionInErrors,
                address,
                problem,
                attempt,
                InboxFailureAction.MAX_ATTEMPTS,
                failure.thrown.getMessage() + SqlFailureClassifier.adviceFor(failure.thrown)),
        failure.thrown);
  }

  private static void rethrow(Throwable thrown) throws Exception {
    if (thrown instanceof Error error) {
      throw error;
    }
    throw (Exception) thrown;
  }

  private @Nullable AttemptFailure runOwnTransaction(ProcessingTask task) {
    Connection connection;
    try {
      connection = transactions.openConnection();
    } catch (SQLException | RuntimeException failure) {
      return new AttemptFailure(
          TransactionPhase.CONNECT,
          DatabaseFailureKind.CONNECTION_BROKEN,
          failure,
          transactions.cachedDatabaseInfo());
    }
    BorrowedConnection borrowed;
    try {
      borrowed = transactions.beginOn(connection, timeouts);
    } catch (SQLException | RuntimeException failure) {
      return classifyFailure(
          TransactionPhase.BEFORE_HANDLER, failure, transactions.cachedDatabaseInfo());
    }
    DatabaseInfo databaseInfo = Objects.requireNonNull(transactions.cachedDatabaseInfo());
    try {
      AttemptFailure failure =
          recordHandleAndCommit(connection, borrowed.transaction(), databaseInfo, task);
      if (failure != null) {
        transactions.rollBackAfterFailure(borrowed, failure.thrown);
      }
      return failure;
    } catch (Throwable unexpected) {
      transactions.rollBackAfterFailure(borrowed, unexpected);
      throw unexpected;
    } finally {
      borrowed.restoreAndClose();
    }
  }

  private @Nullable AttemptFailure recordHandleAndCommit(
      Connection connection,
      Transaction transaction,
      DatabaseInfo databaseInfo,
      ProcessingTask task) {
    List<Received> newMessages;
    try {
      newMessages = recordMessages(transaction, task);
    } catch (SQLException | RuntimeException failure) {
      return classifyFailure(TransactionPhase.BEFORE_HANDLER, failure, databaseInfo);
    }
    int skipped = task.messages.size() - newMessages.size();
    if (newMessages.isEmpty()) {
      HandlerCallContext.recordHandlerSkipped();
      return commit(connection, databaseInfo, skipped);
    }
    HandlerInvocation call =
        new HandlerInvocation(connection, databaseInfo, newMessages, task, NoRollbackEvidence.NONE);
    AttemptFailure failure = call.callHandler();
    failure = failure == null ? call.verifyTransaction() : failure;
    failure = failure == null ? commit(connection, databaseInfo, skipped) : failure;
    return failure == null ? null : call.withObservations(failure);
  }

  private @Nullable AttemptFailure commit(
      Connection connection, DatabaseInfo databaseInfo, int skippedDuplicates) {
    try {
      connection.commit();
    } catch (SQLException failure) {
      DatabaseFailureKind kind =
          SqlFailureClassifier.classifyCommitFailure(databaseInfo.dialect(), failure);
      return new AttemptFailure(TransactionPhase.COMMIT, kind, failure, databaseInfo);
    }
    duplicateCount.add(skippedDuplicates);
    return null;
  }

  /** Records the messages. That waits for another transaction that has recorded one of them. */
  private List<Received> recordMessages(Transaction transaction, ProcessingTask task)
      throws SQLException {
    long startNanos = System.nanoTime();
    try {
      transaction.applyHandlerSettings(timeouts);
      List<Received> newMessages =
          task.messageRecorder.recordAndReturnNewMessages(transaction, task.messages);
      // Recording the messages may have needed no statement.
      transaction.flushDeferredStatements();
      return newMessages;
    } catch (SQLException failure) {
      if (!LockWaitTimeout.isTimeout(
          transaction.dialect(),
          failure,
          startNanos,
          JdbcTransactionRunner.STATEMENT_TIMEOUT_SECONDS)) {
        throw failure;
      }
      throw new SQLTimeoutException(
          ("recording %s did not end within %d s, probably because another open transaction is"
                  + " processing the same message or key. The database says: %s")
              .formatted(
                  describeMessages(task.messages),
                  JdbcTransactionRunner.STATEMENT_TIMEOUT_SECONDS,
                  failure.getMessage()),
          failure.getSQLState(),
          failure.getErrorCode(),
          failure);
    }
  }

  private static String describeMessages(List<Received> messages) {
    return RowKey.summarizeNames(
        messages.stream()
            .map(
                message ->
                    "message "
                        + message.id()
                        + message.key().map(key -> " of key " + key).orElse(""))
            .toList());
  }

  private @Nullable AttemptFailure runManagedTransaction(
      ManagedTransactions transactionManager, ProcessingTask task) {
    ManagedAttempt attempt = new ManagedAttempt(transactionManager, task);
    try {
      ManagedTransactionGuard.runInTransaction(
          transactionManager, timeouts.networkTimeout(), attempt);
      if (!transactionManager.isConformant()) {
        attempt.requireCommitted();
      }
      duplicateCount.add((long) task.messages.size() - attempt.newMessages.size());
      if (attempt.newMessages.isEmpty()) {
        HandlerCallContext.recordHandlerSkipped();
      }
      return null;
    } catch (Throwable thrown) { // the manager may throw whatever a handler throws
      AttemptFailure failure = attempt.classifyThrown(thrown);
      if (!transactionManager.isConformant() && failure.phase == TransactionPhase.HANDLER) {
        attempt.logIfRecordedDespiteFailure();
      }
      return attempt.handlerCall == null ? failure : attempt.handlerCall.withObservations(failure);
    }
  }

  /** One attempt in a transaction of a manager. For one thread. */
  private final class ManagedAttempt implements ManagedTransactions.Work, IsolationSettingWork {
    private final ManagedTransactions transactionManager;
    private final ProcessingTask task;
    private TransactionPhase phase = TransactionPhase.CONNECT;
    private List<Received> newMessages = List.of();
    private @Nullable HandlerInvocation handlerCall;
    private @Nullable AttemptFailure failure;
    private @Nullable Integer isolationLevel;
    private boolean lowersToReadCommitted;

    ManagedAttempt(ManagedTransactions transactionManager, ProcessingTask task) {
      this.transactionManager = transactionManager;
      this.task = task;
    }

    @Override
    public void recordIsolationLevel(int level) {
      isolationLevel = level;
    }

    @Override
    public boolean canLowerToReadCommitted() {
      DatabaseInfo databaseInfo = transactions.cachedDatabaseInfo();
      return databaseInfo != null && Dialects.isMysql(databaseInfo.dialect());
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
      DatabaseInfo databaseInfo = transactions.cachedDatabaseInfo();
      if (databaseInfo != null
          && databaseInfo.dialect().canSendIsolationLevelWithQuery(connection)) {
        recordAndHandle(connection, List.of(setIsolationLevelSql));
      } else {
        Dialect.execute(connection, setIsolationLevelSql);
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
      boolean checksTables = transactions.cachedDatabaseInfo() == null;
      DatabaseInfo databaseInfo = transactions.detectDatabaseInfo(connection);
      Transaction transaction =
          lowersToReadCommitted
              ? Transaction.joinManagedAtReadCommitted(
                  connection, databaseInfo.dialect(), timeouts.idleTimeout())
              : Transaction.joinManaged(
                  connection, databaseInfo.dialect(), setupStatements, timeouts.idleTimeout());
      if (isolationLevel != null) {
        transaction.recordIsolationLevel(isolationLevel);
      }
      try {
        if (checksTables) {
          transaction.abortIfReadsStartedSnapshot();
        }
        NoRollbackEvidence transactionAliveFlag = transaction.raiseTransactionAliveFlag();
        newMessages = recordMessages(transaction, task);
        if (newMessages.isEmpty()) {
          phase = TransactionPhase.COMMIT;
          return;
        }
        phase = TransactionPhase.HANDLER;
        HandlerInvocation invocation =
            new HandlerInvocation(
                connection, databaseInfo, newMessages, task, transactionAliveFlag);
        if (lowersToReadCommitted) {
          invocation.guardedConnection.reportReadCommitted();
        }
        handlerCall = invocation;
        throwIfFailed(invocation.callHandler());
        transactionManager.beforeCommit(connection, same -> verifyBeforeCommit(invocation));
      } catch (Throwable thrown) {
        // A driver omits the rollback of a transaction that has not started, whose level the
        // application's next one would then get.
        boolean mayLeaveLevel = lowersToReadCommitted && phase == TransactionPhase.BEFORE_HANDLER;
        if (mayLeaveLevel || !transactionManager.isConformant()) {
          rollBack(connection);
        }
        transactions.discardConnectionIfServerReadOnly(
            transactionManager, connection, databaseInfo.dialect(), thrown);
        throw thrown;
      } finally {
        transactionManager.afterCompletion(transaction::restoreSessionSettingsOrAbort);
      }
    }

    /**
     * Rolls back, because the retry of a failed message would be skipped if the manager committed
     * its record. Uses SQL, since a managed connection may refuse {@code rollback()}.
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
    void requireCommitted() throws Exception {
      throwIfFailed(failure);
      if (newMessages.isEmpty()) {
        return;
      }
      phase = TransactionPhase.COMMIT;
      ManagedTransactionGuard.runInTransaction(
          transactionManager, timeouts.networkTimeout(), this::requireMessagesRecorded);
    }

    private Optional<NoRollbackEvidence> recordExistenceCheck(Connection connection)
        throws SQLException {
      Transaction transaction =
          new Transaction(connection, transactions.detectDialectAndCheckTables(connection));
      return task.messageRecorder.recordExistenceCheck(transaction, newMessages);
    }

    /**
     * Logs if the messages of a failed call are recorded after its rollback, since their retry is
     * then skipped. It only logs, because another member may have processed them meanwhile.
     */
    void logIfRecordedDespiteFailure() {
      try {
        ManagedTransactionGuard.runInTransaction(
            transactionManager, timeouts.networkTimeout(), this::logIfRecorded);
      } catch (Exception unknown) {
        log.debug("Whether {} was rolled back is not known", newMessages, unknown);
      }
    }

    private void logIfRecorded(Connection connection) throws SQLException {
      Optional<NoRollbackEvidence> recordEvidence = recordExistenceCheck(connection);
      if (recordEvidence.isPresent() && recordEvidence.get().exists()) {
        log.error(
            "{}: the handler of {} failed, but the record is still there after the rollback, so a"
                + " retry is skipped as a duplicate. Either another member has processed it"
                + " meanwhile, or something has committed the transaction during the handler, such"
                + " as a repository with a transaction manager of its own. The effect is then"
                + " incomplete: check it. {} must begin the transaction that the handler's code"
                + " joins{}",
            descriptionInErrors,
            LogSafeText.escape(describeMessages(newMessages)),
            ManagedTransactionGuard.describeManager(transactionManager),
            ManagedTransactionGuard.FAULTY_MANAGER_ADVICE);
      }
    }

    private void requireMessagesRecorded(Connection connection) throws SQLException {
      Optional<NoRollbackEvidence> recordEvidence = recordExistenceCheck(connection);
      if (recordEvidence.isPresent() && !recordEvidence.get().exists()) {
        throw new IllegalStateException(
            ("%s returned normally, but has not committed the changes of %s. The handler may have"
                    + " caught an exception that marked the transaction for rollback%s")
                .formatted(
                    ManagedTransactionGuard.describeManager(transactionManager),
                    describeMessages(newMessages),
                    ManagedTransactionGuard.FAULTY_MANAGER_ADVICE));
      }
    }

    /**
     * Checks that the transaction is intact, and enters the commit phase. Whatever the manager runs
     * earlier, such as callbacks, counts as part of the handler.
     */
    private void verifyBeforeCommit(HandlerInvocation finishedCall) throws Exception {
      throwIfFailed(finishedCall.verifyTransaction());
      phase = TransactionPhase.COMMIT;
    }

    private void throwIfFailed(@Nullable AttemptFailure detectedFailure) throws Exception {
      if (detectedFailure != null) {
        failure = detectedFailure;
        rethrow(detectedFailure.thrown);
      }
    }

    /**
     * Classifies an exception that the transaction manager threw, by the phase of the attempt and
     * the kind of SQL failure.
     */
    AttemptFailure classifyThrown(Throwable thrown) {
      DatabaseInfo databaseInfo = transactions.cachedDatabaseInfo();
      if (failure != null) {
        return failure;
      }
      if (phase == TransactionPhase.CONNECT) {
        return new AttemptFailure(
            phase, DatabaseFailureKind.CONNECTION_BROKEN, thrown, databaseInfo);
      }
      SQLException sqlFailure = SqlFailureClassifier.findSqlException(thrown).orElse(null);
      return phase == TransactionPhase.COMMIT && databaseInfo != null && sqlFailure != null
          ? new AttemptFailure(
              phase,
              SqlFailureClassifier.classifyCommitFailure(databaseInfo.dialect(), sqlFailure),
              thrown,
              databaseInfo)
          : classifyFailure(phase, thrown, databaseInfo);
    }
  }

  /** One call of the handler. Its methods return null unless the attempt has failed. */
  private final class HandlerInvocation {
    private final Connection connection;
    private final DatabaseInfo databaseInfo;
    private final List<Received> newMessages;
    private final NewMessageHandler work;
    private final boolean hasMessageRecordRow;
    private final TransactionIntegrityCheck transactionCheck;
    private final GuardedConnection guardedConnection;
    private final long startNanos = System.nanoTime();

    /** How long the handler ran; null while it runs, or callbacks of a manager do. */
    private @Nullable Duration handlerDuration;

    /**
     * @param transactionAliveFlag shows without a round trip that the transaction goes on; if it
     *     does not, the record of the messages is read
     */
    HandlerInvocation(
        Connection connection,
        DatabaseInfo databaseInfo,
        List<Received> newMessages,
        ProcessingTask task,
        NoRollbackEvidence transactionAliveFlag) {
      Dialect dialect = databaseInfo.dialect();
      Optional<NoRollbackEvidence> recordEvidence =
          task.messageRecorder.recordExistenceCheck(
              new Transaction(connection, dialect), newMessages);
      this.connection = connection;
      this.databaseInfo = databaseInfo;
      this.newMessages = newMessages;
      this.work = task.work;
      this.hasMessageRecordRow = recordEvidence.isPresent();
      this.transactionCheck =
          recordEvidence
              .map(
                  evidence ->
                      TransactionIntegrityCheck.withRowEvidence(
                          connection, dialect, transactionAliveFlag.or(evidence)))
              .orElseGet(
                  () ->
                      TransactionIntegrityCheck.withMarkEvidence(
                          connection, dialect, "bowline_inbox"));
      this.guardedConnection =
          GuardedConnection.forHandler(connection, dialect, transactionCheck, manager != null);
    }

    @Nullable AttemptFailure callHandler() {
      runningHandlers.incrementAndGet();
      try {
        if (manager != null) {
          transactionCheck.beforeUnobservedAccess();
        }
        work.process(newMessages, guardedConnection.connectionProxy());
        if (manager != null) {
          // The manager may refuse the commit without saying why.
          transactionCheck.verifyNotAborted();
        }
        return null;
      } catch (Throwable thrown) {
        // Nothing may be committed, whatever the handler has thrown.
        handlerDuration = elapsed();
        return classifyHandlerException(thrown);
      } finally {
        runningHandlers.decrementAndGet();
        guardedConnection.invalidate();
      }
    }

    private Duration elapsed() {
      return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /**
     * Returns a copy of the failure that says whether the handler had run for as long as its
     * timeout, and which failure its connection has shown.
     */
    AttemptFailure withObservations(AttemptFailure failure) {
      boolean handlerTimedOut =
          (handlerDuration == null ? elapsed() : handlerDuration).compareTo(handlerTimeout) >= 0;
      return new AttemptFailure(
          failure.phase,
          failure.kind,
          failure.thrown,
          failure.databaseInfo,
          handlerTimedOut,
          transactionCheck.fatalFailure());
    }

    /**
     * Classifies an exception that the handler threw. An SQL exception of another database says
     * nothing about the inbox's transaction. With a transaction manager it is unknown which
     * database threw it, so it is attributed to the inbox's database.
     */
    private AttemptFailure classifyHandlerException(Throwable thrown) {
      SQLException fatal = transactionCheck.fatalFailure();
      if (fatal != null) {
        return new AttemptFailure(
            TransactionPhase.HANDLER,
            SqlFailureClassifier.classify(databaseInfo.dialect(), fatal),
            thrown,
            databaseInfo);
      }
      boolean isOfInboxDatabase =
          manager != null
              || SqlFailureClassifier.findSqlException(thrown)
                  .filter(guardedConnection::isLastFailure)
                  .isPresent();
      AttemptFailure failure =
          isOfInboxDatabase
              ? classifyFailure(TransactionPhase.HANDLER, thrown, databaseInfo)
              : new AttemptFailure(
                  TransactionPhase.HANDLER, DatabaseFailureKind.OTHER, thrown, databaseInfo);
      // An SQL state shows that the database has answered. A pool may close an intact
      // connection after such an error.
      boolean databaseAnswered =
          isOfInboxDatabase
              && SqlFailureClassifier.findSqlException(thrown)
                  .map(SQLException::getSQLState)
                  .isPresent();
      return failure.kind == DatabaseFailureKind.OTHER && !databaseAnswered && isConnectionBroken()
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
        return !connection.isValid(JdbcTransactionRunner.STATEMENT_TIMEOUT_SECONDS);
      } catch (SQLException | RuntimeException refused) {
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

    @Nullable AttemptFailure verifyTransaction() {
      handlerDuration = elapsed();
      try {
        transactionCheck.verifyIntact();
        return null;
      } catch (TransactionIntegrityCheck.Ended ended) {
        // The transaction may have ended by a commit, which a retry would not notice without a
        // row for the message.
        DatabaseFailureKind kind =
            hasMessageRecordRow ? DatabaseFailureKind.CONFLICT : DatabaseFailureKind.OTHER;
        return new AttemptFailure(TransactionPhase.HANDLER, kind, ended, databaseInfo);
      } catch (SQLException | RuntimeException failure) {
        return classifyFailure(TransactionPhase.HANDLER, failure, databaseInfo);
      }
    }
  }

  private static AttemptFailure classifyFailure(
      TransactionPhase phase, Throwable failure, @Nullable DatabaseInfo databaseInfo) {
    DatabaseFailureKind kind =
        databaseInfo == null
            ? DatabaseFailureKind.OTHER
            : SqlFailureClassifier.findSqlException(failure)
                .map(
                    sqlFailure -> SqlFailureClassifier.classify(databaseInfo.dialect(), sqlFailure))
                .orElse(DatabaseFailureKind.OTHER);
    return new AttemptFailure(phase, kind, failure, databaseInfo);
  }
}
