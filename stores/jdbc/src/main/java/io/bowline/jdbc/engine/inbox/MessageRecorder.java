// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.statement.SqlCondition;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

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
   * Returns a check that finds the record of these messages again, which shows that the transaction
   * was not rolled back. The check is run only in doubt. Empty if there is no record: a rollback is
   * then detected by other means, such as a savepoint.
   *
   * @param messages the new messages that were recorded: at least one
   */
  default Optional<NoRollbackEvidence> recordExistenceCheck(
      Transaction transaction, List<Received> messages) {
    return Optional.empty();
  }

  /**
   * Whether the recorder itself has made the last attempt fail, and wants it repeated. It is asked
   * after the rollback, and may wait.
   *
   * @throws io.bowline.consumer.Postponed if the call must end instead
   */
  default boolean awaitRepetition() {
    return false;
  }

  /** The transaction that has recorded or skipped these messages is committed. */
  default void onCommitted(List<Received> messages) {}

  /**
   * Withdraws the committed records of these new messages, so that they can take effect again.
   *
   * @param writer the {@link Transaction#id} of the attempt. The records of others stay, since they
   *     have processed the message meanwhile
   * @return false if there were none
   */
  default boolean withdrawRecords(Transaction transaction, List<Received> messages, long writer)
      throws SQLException {
    return false;
  }

  /**
   * As {@link #recordExistenceCheck}, as a condition that the database can check with the commit.
   *
   * @param transaction the one that has recorded the messages
   */
  default Optional<SqlCondition> recordExistenceCondition(
      Transaction transaction, List<Received> messages) {
    return Optional.empty();
  }
}
