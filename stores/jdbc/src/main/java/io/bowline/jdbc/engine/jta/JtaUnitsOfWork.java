// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.jta;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.ManagedTransactions;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.Transaction;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives each Jakarta transaction in which Bowline works its {@link UnitOfWork}. Thread-safe. */
final class JtaUnitsOfWork {
  private static final Logger log = LoggerFactory.getLogger(JtaUnitsOfWork.class);

  private static final Map<Transaction, UnitOfWork> OPEN = new ConcurrentHashMap<>();

  private JtaUnitsOfWork() {}

  /** Runs work in the thread's transaction, and returns the object of that. */
  static UnitOfWork runInCurrentTransaction(
      TransactionManager manager, Connection connection, ManagedTransactions.Work work)
      throws Exception {
    Transaction transaction = manager.getTransaction();
    UnitOfWork unit = of(manager, transaction);
    unit.run(
        connection,
        () -> {
          work.in(connection);
          return true;
        });
    if (!OPEN.containsKey(transaction) && manager.getStatus() == Status.STATUS_ACTIVE) {
      unit.prepareCommit(); // the commit has begun, and takes no more callbacks
    }
    return unit;
  }

  /** Finds a transaction that was begun inside another one, as by REQUIRES_NEW. */
  private static Optional<UnitOfWork> findActive(TransactionManager manager) {
    try {
      int status = manager.getStatus();
      Transaction transaction = manager.getTransaction();
      if (status == Status.STATUS_MARKED_ROLLBACK) {
        return Optional.of(of(manager, transaction));
      }
      return status == Status.STATUS_ACTIVE
          ? Optional.of(of(manager, transaction)).filter(_ -> OPEN.containsKey(transaction))
          : Optional.empty();
    } catch (SystemException failure) {
      throw new IllegalStateException("The thread's Jakarta transaction cannot be read", failure);
    }
  }

  static UnitOfWork of(TransactionManager manager, Transaction transaction) {
    UnitOfWork known = OPEN.get(transaction);
    if (known != null) {
      return known;
    }
    UnitOfWork unit = new UnitOfWork(() -> findActive(manager));
    OPEN.put(transaction, unit);
    if (!tryRegister(transaction, new Completion(transaction, unit, false))) {
      OPEN.remove(transaction);
    }
    return unit;
  }

  private static boolean tryRegister(Transaction transaction, Completion callback) {
    try {
      transaction.registerSynchronization(callback);
      return true;
    } catch (RollbackException | SystemException | IllegalStateException tooLate) {
      log.debug("A transaction that is ending takes no callback", tooLate);
      return false;
    }
  }

  /** Held sends leave after the other callbacks, so this one then joins the end of their list. */
  private record Completion(Transaction transaction, UnitOfWork unit, boolean isLast)
      implements Synchronization {
    /** An exception makes the manager roll back. */
    @Override
    public void beforeCompletion() {
      if (!isLast
          && unit.hasStagedWork()
          && tryRegister(transaction, new Completion(transaction, unit, true))) {
        return;
      }
      try {
        if (transaction.getStatus() != Status.STATUS_MARKED_ROLLBACK) {
          unit.prepareCommit();
        }
      } catch (RuntimeException refusal) {
        throw refusal;
      } catch (Exception refusal) {
        throw new IllegalStateException("The transaction cannot be committed", refusal);
      }
    }

    @Override
    public void afterCompletion(int status) {
      OPEN.remove(transaction);
      unit.end(status == Status.STATUS_COMMITTED);
    }
  }
}
