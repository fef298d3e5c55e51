// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.jta;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.Transaction;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Begins and ends a new Jakarta transaction for each piece of work. Thread-safe. */
public final class JtaTransactions implements ManagedTransactions {
  private static final Logger log = LoggerFactory.getLogger(JtaTransactions.class);

  /** The SQL state of a commit whose result is unknown. */
  private static final String UNKNOWN_COMMIT_SQL_STATE = "08007";

  private static final int TIMEOUT_NOT_SET = -1;

  /**
   * The callback that runs before the commit of the innermost transaction that this thread has
   * begun through this class.
   */
  private static final ThreadLocal<@Nullable CommitSynchronization> CURRENT_COMMIT_CALLBACK =
      new ThreadLocal<>();

  private final JtaDatabase database;
  private final TransactionManager manager;

  public JtaTransactions(JtaDatabase database) {
    this.database = database;
    this.manager = database.manager;
  }

  @Override
  public boolean isConformant() {
    return true;
  }

  @Override
  public void run(Duration networkTimeout, Work work) throws Exception {
    Transaction suspended = manager.suspend();
    try {
      runInNewTransaction(connection -> runWithNetworkTimeout(connection, networkTimeout, work));
    } finally {
      if (suspended != null) {
        manager.resume(suspended);
      }
    }
  }

  /** Runs work in a new transaction, on a thread that has none. */
  void runInNewTransaction(Work work) throws Exception {
    CommitSynchronization outer = CURRENT_COMMIT_CALLBACK.get();
    CommitSynchronization ending = new CommitSynchronization();
    manager.begin();
    try {
      CURRENT_COMMIT_CALLBACK.set(ending);
      ending.runWorkAndRegisterSynchronization(work);
    } catch (Throwable failure) {
      ending.closeConnection();
      rollBack(failure);
      throw failure;
    } finally {
      CURRENT_COMMIT_CALLBACK.set(outer);
    }
    ending.commit();
  }

  /**
   * Runs work with a network timeout, and restores the old timeout before the commit, during which
   * the pool takes the connection back.
   */
  private static void runWithNetworkTimeout(
      Connection connection, Duration networkTimeout, Work work) throws Exception {
    int usual = swapNetworkTimeout(connection, Math.toIntExact(networkTimeout.toMillis()));
    try {
      work.in(connection);
    } finally {
      if (usual != TIMEOUT_NOT_SET) {
        swapNetworkTimeout(connection, usual);
      }
    }
  }

  private static int swapNetworkTimeout(Connection connection, int millis) {
    try {
      int before = connection.getNetworkTimeout();
      connection.setNetworkTimeout(Runnable::run, millis);
      return before;
    } catch (SQLException | RuntimeException | AbstractMethodError impossible) {
      log.trace("The connection is closed, or its driver has no network timeout", impossible);
      return TIMEOUT_NOT_SET;
    }
  }

  @Override
  public void beforeCommit(Connection connection, Work check) throws Exception {
    CommitSynchronization ending = CURRENT_COMMIT_CALLBACK.get();
    if (ending == null) {
      check.in(connection);
    } else {
      ending.beforeCommitCheck = check;
    }
  }

  private void rollBack(Throwable failure) {
    try {
      manager.rollback();
    } catch (SystemException | RuntimeException alsoFailed) {
      failure.addSuppressed(alsoFailed);
    }
  }

  /**
   * Runs the check after the callbacks that the work has registered, and then closes the
   * connection: pools warn of one that is still open at the commit.
   */
  private final class CommitSynchronization implements Synchronization {
    private @Nullable Connection connection;
    private @Nullable Work beforeCommitCheck;
    private @Nullable Exception checkFailure;

    void runWorkAndRegisterSynchronization(Work work) throws Exception {
      Connection opened = database.openEnlistedConnection();
      connection = opened;
      UnitOfWork unit = JtaUnitsOfWork.runInCurrentTransaction(manager, opened, work);
      if (manager.getStatus() != Status.STATUS_ACTIVE) {
        if (unit.findRefusal().isPresent()) {
          throw unit.findRefusal().get();
        }
        throw new RollbackException(
            "The code in a Jakarta transaction returned normally, but nothing is committed: the"
                + " transaction has timed out, or was marked for rollback. That happens when the"
                + " exception of a @Transactional method or of JPA is caught. Let it propagate, or"
                + " name it in dontRollbackOn");
      }
      manager.getTransaction().registerSynchronization(this);
    }

    @Override
    public void beforeCompletion() {
      try {
        if (beforeCommitCheck != null && connection != null) {
          beforeCommitCheck.in(connection);
        }
        if (manager.getStatus() == Status.STATUS_ACTIVE) {
          JtaUnitsOfWork.of(manager, manager.getTransaction()).prepareCommit();
        }
      } catch (Exception failure) {
        checkFailure = failure;
        database.markRollbackOnly(failure);
      } finally {
        closeConnection();
      }
    }

    @Override
    public void afterCompletion(int status) {}

    void commit() throws Exception {
      try {
        manager.commit();
      } catch (RollbackException failure) {
        throw checkFailure == null ? exposeSuppressedSqlFailure(failure) : checkFailure;
      } catch (HeuristicMixedException | SystemException failure) {
        throw new SQLException(
            "The result of the commit of a Jakarta transaction is unknown",
            UNKNOWN_COMMIT_SQL_STATE,
            failure);
      } finally {
        closeConnection();
      }
    }

    void closeConnection() {
      try {
        if (connection != null) {
          connection.close();
        }
      } catch (SQLException | RuntimeException failure) {
        log.debug("A connection could not be closed", failure);
      }
      connection = null;
    }
  }

  /**
   * Exposes the SQL failure behind a rollback. The transaction manager Narayana reports the failure
   * of a resource as a suppressed exception, not as the cause.
   */
  private static Exception exposeSuppressedSqlFailure(RollbackException failure) {
    Optional<SQLException> suppressed =
        Arrays.stream(failure.getSuppressed())
            .flatMap(one -> SqlFailureClassifier.findSqlException(one).stream())
            .findFirst();
    if (suppressed.isEmpty() || SqlFailureClassifier.findSqlException(failure).isPresent()) {
      return failure;
    }
    SQLException sql = suppressed.get();
    return new SQLException(
        "The commit of a Jakarta transaction failed: " + sql.getMessage(),
        sql.getSQLState(),
        sql.getErrorCode(),
        failure);
  }
}
