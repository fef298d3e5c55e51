// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.jta;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.message.Message;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.Transaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of one outbox in the Jakarta transactions of its callers. Every failure marks the
 * transaction for rollback: a caller may catch it, and Jakarta commits after a checked exception.
 * Thread-safe.
 */
public final class JtaOutboxTransactions implements ManagedTransactions {
  private static final Logger log = LoggerFactory.getLogger(JtaOutboxTransactions.class);

  private final JtaDatabase database;

  private final Set<Transaction> openTransactionsWithAppends = ConcurrentHashMap.newKeySet();

  public JtaOutboxTransactions(JtaDatabase database) {
    this.database = database;
  }

  @Override
  public boolean isConformant() {
    return true;
  }

  /** Joins the thread's transaction, or begins one if it has none, or one that has committed. */
  @Override
  public void run(Duration networkTimeout, Work work) throws Exception {
    if (database.manager.getStatus() == Status.STATUS_NO_TRANSACTION) {
      new JtaTransactions(database).runInNewTransaction(work);
      return;
    }
    if (hasCommitted()) {
      new JtaTransactions(database).run(networkTimeout, work);
      return;
    }
    try (Connection connection = openEnlistedConnection()) {
      JtaUnitsOfWork.runInCurrentTransaction(database.manager, connection, work);
    } catch (Throwable failure) {
      markRollbackOnly(failure);
      throw failure;
    }
  }

  /** Marks the thread's transaction for rollback, if it has one. */
  public void markRollbackOnly(Throwable reason) {
    database.markRollbackOnly(reason);
  }

  /**
   * Whether the thread is in a callback after a commit. A callback after a rollback has the same
   * status as work whose transaction has timed out, and that must append nothing.
   */
  private boolean hasCommitted() throws SystemException {
    return database.manager.getStatus() == Status.STATUS_COMMITTED;
  }

  /**
   * Appends in the thread's transaction, and returns the ids. After its commit, the messages get a
   * transaction of their own, since a container only logs the exception of such a callback.
   */
  public List<String> append(JdbcOutbox outbox, List<Message> messages) {
    try {
      if (!hasCommitted()) {
        return appendInOpenTransaction(outbox, messages);
      }
      List<String> ids = new ArrayList<>();
      run(
          Duration.ofSeconds(TransactionTimeouts.NETWORK_TIMEOUT_SECONDS),
          _ -> ids.addAll(appendInOpenTransaction(outbox, messages)));
      return List.copyOf(ids);
    } catch (RuntimeException unchecked) {
      throw unchecked;
    } catch (Exception failure) {
      markRollbackOnly(failure);
      throw outboxFailure("Appending to", outbox, failure);
    }
  }

  private List<String> appendInOpenTransaction(JdbcOutbox outbox, List<Message> messages) {
    try (Connection connection = openEnlistedConnection()) {
      Transaction transaction = database.manager.getTransaction();
      List<String> ids =
          JtaUnitsOfWork.of(database.manager, transaction)
              .run(connection, () -> outbox.append(connection, messages));
      if (!ids.isEmpty()) {
        registerCommitCheckOnce(
            new AppendCommitCheck(transaction, outbox, messages.getFirst(), ids.getFirst()));
      }
      return ids;
    } catch (SQLException | SystemException failure) {
      markRollbackOnly(failure);
      throw outboxFailure("Appending to", outbox, failure);
    } catch (RuntimeException | Error failure) {
      markRollbackOnly(failure);
      throw failure;
    }
  }

  private static JdbcStoreException outboxFailure(
      String operation, JdbcOutbox outbox, Exception cause) {
    return new JdbcStoreException(
        "%s outbox %s failed, so the transaction is rolled back: %s"
            .formatted(operation, outbox.name(), cause.getMessage()),
        cause,
        false);
  }

  private Connection openEnlistedConnection() throws SQLException, SystemException {
    int status = database.manager.getStatus();
    if (status == Status.STATUS_ACTIVE) {
      return database.openEnlistedConnection();
    }
    throw new IllegalStateException(
        "Nothing was written to the outbox, since "
            + (status == Status.STATUS_NO_TRANSACTION
                ? "there is no Jakarta transaction. Call it in a method with @Transactional"
                : "the Jakarta transaction is rolled back, has timed out or is marked for rollback."
                    + " To append after a rollback, use a method with"
                    + " @Transactional(REQUIRES_NEW)"));
  }

  private void registerCommitCheckOnce(AppendCommitCheck firstAppend) {
    if (!openTransactionsWithAppends.add(firstAppend.transaction)) {
      return;
    }
    try {
      firstAppend.transaction.registerSynchronization(firstAppend);
    } catch (RollbackException | SystemException | IllegalStateException tooLate) {
      openTransactionsWithAppends.remove(firstAppend.transaction);
      log.debug("A message was appended while its transaction was ending", tooLate);
    }
  }

  /**
   * Fails the commit if the first message of a transaction would not be part of it, as after a
   * caught deadlock, and notifies the relay after the commit.
   */
  private final class AppendCommitCheck implements Synchronization {
    private final Transaction transaction;
    private final JdbcOutbox outbox;
    private final Message message;
    private final String messageId;

    AppendCommitCheck(
        Transaction transaction, JdbcOutbox outbox, Message message, String messageId) {
      this.transaction = transaction;
      this.outbox = outbox;
      this.message = message;
      this.messageId = messageId;
    }

    /**
     * Checks that the commit would include the message. An exception makes the manager roll back.
     */
    @Override
    public void beforeCompletion() {
      try (Connection connection = database.openEnlistedConnection()) {
        outbox.verify(connection, message, messageId);
      } catch (SQLException failure) {
        throw outboxFailure("Committing messages of", outbox, failure);
      }
    }

    @Override
    public void afterCompletion(int status) {
      openTransactionsWithAppends.remove(transaction);
      if (status == Status.STATUS_COMMITTED) {
        outbox.wake();
      }
    }
  }
}
