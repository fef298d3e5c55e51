// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.ScheduledSends;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The evidence that a transaction's writes to one outbox have not been rolled back.
 *
 * @param firstAppended with its id; it stands for all, since whatever rolls back the transaction
 *     after a later append removes it too
 * @param dueTimesById of the first changed scheduled messages; empty for a cancelled one
 */
record OutboxWrites(
    Connection connection,
    @Nullable Message firstAppended,
    Map<String, Optional<Instant>> dueTimesById) {
  /** Several are verified, since a message that is scheduled and then cancelled proves nothing. */
  private static final int MAX_VERIFIED_DUE_TIMES = 4;

  /** The write that has given a message this due time, or has cancelled it if that is null. */
  static OutboxWrites ofDueTime(Connection connection, String id, @Nullable Instant due) {
    return new OutboxWrites(
        connection,
        null,
        Map.of(
            id,
            Optional.ofNullable(due)
                .map(ScheduledSends::toDueEpochMillis)
                .map(Instant::ofEpochMilli)));
  }

  OutboxWrites followedBy(OutboxWrites later) {
    Map<String, Optional<Instant>> dueTimes = new HashMap<>(dueTimesById);
    if (later.dueTimesById.size() == MAX_VERIFIED_DUE_TIMES) {
      dueTimes.clear(); // the later writes may have changed messages that they do not list
    }
    later.dueTimesById.forEach((id, due) -> {
      if (dueTimes.size() < MAX_VERIFIED_DUE_TIMES || dueTimes.containsKey(id)) {
        dueTimes.put(id, due);
      }
    });
    return new OutboxWrites(
        connection, firstAppended == null ? later.firstAppended : firstAppended, dueTimes);
  }

  /** Fails if a commit would not store these writes. */
  void verify(JdbcOutbox outbox) throws SQLException {
    if (firstAppended != null) {
      outbox.verify(connection, firstAppended, firstAppended.id().orElseThrow());
    }
    for (Map.Entry<String, Optional<Instant>> expected : dueTimesById.entrySet()) {
      if (!outbox.dueAt(connection, expected.getKey()).equals(expected.getValue())) {
        throw new SQLTransactionRollbackException(
            "A message was scheduled, rescheduled or cancelled in this transaction, but that was"
                + " undone, as by a deadlock whose exception was caught. Let such exceptions"
                + " propagate, set savepoints only through Spring, and change scheduled messages"
                + " only through TransactionalOutbox",
            "40000");
      }
    }
  }
}
