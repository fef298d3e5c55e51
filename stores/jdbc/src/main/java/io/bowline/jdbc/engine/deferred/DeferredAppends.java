// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.sql.transaction.LastStatements;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The rows that one transaction has appended, and that its commit numbers. The counters of their
 * keys are then its last locks, and all transactions take them in one order. For the thread of the
 * transaction.
 */
public final class DeferredAppends implements LastStatements.Step {
  private final Map<DeferringOutboxAppender, UnnumberedRows> rowsByOutbox =
      new TreeMap<>(DeferringOutboxAppender.LOCK_ORDER);
  private boolean open = true;

  /** The appends that the commit of this connection numbers; empty if the caller commits. */
  public static Optional<DeferredAppends> find(Connection connection) throws SQLException {
    Optional<LastStatements> own = LastStatements.of(connection);
    return own.isPresent()
        ? Optional.of(own.get().findOrCreate(DeferredAppends.class, DeferredAppends::new))
        : CallerTransactions.installed().findDeferredAppends(connection);
  }

  @Override
  public void run(Connection connection) throws SQLException {
    numberRows(() -> connection);
  }

  /** Whether the commit has yet to number the rows. */
  boolean isOpen() {
    return open;
  }

  public boolean isEmpty() {
    return rowsByOutbox.isEmpty();
  }

  /** The rows that the transaction has appended to this outbox so far, if there are any. */
  Optional<UnnumberedRows> findRowsOf(DeferringOutboxAppender outbox) {
    return Optional.ofNullable(rowsByOutbox.get(outbox));
  }

  void setRowsOf(DeferringOutboxAppender outbox, UnnumberedRows rows) {
    rowsByOutbox.put(outbox, rows);
  }

  /** Numbers the rows that no rollback has removed. Later appends are numbered at once. */
  public void numberRows(Supplier<Connection> connection) throws SQLException {
    open = false;
    for (var ofOutbox : rowsByOutbox.entrySet()) {
      ofOutbox.getKey().numberRows(connection.get(), ofOutbox.getValue());
    }
  }

  /** Whether the row of this message has survived. Once it is numbered, that takes no query. */
  public boolean hasRow(Transaction transaction, String messageId) throws SQLException {
    for (UnnumberedRows rows : rowsByOutbox.values()) {
      if (rows.hasRow(transaction, messageId)) {
        return true;
      }
    }
    return false;
  }
}
