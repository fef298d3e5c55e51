// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.store.StoredNameCheck;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerLeases;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.engine.lease.WorkerLeaseRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Leases of worker ids in the table {@code bowline_worker_lease}: one row for each id, with its
 * owner, the end of the lease by the database's clock, and the time up to which it may have been
 * used. An additional row for each name, with worker −1, only serves as a lock. Thread-safe.
 *
 * <p>Clocks that run far ahead can occupy all worker ids. Correct those clocks, and then delete the
 * rows whose times lie in the future.
 */
public final class JdbcWorkerLeases implements WorkerLeases {
  private static final RequiredTable LEASE_TABLE =
      new RequiredTable("bowline_worker_lease", "name, worker, owner, free_at, used_up_to");

  private final JdbcTransactionRunner transactions;
  private final String workerIdPoolName;

  private JdbcWorkerLeases(JdbcTransactionRunner transactions, String workerIdPoolName) {
    this.transactions = transactions;
    this.workerIdPoolName = workerIdPoolName;
  }

  /**
   * Worker ids under this name.
   *
   * @param name up to 64 printable ASCII characters; the same for all processes whose ids must
   *     differ
   * @throws IllegalArgumentException if the name is invalid
   */
  public static JdbcWorkerLeases in(DataSource database, String name) {
    return new JdbcWorkerLeases(
        new JdbcTransactionRunner(database, LEASE_TABLE),
        StoredNameCheck.requireValid("worker leases", name));
  }

  @Override
  public Optional<WorkerLease> take(WorkerRange range, String owner, LeaseTerms terms) {
    return transactions.run(
        "Taking a worker id of " + workerIdPoolName,
        transaction -> {
          transaction.requireDurableCommit();
          return new WorkerLeaseRows(transaction, workerIdPoolName)
              .acquireWorkerId(range, owner, terms);
        });
  }

  @Override
  public boolean renew(WorkerLease lease, LeaseTerms terms) {
    return transactions.run(
        "Renewing worker id " + lease.worker() + " of " + workerIdPoolName,
        transaction -> {
          transaction.requireDurableCommit();
          return new WorkerLeaseRows(transaction, workerIdPoolName).renew(lease, terms);
        });
  }

  @Override
  public void giveBack(WorkerLease lease, LeaseTerms terms) {
    transactions.run(
        "Releasing worker id " + lease.worker() + " of " + workerIdPoolName,
        transaction -> {
          new WorkerLeaseRows(transaction, workerIdPoolName).release(lease, terms);
          return true;
        });
  }
}
