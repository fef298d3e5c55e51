// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.AtRisk;
import io.bowline.engine.ConflictBackOff;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.store.InboxFailureAction;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.engine.store.RequiredStore;
import io.bowline.engine.store.SerializationFailure;
import io.bowline.engine.store.TransactionScope;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.CommitBlocker;
import io.bowline.jdbc.engine.deferred.SharedTransactionManager;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.DatabaseInfo;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.message.Received;
import io.bowline.producer.engine.caller.UncommittedSends;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the handler in the transaction that records the message, by its id or by the number of its
 * key, and repeats that attempt or gives up. {@link TransactionConflictTracker} decides what
 * happens after a conflict, and {@link InboxFailureAction} after any other failure. Thread-safe.
 */
public final class InboxTransactionRunner implements RequiredStore, AtRisk {
  private static final Logger log = LoggerFactory.getLogger(InboxTransactionRunner.class);

  private final InboxContext inbox;

  private final @Nullable ManagedTransactions manager;
  private final TransactionConflictTracker conflicts = new TransactionConflictTracker();

  /**
   * @param transactions provides connections
   * @param descriptionInErrors where messages are recorded, for error messages: {@code "The inbox
   *     in table bowline_inbox"}
   * @param manager begins and ends the transactions; null if Bowline does
   */
  public InboxTransactionRunner(
      JdbcTransactionRunner transactions,
      String descriptionInErrors,
      Duration handlerTimeout,
      @Nullable ManagedTransactions manager) {
    this.inbox = new InboxContext(transactions, descriptionInErrors, handlerTimeout);
    this.manager = manager;
  }

  @Override
  public String name() {
    return "database";
  }

  @Override
  public void probe() {
    inbox.probeDatabase();
  }

  @Override
  public boolean canShareTransactions() {
    DatabaseInfo databaseInfo = inbox.transactions().cachedDatabaseInfo();
    return manager instanceof SharedTransactionManager
        && databaseInfo != null
        && CommitBlocker.supportsDialect(databaseInfo.dialect());
  }

  @Override
  public boolean hasTransactionManager() {
    return manager != null;
  }

  @Override
  public List<String> risks() {
    return inbox.transactions().unsafeSettingWarnings();
  }

  @Override
  public void checkAtStart() {
    new InboxStartCheck(inbox, manager).run();
  }

  /**
   * Whether a database outage could explain why the consumer makes no progress. That is so only
   * while no handler runs. Calls that only wait for a connection count as running for the consumer,
   * but not here.
   */
  @Override
  public boolean couldOutageExplainStall(StalledConsumerState stall) {
    return inbox.runningHandlers().get() == 0;
  }

  /** How many duplicates were received. */
  public long duplicateCount() {
    return inbox.duplicateCount().sum();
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
    processOnce(new ProcessingTask(messages, messageRecorder, work), null);
  }

  InboxContext context() {
    return inbox;
  }

  /**
   * @param opening that of the first attempt; null for none
   */
  void processOnce(ProcessingTask task, @Nullable InboxOpening opening) throws Exception {
    inbox.earlyCommits().refuseIfIncomplete(task.messages());
    UncommittedSends.runAttempts(() -> {
      runAttempts(task, manager == null || manager.isConformant() ? opening : null);
      return true;
    });
  }

  /** A failure counts against a message only if recording it in the usual way shows it as new. */
  private @Nullable AttemptFailure runAttemptWith(InboxOpening opening, ProcessingTask task) {
    MessageRecorder recorder = task.messageRecorder();
    AttemptFailure failure = runAttempt(task, opening);
    if (failure == null || opening.state() == InboxOpening.State.SETTLED) {
      return failure;
    }
    if (opening.state() == InboxOpening.State.REFUSED) {
      inbox.databaseFailureCount().increment();
      var _ = recorder.awaitRepetition();
      return runAttempt(task);
    }
    if (failure.kind() == DatabaseFailureKind.CONNECTION_BROKEN) {
      return failure; // which always leads to another attempt
    }
    NewMessageHandler failIfNew =
        (_, _) -> {
          throw new CancellationException();
        };
    AttemptFailure check = runAttempt(new ProcessingTask(task.messages(), recorder, failIfNew));
    return check != null && check.phase() == TransactionPhase.HANDLER ? failure : check;
  }

