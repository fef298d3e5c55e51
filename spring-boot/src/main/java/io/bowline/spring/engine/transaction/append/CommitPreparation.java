// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.spring.engine.transaction.connection.JpaCommitHook;
import io.bowline.spring.engine.transaction.connection.JpaConnectionTakeoverGuard;
import io.bowline.spring.engine.transaction.connection.LocalTransaction;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Runs the last steps of a transaction of Spring: it sends staged messages, numbers rows, and runs
 * the check of an inbox. They must follow the last write, for which each kind of manager has
 * another callback. For the thread of the transaction.
 */
final class CommitPreparation {
  private final UnitOfWork unit;
  private final @Nullable TransactionExecution execution;
  private final @Nullable LocalTransaction local;
  private final RowNumbering rows;
  private Stage stage = Stage.NOTHING_DUE;
  private @Nullable Runnable inboxCheck;

  /** What Spring would only log, or Hibernate would wrap in types of its own. */
  private @Nullable RuntimeException hiddenFailure;

  /** The statements that complete a transaction's writes to its outboxes. */
  interface RowNumbering {
    /**
     * Numbers and verifies the rows.
     *
     * @param refusalTranslator returns what the commit throws if it has stored nothing
     */
    void numberAndVerify(Function<SQLException, @Nullable RuntimeException> refusalTranslator)
        throws SQLException;
  }

  private enum Stage {
    NOTHING_DUE,
    DUE_BEFORE_COMPLETION,

    /** No key may be locked while the commit waits for a broker. */
    ROWS_DUE_AFTER_SENDS
  }

  /**
   * @param execution null if the manager is no bean, and so has no listener
   * @param local null unless the manager is a bean, and commits a connection of its own
   */
  CommitPreparation(
      UnitOfWork unit,
      @Nullable TransactionExecution execution,
      @Nullable LocalTransaction local,
      RowNumbering rows) {
    this.unit = unit;
    this.execution = execution;
    this.local = local;
    this.rows = rows;
  }

  /** Has the inbox's check run after the last write; false if the manager does not allow that. */
  boolean trySetInboxCheck(Runnable check) {
    inboxCheck = local == null ? null : check;
    return local != null;
  }

  /**
   * JTA releases its connections after this callback, and a manager that is no bean has no other.
   */
  void onBeforeCommit() {
    if (local == null) {
      numberRows();
    } else {
      throwRefusal();
    }
    if (execution == null) {
      sendStagedMessages();
    } else if (local == null || local.jpa() == null) {
      stage = Stage.DUE_BEFORE_COMPLETION;
    }
  }

  /**
   * Runs after all callbacks that may append, and before those that reset the session. Spring calls
   * it before a rollback too, so it sends nothing.
   */
  void onBeforeCompletion() {
    if (stage != Stage.DUE_BEFORE_COMPLETION) {
      return;
    }
    boolean rowsFollowSends = local != null && unit.hasStagedWork();
    try {
      if (local == null) {
        flushAndVerifyBeforeRelease();
      } else if (!rowsFollowSends) {
        numberRows();
      }
      stage = rowsFollowSends ? Stage.ROWS_DUE_AFTER_SENDS : Stage.NOTHING_DUE;
    } catch (RuntimeException failure) {
      hiddenFailure = failure;
    }
  }

  /**
   * Called by the manager's listener, after all callbacks.
   *
   * @param hasAppends whether the commit has rows to number
   */
  void finish(boolean hasAppends) {
    JpaCommitHook jpa = local == null ? null : local.jpa();
    if (jpa != null) {
      jpa.runAfterLastWrite(
          (DefaultTransactionStatus) Objects.requireNonNull(execution),
          hasAppends || inboxCheck != null || unit.hasStagedWork(),
          this::finishInCommitOfJpa);
      return;
    }
    throwRefusal();
    if (stage == Stage.DUE_BEFORE_COMPLETION) {
      throwHiddenFailure();
      throw new IllegalStateException(
          "The commit is refused, since the numbering of its messages ended with an error, which"
              + " Spring has logged");
    }
    runLastSteps(stage == Stage.ROWS_DUE_AFTER_SENDS);
  }

  private void finishInCommitOfJpa() {
    try {
      runLastSteps(true);
    } catch (RuntimeException failure) {
      hiddenFailure = failure;
      throw failure;
    }
  }

  private void runLastSteps(boolean areRowsDue) {
    sendStagedMessages();
    if (areRowsDue) {
      numberRows();
    }
    if (inboxCheck != null) {
      inboxCheck.run();
    }
  }

  /** Gives the caller of a failed commit the original exception. */
  void onEnded() {
    // Otherwise the listener has thrown it, or a callback has had its own reason for the rollback.
    if (stage != Stage.DUE_BEFORE_COMPLETION) {
      throwHiddenFailure();
    }
  }

  private void throwHiddenFailure() {
    if (hiddenFailure != null) {
      throw hiddenFailure;
    }
  }

  private void throwRefusal() {
    Exception refusal = unit.findRefusal().orElse(null);
    if (refusal != null) {
      throw CaughtRefusals.toCommitFailure(refusal);
    }
  }

  private void numberRows() {
    throwRefusal();
    try {
      // After an unchecked exception of its commit, the manager reports a rollback to callbacks.
      rows.numberAndVerify(cause -> hiddenFailure = translate(cause));
    } catch (SQLException failure) {
      throw translate(failure);
    }
  }

  /** Only for the moment after which no callback can ask for a rollback. */
  private void sendStagedMessages() {
    throwRefusal();
    if (!unit.hasStagedWork()
        || (execution != null && execution.isRollbackOnly())
        || hasJoinedJpa()) {
      return;
    }
    verifyConnections();
    try {
      unit.prepareCommit();
    } catch (RuntimeException failure) {
      throw failure;
    } catch (Exception failure) {
      throw new UndeclaredThrowableException(failure);
    }
  }

  private boolean hasJoinedJpa() {
    return local == null
        && TransactionTracker.HAS_JDBC
        && JpaConnectionTakeoverGuard.isInJoinedJdbcTransaction();
  }

  /** JTA releases its sessions and connections before the staged messages leave. */
  private void flushAndVerifyBeforeRelease() {
    if (unit.hasStagedWork() && execution instanceof TransactionStatus status) {
      status.flush();
      verifyConnections();
    }
  }

  private void verifyConnections() {
    if (!TransactionTracker.HAS_JDBC) {
      return;
    }
    try {
      for (Connection connection :
          local == null ? SpringTransactionConnections.listBound() : List.of(local.connection())) {
        TransactionIntegrityCheck.verifyNoFailureWasCaught(connection);
      }
    } catch (SQLException failure) {
      throw translate(failure);
    }
  }

  private static RuntimeException translate(SQLException failure) {
    return SpringTransactionConnections.translateException(
        "Committing messages of an outbox", failure);
  }
}
