// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import io.bowline.jdbc.ManagedTransactions;
import java.sql.Connection;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Work for a transaction manager that may be wrong: one that commits after a checked exception, as
 * {@code @Transactional} does, that swallows exceptions, or that has begun no transaction.
 */
public final class ManagedTransactionGuard implements ManagedTransactions.Work {
  /** The advice that ends an error message about a faulty transaction manager. */
  public static final String FAULTY_MANAGER_ADVICE =
      ". Use JakartaTransactions or SpringTransactions, or test yours with the testkit's"
          + " ManagedTransactionsConformance";

  private final ManagedTransactions.Work work;
  private boolean completed;
  private @Nullable Throwable failure;

  private ManagedTransactionGuard(ManagedTransactions.Work work) {
    this.work = work;
  }

  /** Runs work in a transaction of the manager, and returns normally only if the work did. */
  public static void runInTransaction(
      ManagedTransactions manager, Duration networkTimeout, ManagedTransactions.Work work)
      throws Exception {
    if (manager.isConformant()) {
      manager.run(networkTimeout, work);
      return;
    }
    ManagedTransactionGuard observed = new ManagedTransactionGuard(work);
    try {
      manager.run(networkTimeout, observed);
    } catch (Exception thrown) {
      if (observed.failure == null || observed.failure instanceof RuntimeException) {
        throw thrown;
      }
    }
    if (observed.failure instanceof Error error) {
      throw error;
    }
    if (observed.failure instanceof Exception exception) {
      throw exception;
    }
    if (!observed.completed) {
      throw new IllegalStateException(
          describeManager(manager) + " returned without running its work" + FAULTY_MANAGER_ADVICE);
    }
  }

  /** Names the transaction manager at the start of an error message. */
  public static String describeManager(ManagedTransactions manager) {
    return "The transaction manager " + manager.getClass().getName();
  }

  @Override
  public void in(Connection connection) {
    failure = null; // the manager may repeat its work
    try {
      if (connection.getAutoCommit()) {
        throw new IllegalStateException(
            "The transaction manager passed a connection that commits each statement by itself, so"
                + " nothing was run on it"
                + FAULTY_MANAGER_ADVICE);
      }
      work.in(connection);
      completed = true;
    } catch (RuntimeException | Error unchecked) {
      failure = unchecked;
      throw unchecked;
    } catch (Exception checked) {
      failure = checked;
      throw new IllegalStateException("The work failed, so it must be rolled back", checked);
    }
  }
}
