// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.engine.deferred.DeferredAppends;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Writes the appends of a JPA transaction after its entities, so that the counters of keys are the
 * last locks that it takes. For the thread of the transaction.
 */
final class LateAppends implements TransactionSynchronization {
  final TransactionExecution transaction;
  private final DataSource database;
  private final Runnable flush;
  private @Nullable DeferredAppends appends;
  private boolean written;

  LateAppends(TransactionExecution transaction, DataSource database, Runnable flush) {
    this.transaction = transaction;
    this.database = database;
    this.flush = flush;
  }

  /** Empty unless the current transaction is one of JPA. */
  static Optional<LateAppends> current() {
    return TransactionSynchronizationManager.isSynchronizationActive()
        ? TransactionSynchronizationManager.getSynchronizations().stream()
            .filter(LateAppends.class::isInstance)
            .map(LateAppends.class::cast)
            .findFirst()
        : Optional.empty();
  }

  /** Defers appends on this connection, if the transaction is of its database. */
  void defer(DataSource of, Connection connection) {
    if (appends == null && !written && of.equals(database)) {
      appends = new DeferredAppends(connection);
      appends.bind();
    }
  }

  /** Flushes the entities, whose callbacks may append too, and then writes the appends. */
  void flushAndWrite() {
    if (appends != null && !appends.isEmpty()) {
      flush.run();
    }
    write();
  }

  /** Later appends of the transaction are written at once. */
  void write() {
    DeferredAppends last = appends;
    unbind();
    written = true;
    try {
      if (last != null) {
        last.writeLast();
      }
    } catch (SQLException failure) {
      throw AppendedMessages.translated("Writing the appended messages before the commit", failure);
    }
  }

  @Override
  public void suspend() {
    if (appends != null) {
      appends.suspend();
    }
  }

  @Override
  public void resume() {
    if (appends != null) {
      appends.resume();
    }
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void afterCompletion(int status) {
    unbind();
  }

  private void unbind() {
    if (appends != null) {
      appends.unbind();
      appends = null;
    }
  }
}