  private void runAttempts(ProcessingTask task, @Nullable InboxOpening opening) throws Exception {
    List<Received> messages = task.messages();
    long startNanos = System.nanoTime();
    for (int attempt = 1; ; attempt++) {
      AttemptFailure failure =
          attempt == 1 && opening != null ? runAttemptWith(opening, task) : runAttempt(task);
      while (failure != null && task.messageRecorder().awaitRepetition()) {
        failure = runAttempt(task);
      }
      if (failure == null) {
        conflicts.recordSuccess(messages, attempt - 1, System.nanoTime());
        return;
      }
      if (failure.phase() == TransactionPhase.BEFORE_HANDLER
          && failure.thrown() instanceof Unprocessable refusedByInbox) {
        throw refusedByInbox;
      }
      if (failure.phase() == TransactionPhase.COMMIT
          && failure.kind() == DatabaseFailureKind.CONNECTION_BROKEN) {
        failure.reportToConsumer(); // if the commit hangs, the next attempt only sees its locks
      }
      if (failure.handlerTimedOut() && failure.kind() == DatabaseFailureKind.CONNECTION_BROKEN) {
        failTimedOutCallUnlessRecorded(task, failure, attempt);
        return;
      }
      Duration sinceFirstAttempt = Duration.ofNanos(System.nanoTime() - startNanos);
      if (failure.isConflict()) {
        pauseBeforeRetryOrThrow(messages, failure, attempt, sinceFirstAttempt);
        continue;
      }
      switch (InboxFailureAction.of(failure.phase(), failure.kind(), attempt, sinceFirstAttempt)) {
        case REPEAT ->
            log.debug("{} is repeated after attempt {}", messages, attempt, failure.thrown());
        case POSTPONE -> throw reportAndCreatePostponed(failure, attempt);
        case THROW -> failure.rethrow();
      }
    }
  }

  /** Pauses after a conflict, or throws if this call may not repeat its transaction. */
  private void pauseBeforeRetryOrThrow(
      List<Received> messages, AttemptFailure conflict, int attempt, Duration sinceFirstAttempt)
      throws Exception {
    long now = System.nanoTime();
    if (TransactionConflictTracker.isConfiguredAsFatal(
        conflict.thrown(), conflict.kind() == DatabaseFailureKind.CONFLICT)) {
      conflict.rethrow();
    } else if (attempt < conflicts.maxTransactionAttempts(messages, now)
        && sinceFirstAttempt.compareTo(InboxFailureAction.RETRY_WINDOW) < 0) {
      log.debug("{} is repeated after conflict {}", messages, attempt, conflict.thrown());
      Threads.pause(Machine.REAL, ConflictBackOff.randomPauseAfter(attempt, Machine.REAL.random()));
    } else if (conflict.isLockTimeout()) {
      conflicts.recordUnlimitedPostponement(messages);
      HandlerCallContext.recordPossibleLockWait();
      throw new Postponed(
          ("%s: the handler waits for a lock that another open transaction holds, which uses no"
                  + " attempt. If that lasts, end that transaction: %s")
              .formatted(inbox.descriptionInErrors(), conflict.thrown().getMessage()),
          conflict.thrown());
    } else if (messages.size() == 1 && conflict.isSerializationFailure()) {
      // A long batch can lose for ever, and is split only after it has used its attempts.
      conflicts.recordUnlimitedPostponement(messages);
      SerializationFailure cause = new SerializationFailure(conflict.thrown());
      throw new Postponed(
          "%s: the handler waits without using an attempt, after %s: %s"
              .formatted(
                  inbox.descriptionInErrors(), cause.getMessage(), conflict.thrown().getMessage()),
          cause);
    } else if (conflicts.tryPostpone(messages, now)) {
      throw new Postponed(
          ("%s: the handler keeps losing against other transactions, which uses no attempt for %d"
               + " s. If that is frequent, key the messages by the contested row, or lock it first."
               + " If the message is outdated, throw Unprocessable: %s")
              .formatted(
                  inbox.descriptionInErrors(),
                  TransactionConflictTracker.MAX_POSTPONEMENT.toSeconds(),
                  conflict.thrown().getMessage()),
          conflict.thrown());
    } else {
      conflict.rethrow();
    }
  }

