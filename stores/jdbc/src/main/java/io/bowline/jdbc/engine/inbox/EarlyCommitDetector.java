// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.consumer.Unprocessable;
import io.bowline.engine.BoundedMap;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the failed calls whose handler had committed the transaction, as DDL does on MariaDB, MySQL
 * and H2. Their records outlive the rollback, so a retry would be skipped although the effect is
 * incomplete. Such a message becomes unprocessable, and its record is withdrawn so that a replay is
 * handled. Thread-safe.
 */
final class EarlyCommitDetector {
  private static final Logger log = LoggerFactory.getLogger(EarlyCommitDetector.class);

  /** The most messages that are remembered as incomplete. This is more than a consumer holds. */
  private static final int MAX_INCOMPLETE_MESSAGES = 100_000;

  private final JdbcTransactionRunner transactions;
  private final String reason;
  private final Map<ByteBuffer, Boolean> incompleteMessages =
      new BoundedMap<>(MAX_INCOMPLETE_MESSAGES);
  private volatile boolean hasIncompleteMessages;

  EarlyCommitDetector(JdbcTransactionRunner transactions, String descriptionInErrors) {
    this.transactions = transactions;
    this.reason =
        descriptionInErrors
            + ": the handler failed after its transaction had been committed, as by DDL such as"
            + " CREATE or TRUNCATE, or by a second transaction manager. Its changes up to then are"
            + " stored, and a retry would repeat them. Check them, and remove that commit from the"
            + " handler. Then replay the dead letter; without a dead-letter topic, restart the"
            + " service";
  }

  /**
   * Keeps the handler from being called again, which a consumer would do if it has no dead-letter
   * topic, or for each message of a failed batch.
   */
  void refuseIfIncomplete(List<Received> messages) {
    if (hasIncompleteMessages && messages.stream().anyMatch(this::isIncomplete)) {
      throw new Unprocessable(reason);
    }
  }

  private synchronized boolean isIncomplete(Received message) {
    return incompleteMessages.containsKey(TransactionConflictTracker.messageDigest(message));
  }

  private synchronized void markAsIncomplete(List<Received> messages) {
    messages.forEach(
        one -> incompleteMessages.put(TransactionConflictTracker.messageDigest(one), true));
    hasIncompleteMessages = true;
  }

  /**
   * Checks a call after its rollback.
   *
   * @param writer the {@link Transaction#id} under which the call has recorded the messages
   * @return the failure that the attempt ends with
   */
  AttemptFailure check(
      AttemptFailure failure, MessageRecorder recorder, List<Received> messages, long writer) {
    boolean interrupted = Thread.interrupted(); // a pool gives an interrupted thread no connection
    try {
      if (!transactions.run(
          "Checking the rollback of a failed handler",
          transaction -> recorder.withdrawRecords(transaction, messages, writer))) {
        return failure;
      }
    } catch (JdbcStoreException unknown) {
      log.debug("Whether {} was rolled back is not known", messages, unknown);
      // Another attempt would wait for the database once more.
      return failure.kind() == DatabaseFailureKind.CONNECTION_BROKEN
          ? new AttemptFailure(
              TransactionPhase.CONNECT, failure.kind(), failure.thrown(), failure.databaseInfo())
          : failure;
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
    markAsIncomplete(messages);
    return new AttemptFailure(
        TransactionPhase.HANDLER,
        DatabaseFailureKind.OTHER,
        new Unprocessable(reason, failure.thrown()),
        failure.databaseInfo());
  }
}
