// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.engine.sql.dialect.ScriptSyntax;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.transaction.CommitScript;
import io.bowline.jdbc.engine.sql.transaction.FollowedInsert;
import io.bowline.jdbc.engine.sql.transaction.SqlKeywordScanner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.jdbc.engine.sql.watch.FirstStatement;
import io.bowline.jdbc.engine.sql.watch.StagedOpening;
import io.bowline.message.Received;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings and the inbox row of one attempt. If the message was looked up, they wait for the
 * handler's first statement. Otherwise they go first, and that statement is only observed.
 */
final class InboxOpening implements StagedOpening {
  private static final Set<String> PLAIN_STATEMENTS =
      Set.of("insert", "update", "delete", "select");

  enum State {
    /** The message was recorded, or that has failed, as it does before a handler. */
    SETTLED,

    /** The handler has begun, and nothing shows yet that the message is new. */
    UNCONFIRMED,

    /** The message could not be recorded, so the outcome of the handler means nothing. */
    REFUSED
  }

  private final ProcessingTask task;
  private final FirstStatementHistory history;
  private final OverdueOpenings overdue;
  private final HandlerCallContext.@Nullable CallingConsumer consumer =
      HandlerCallContext.current();
  private boolean isLookedUp;
  private @Nullable Attempt attempt;
  private volatile State state = State.SETTLED;

  private record Attempt(
      ConnectionWatch watch,
      ScriptSyntax syntax,
      Transaction transaction,
      TransactionTimeouts limits,
      long startNanos) {}

  InboxOpening(
      ProcessingTask task,
      FirstStatementHistory history,
      OverdueOpenings overdue,
      boolean isLookedUp) {
    this.overdue = overdue;
    this.task = task;
    this.history = history;
    this.isLookedUp = isLookedUp;
  }

  State state() {
    return state;
  }

  /** As {@link ProcessingTask#recordMessages}, which it leaves to the first statement if it may. */
  List<Received> recordOrStage(
      Connection connection, Transaction transaction, TransactionTimeouts limits)
      throws SQLException {
    ConnectionWatch watch = ConnectionWatch.of(connection).orElse(null);
    state = State.SETTLED;
    ScriptSyntax syntax =
        watch == null
            ? null
            : CommitScript.findAcceptedSyntax(watch, transaction.dialect()).orElse(null);
    // Scripts may have been accepted only since the settings of the session were sent.
    boolean lacksSession =
        transaction.findScriptedSession().isEmpty()
            && transaction
                .dialect()
                .transactionControl()
                .findSessionStatements(limits, false)
                .isPresent();
    if (watch == null || syntax == null || lacksSession) {
      return task.recordMessages(transaction, limits);
    }
    List<Received> fresh = task.messages();
    if (isLookedUp && watch.tryStageOpening(this)) {
      isLookedUp = false; // a manager may repeat its work
      state = State.UNCONFIRMED;
    } else {
      fresh = task.recordMessages(transaction, limits);
      if (fresh.isEmpty() || !watch.tryStageOpening(this)) {
        return fresh;
      }
    }
    attempt = new Attempt(watch, syntax, transaction, limits, System.nanoTime());
    if (state == State.UNCONFIRMED) {
      overdue.add(watch, this);
    }
    return fresh;
  }

  /** Sends the opening, if the handler has not used its connection. */
  void sendIfStaged() throws SQLException {
    if (attempt != null) {
      attempt.watch.sendOpening(null);
    }
  }

  @Override
  public boolean canPrecede(String sql) {
    return sql.length() <= FirstStatementHistory.MAX_SQL_CHARS
        && sql.indexOf(';') < 0
        && PLAIN_STATEMENTS.contains(SqlKeywordScanner.firstWord(sql))
        && Objects.requireNonNull(attempt).syntax.runsAsByItself(sql);
  }

  @Override
  public void recordSuccess(String sql, boolean returnsRows) {
    history.recordSuccess(sql, returnsRows);
  }

  @Override
  public void send(@Nullable FirstStatement first) throws SQLException {
    Attempt staged = Objects.requireNonNull(attempt);
    if (state == State.REFUSED) {
      throw refusalError(null);
    }
    Boolean returnsRows =
        first == null
            ? null
            : history.findReturnsRows(first.sql()).filter(first::accepts).orElse(null);
    history.recordFirstUse(returnsRows != null, System.nanoTime() - staged.startNanos);
    if (state == State.UNCONFIRMED) {
      // The handler may have passed its connection to another thread.
      HandlerCallContext.CallingConsumer ofThread = HandlerCallContext.current();
      HandlerCallContext.set(consumer);
      try {
        recordMessage(staged, returnsRows == null ? null : first, Boolean.TRUE.equals(returnsRows));
      } finally {
        HandlerCallContext.set(ofThread);
      }
    }
  }

  private void recordMessage(
      Attempt staged, @Nullable FirstStatement following, boolean returnsRows) throws SQLException {
    Transaction transaction = staged.transaction;
    Throwable cause = null;
    state = State.REFUSED;
    try {
      if (following != null) {
        transaction.followNextInsert(
            new FollowedInsert(
                following,
                returnsRows,
                task.messageRecorder()
                    .recordExistenceCondition(transaction, task.messages())
                    .orElseThrow()));
      }
      if (!task.recordMessages(transaction, staged.limits).isEmpty()) {
        state = State.SETTLED;
        return;
      }
    } catch (FollowedInsert.Failed failed) {
      if (!failed.isRefusal) {
        state = State.UNCONFIRMED;
        return;
      }
      cause = failed.ofDatabase;
      if (!transaction.dialect().errors().isDuplicateKey(failed.ofDatabase)) {
        history.recordRefusalInScript(Objects.requireNonNull(following).sql());
      }
    } catch (SQLException | RuntimeException failure) {
      cause = failure;
    }
    SQLException refusal = refusalError(cause);
    try {
      // A driver omits the rollback of a transaction that has not started, and leaves its level.
      JdbcCalls.execute(staged.watch.target(), "rollback");
    } catch (SQLException broken) {
      refusal.addSuppressed(broken);
    }
    throw refusal;
  }

  private static SQLException refusalError(@Nullable Throwable cause) {
    return new SQLTransactionRollbackException(
        "The inbox could not record the message, as when another member has just processed it."
            + " This call of the handler is rolled back, and uses no attempt",
        "40000",
        cause);
  }
}
