// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.engine.LogSafeText;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.message.Message;
import io.bowline.sequence.SequenceKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The rows that one transaction has appended to one outbox. They wait for their key numbers in a
 * lane that no relay reads. Numbering moves a row to the lane of its key. It also gets a new id
 * while its counter is locked, since relays send in the order of the ids. For the thread of the
 * transaction.
 */
sealed interface UnnumberedRows permits RowsNumberedByUpdate, RowsNumberedByCopy {
  String REDIRECTED = "a trigger or a policy redirects, changes or hides new rows";

  /** The SQL state with which {@link #number} fails if a row exists, but cannot be found. */
  String UNREACHABLE_ROW_STATE = "55000";

  int MAX_ROWS_PER_STEP = 500;

  /** Chooses the way of numbering: only PostgreSQL can draw a new id in an update. */
  static UnnumberedRows create(Dialect dialect, String outboxName, KeyCounters counters) {
    return dialect.equals(Dialects.POSTGRESQL)
        ? new RowsNumberedByUpdate(outboxName, counters)
        : new RowsNumberedByCopy(outboxName, counters);
  }

  /** Tries whether a row can be moved, changes nothing, and returns the reason if it cannot. */
  Optional<String> findObstacleToMoving(
      Connection connection, Transaction transaction, Message sample) throws SQLException;

  /**
   * Inserts messages with ids and keys, and waits for no other transaction.
   *
   * @return false if a trigger has redirected some of them, so that none will be numbered
   */
  boolean tryInsert(Transaction transaction, List<Message> messages) throws SQLException;

  /** Numbers those of the rows that still exist. The rows of each key keep their order. */
  void number(Transaction transaction) throws SQLException;

  /** Whether the row of this message is known to have survived. */
  boolean hasRow(Transaction transaction, String messageId) throws SQLException;

  /** The key of each row, for errors and warnings. */
  List<SequenceKey> keys();

  static SequenceKey keyOf(Message message) {
    return new SequenceKey(message.topic(), message.key().orElseThrow());
  }

  static String describe(SequenceKey key) {
    return "key "
        + LogSafeText.formatName(key.key())
        + " of topic "
        + LogSafeText.formatName(key.topic());
  }
}
