// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.List;

/** Messages, with the way to record them and the handler for those that are new. */
record ProcessingTask(
    List<Received> messages, MessageRecorder messageRecorder, NewMessageHandler work) {
  /** Records the messages. That waits for another transaction that has recorded one of them. */
  List<Received> recordMessages(Transaction transaction, TransactionTimeouts timeouts)
      throws SQLException {
    long startNanos = System.nanoTime();
    try {
      transaction.applyHandlerSettings(timeouts);
      List<Received> newMessages =
          messageRecorder.recordAndReturnNewMessages(transaction, messages);
      // Recording the messages may have needed no statement.
      transaction.flushDeferredStatements();
      return newMessages;
    } catch (SQLException failure) {
      if (!LockWaitTimeout.isTimeout(
          transaction.dialect(),
          failure,
          startNanos,
          TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS)) {
        throw failure;
      }
      throw new SQLTimeoutException(
          ("recording %s did not end within %d s, probably because another open transaction is"
                  + " processing the same message or key. The database says: %s")
              .formatted(
                  describeMessages(messages),
                  TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS,
                  failure.getMessage()),
          failure.getSQLState(),
          failure.getErrorCode(),
          failure);
    }
  }

  static String describeMessages(List<Received> messages) {
    return RowKey.summarizeNames(
        messages.stream()
            .map(message ->
                "message " + message.id() + message.key().map(key -> " of key " + key).orElse(""))
            .toList());
  }
}
