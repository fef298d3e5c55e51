// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.spring.engine.transaction.connection.JpaSessions;
import io.bowline.spring.engine.transaction.connection.LocalTransaction;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The transaction of a write in a callback after a commit or rollback. It uses the connection that
 * Spring still holds, since requests that each wait for a second one can exhaust their pool.
 */
final class FollowUpTransaction {
  interface Work<T> {
    T in(Connection connection) throws SQLException;
  }

  private FollowUpTransaction() {}

  /**
   * Runs work and commits it.
   *
   * @throws IllegalStateException if that commit could be wrong for other changes
   */
  static <T> T run(String outbox, DataSource database, Work<T> work) throws SQLException {
    if (hasEntitiesThatAreNeverSaved()) {
      throw new IllegalStateException(
          "Nothing was written to outbox %s, since entities were changed after the commit, and will never be saved. Do both in a @TransactionalEventListener(phase = BEFORE_COMMIT), or with REQUIRES_NEW"
              .formatted(outbox));
    }
    LocalTransaction ended = TrackedTransaction.findEndedIn(database);
    if (ended != null) {
      return TransactionSynchronizationManager.isCurrentTransactionReadOnly()
          ? runAfterRead(ended.connection(), database, work)
          : runAndCommit(ended.connection(), work);
    }
    if (SpringTransactionConnections.hasLocalTransaction(database)) {
      // Its connection may have uncommitted changes of an enclosing transaction.
      throw new IllegalStateException(
          "Nothing was written to outbox %s, since %s"
              .formatted(outbox, TrackedTransaction.ALREADY_ENDED_MESSAGE));
    }
    Connection connection = DataSourceUtils.doGetConnection(database);
    try {
      return runAndCommit(connection, work);
    } finally {
      DataSourceUtils.releaseConnection(connection, database);
    }
  }

  static boolean hasEntitiesThatAreNeverSaved() {
    return SpringTransactionConnections.HAS_JPA
        && TrackedTransaction.hasCurrentCommitted()
        && JpaSessions.hasChangesAfterTheEnd();
  }

  /**
   * The connection of a read may be a replica's. If it refuses the work, the data source is asked
   * for one that writes. A failed commit is not repeated, since it may have stored the work.
   */
  private static <T> T runAfterRead(Connection ofRead, DataSource database, Work<T> work)
      throws SQLException {
    AtomicBoolean isWritten = new AtomicBoolean();
    try {
      return runAndCommit(
          ofRead,
          connection -> {
            T result = work.in(connection);
            isWritten.set(true);
            return result;
          });
    } catch (SQLException | RuntimeException refusal) {
      if (isWritten.get()) {
        throw refusal;
      }
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
      try (Connection writable = database.getConnection()) {
        return runAndCommit(writable, work);
      } finally {
        TransactionSynchronizationManager.setCurrentTransactionReadOnly(true);
      }
    }
  }

  private static <T> T runAndCommit(Connection connection, Work<T> work) throws SQLException {
    boolean autoCommits = connection.getAutoCommit();
    boolean isReadOnly =
        TransactionSynchronizationManager.isCurrentTransactionReadOnly() && connection.isReadOnly();
    if (isReadOnly) {
      connection.setReadOnly(false);
    }
    connection.setAutoCommit(false);
    T result;
    try {
      result = work.in(connection);
      connection.commit();
    } catch (SQLException | RuntimeException | Error failure) {
      try {
        connection.rollback();
        restore(connection, autoCommits, isReadOnly);
      } catch (SQLException alsoFailed) {
        failure.addSuppressed(alsoFailed);
      }
      throw failure;
    }
    restore(connection, autoCommits, isReadOnly);
    return result;
  }

  private static void restore(Connection connection, boolean autoCommits, boolean isReadOnly)
      throws SQLException {
    connection.setAutoCommit(autoCommits);
    if (isReadOnly) {
      connection.setReadOnly(true);
    }
  }
}