  private @Nullable AttemptFailure runAttempt(ProcessingTask task) {
    return runAttempt(task, null);
  }

  private @Nullable AttemptFailure runAttempt(ProcessingTask task, @Nullable InboxOpening opening) {
    AttemptFailure failure =
        TransactionScope.run(() ->
                Optional.ofNullable(
                    manager == null
                        ? new OwnTransactionAttempt(inbox, task, opening).run()
                        : new ManagedTransactionAttempt(inbox, manager, task, opening).run()))
            .orElse(null);
    if (failure == null) {
      task.messageRecorder().onCommitted(task.messages());
    } else if (failure.showsTroubleOfDatabase()) {
      inbox.databaseFailureCount().increment();
    }
    return failure;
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
                    inbox.descriptionInErrors(),
                    ProcessingTask.describeMessages(task.messages()),
                    inbox.handlerTimeout().toMillis()),
            timeoutFailure.thrown());
    NewMessageHandler failIfNotRecorded =
        (_, _) -> {
          throw timeoutError;
        };
    AttemptFailure checkFailure =
        runAttempt(new ProcessingTask(task.messages(), task.messageRecorder(), failIfNotRecorded));
    if (checkFailure == null) {
      return;
    }
    // A statement that was cut off may still run in the server, and keep the record locked.
    boolean recordStillLocked =
        timeoutFailure.phase() == TransactionPhase.HANDLER
            && checkFailure.phase() == TransactionPhase.BEFORE_HANDLER
            && (checkFailure.kind() == DatabaseFailureKind.CONFLICT
                || checkFailure.thrown() instanceof SQLTimeoutException);
    if (checkFailure.phase() == TransactionPhase.HANDLER || recordStillLocked) {
      HandlerCallContext.recordPossibleLockWait();
      throw timeoutError;
    }
    throw reportAndCreatePostponed(checkFailure, attempt + 1);
  }

  /** Reports to the consumer why a transaction of its own could not record a message. */
  public void reportRecordingFailure(Throwable thrown) {
    AttemptFailure.classify(
            TransactionPhase.BEFORE_HANDLER, thrown, inbox.transactions().cachedDatabaseInfo())
        .reportToConsumer();
  }

  private Postponed reportAndCreatePostponed(AttemptFailure failure, int attempt) {
    failure.reportToConsumer();
    String problem =
        switch (failure.phase()) {
          case CONNECT -> "the data source returned no connection";
          case BEFORE_HANDLER -> "the message could not be recorded";
          case HANDLER -> "the database failed during the handler";
          case COMMIT -> "the commit failed, or its answer did not arrive";
        };
    String address =
        failure.databaseInfo() == null ? "the database" : failure.databaseInfo().redactedAddress();
    return new Postponed(
        "%s at %s: %s, attempt %d of at most %d: %s"
            .formatted(
                inbox.descriptionInErrors(),
                address,
                problem,
                attempt,
                InboxFailureAction.MAX_ATTEMPTS,
                failure.thrown().getMessage() + SqlFailureClassifier.adviceFor(failure.thrown())),
        failure.thrown());
  }
}
