// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.outbox.OutboxRowInserter.SqlCondition;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.SqlFailureKind;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Appends to one outbox: at once, or by the {@link DeferredAppends} of the thread. Thread-safe. */
public final class DeferringOutboxAppender {
  final String outboxName;
  final @Nullable String keySequenceSource;
  private final AppendStatementRunner statementRunner;
  private volatile @Nullable Boolean hasDeletePermission;

  /** Runs the statements that append these messages, with the outbox's time limit and errors. */
  public interface AppendStatementRunner {
    boolean run(
        Connection connection,
        List<Message> messages,
        JdbcTransactionRunner.TransactionWork<Boolean> work)
        throws SQLException;
  }

  /**
   * Creates the appender of one outbox.
   *
   * @param keySequenceSource the source of the outbox's key sequences; null without them
   */
  public DeferringOutboxAppender(
      String outboxName,
      @Nullable String keySequenceSource,
      AppendStatementRunner statementRunner) {
    this.outboxName = outboxName;
    this.keySequenceSource = keySequenceSource;
    this.statementRunner = statementRunner;
  }

  /** Appends messages that have ids, in the transaction of this connection. */
  public void append(Connection connection, Transaction transaction, List<Message> messages)
      throws SQLException {
    boolean locks =
        keySequenceSource != null && messages.stream().anyMatch(one -> one.key().isPresent());
    if (!locks || !DeferredAppends.tryDefer(connection, transaction, this, messages)) {
      insertMessages(transaction, messages);
    }
  }

  void appendNow(Connection connection, List<Message> messages) throws SQLException {
    statementRunner.run(connection, messages, transaction -> insertMessages(transaction, messages));
  }

  /** Appends the last message before a commit; see {@link OutboxRowInserter#appendIf}. */
  boolean allowCommitAndAppendIf(
      Connection connection, AppendRollbackDetector marks, SqlCondition condition, Message message)
      throws SQLException {
    String numbered =
        Objects.requireNonNull(keySequenceSource, "only numbered messages are deferred");
    return statementRunner.run(
        connection,
        List.of(message),
        transaction -> {
          marks.allowCommit(transaction);
          return new OutboxRowInserter(transaction, outboxName)
              .appendIf(condition, message, numbered);
        });
  }

  private boolean insertMessages(Transaction transaction, List<Message> messages)
      throws SQLException {
    new OutboxRowInserter(transaction, outboxName).append(messages, keySequenceSource);
    return true;
  }

  /**
   * Whether the account may delete rows of the outbox. An account that only appends need not have
   * that right.
   */
  boolean canDeleteRows(Transaction transaction) {
    Boolean known = hasDeletePermission;
    if (known == null) {
      try {
        transaction.update(
            AppendRollbackDetector.PlaceholderRowDetector.DELETE_DEFERRED_APPEND_ROW
                + " and id < 0",
            0L);
        known = true;
      } catch (SQLException failure) {
        known = !SqlFailureKind.isAccessDenied(failure);
      }
      hasDeletePermission = known;
    }
    return known;
  }
}
