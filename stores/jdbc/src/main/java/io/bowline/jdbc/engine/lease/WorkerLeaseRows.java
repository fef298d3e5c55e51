// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.lease;

import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** Reads and changes the leases of one pool of worker ids, in one transaction. */
public final class WorkerLeaseRows {
  private static final String WHERE_WORKER = " where name = ? and worker = ?";
  private static final String INSERT_LEASE =
      "insert into bowline_worker_lease (name, worker, owner, free_at, used_up_to)"
          + " values (?, ?, ?, ?, ?)";
  private static final String SELECT_LEASES_IN_WORKER_RANGE =
      "select worker, owner, free_at, used_up_to from bowline_worker_lease"
          + " where name = ? and worker between ? and ?";
  private static final String TAKE_OVER_LEASE =
      "update bowline_worker_lease set owner = ?, free_at = ?, used_up_to = ?"
          + WHERE_WORKER
          + " and free_at = ?";
  private static final String RENEW_LEASE =
      "update bowline_worker_lease set free_at = ?,"
          + " used_up_to = case when used_up_to > ? then used_up_to else ? end"
          + WHERE_WORKER;
  private static final String RELEASE_LEASE =
      "update bowline_worker_lease set owner = ?, free_at = ?, used_up_to = ?" + WHERE_WORKER;
  private static final String LOCK_WORKER_ROW =
      "select owner from bowline_worker_lease" + WHERE_WORKER + " for update";
  private static final String SHORTEN_LEASE =
      "update bowline_worker_lease set free_at = ?" + WHERE_WORKER + " and free_at = ?";

  /**
   * The row that is locked by each transaction which takes an id, so that they run one after
   * another.
   */
  private static final int MUTEX_WORKER_ID = -1;

  private final Transaction transaction;
  private final String workerIdPoolName;

  public WorkerLeaseRows(Transaction transaction, String workerIdPoolName) {
    this.transaction = transaction;
    this.workerIdPoolName = workerIdPoolName;
  }

  private record WorkerLeaseRow(
      int workerId, String owner, long freeAtMillis, long lastUsedIdTimestamp) {
    boolean isFree(long nowMillis, long firstIdTimestamp) {
      return freeAtMillis <= nowMillis && lastUsedIdTimestamp < firstIdTimestamp;
    }
  }

  /**
   * Takes a free worker id at random, so that services which lease from different stores rarely get
   * the same one.
   */
  public Optional<WorkerLease> acquireWorkerId(WorkerRange range, String owner, LeaseTerms terms)
      throws SQLException {
    lockMutexRow();
    long now = transaction.queryNowMillis();
    Map<Integer, WorkerLeaseRow> rowsByWorker = new HashMap<>();
    readRows(range).forEach(row -> rowsByWorker.put(row.workerId, row));
    List<Integer> workers =
        new ArrayList<>(IntStream.rangeClosed(range.first(), range.last()).boxed().toList());
    Collections.shuffle(workers, ThreadLocalRandom.current());
    for (int worker : workers) {
      WorkerLeaseRow row = rowsByWorker.get(worker);
      if (row == null) {
        insertLease(worker, formatOwner(owner, terms), freeAtMillis(now, terms), terms.upTo());
        return Optional.of(new WorkerLease(worker, owner));
      }
      // Only the row's last owner can have changed it since the read, and then keeps the worker
      // id.
      if (row.isFree(now, terms.from()) && tryTakeOver(row, owner, now, terms)) {
        return Optional.of(new WorkerLease(worker, owner));
      }
      shortenOverlongLease(row, now);
    }
    return Optional.empty();
  }

  private static long freeAtMillis(long nowMillis, LeaseTerms terms) {
    return nowMillis + terms.length().plus(terms.coolDown()).toMillis();
  }

  private static String formatOwner(String owner, LeaseTerms terms) {
    return LeaseOwnerCodec.formatWithLeaseDuration(owner, terms.length().plus(terms.coolDown()));
  }

  private void lockMutexRow() throws SQLException {
    if (lockAndReadOwner(MUTEX_WORKER_ID).isEmpty()) {
      insertLease(MUTEX_WORKER_ID, "", 0, 0);
    }
  }

  /** Locks the row of a worker id until the commit, and returns its owner. */
  private Optional<String> lockAndReadOwner(int worker) throws SQLException {
    return transaction.queryFirst(
        LOCK_WORKER_ROW, row -> row.getString(1), workerIdPoolName, worker);
  }

  private boolean lockAndCheckOwner(WorkerLease lease) throws SQLException {
    return lockAndReadOwner(lease.worker())
        .filter(owner -> LeaseOwnerCodec.isOwnedBy(owner, lease.owner()))
        .isPresent();
  }

  private void shortenOverlongLease(WorkerLeaseRow row, long nowMillis) throws SQLException {
    long latest = LeaseOwnerCodec.latestEndMillis(row.owner, row.freeAtMillis, nowMillis);
    if (latest < row.freeAtMillis) {
      transaction.update(SHORTEN_LEASE, latest, workerIdPoolName, row.workerId, row.freeAtMillis);
    }
  }

  private void insertLease(int worker, String owner, long freeAtMillis, long lastUsedIdTimestamp)
      throws SQLException {
    transaction.update(
        INSERT_LEASE, workerIdPoolName, worker, owner, freeAtMillis, lastUsedIdTimestamp);
  }

  private List<WorkerLeaseRow> readRows(WorkerRange range) throws SQLException {
    return transaction.queryList(
        SELECT_LEASES_IN_WORKER_RANGE,
        row -> new WorkerLeaseRow(row.getInt(1), row.getString(2), row.getLong(3), row.getLong(4)),
        workerIdPoolName,
        range.first(),
        range.last());
  }

  private boolean tryTakeOver(WorkerLeaseRow row, String owner, long nowMillis, LeaseTerms terms)
      throws SQLException {
    long usedUpTo = Math.max(row.lastUsedIdTimestamp, terms.upTo());
    long freeAt = freeAtMillis(nowMillis, terms);
    return transaction.update(
            TAKE_OVER_LEASE,
            formatOwner(owner, terms),
            freeAt,
            usedUpTo,
            workerIdPoolName,
            row.workerId,
            row.freeAtMillis)
        == 1;
  }

  public boolean renew(WorkerLease lease, LeaseTerms terms) throws SQLException {
    if (!lockAndCheckOwner(lease)) {
      return false;
    }
    long freeAt = freeAtMillis(transaction.queryNowMillis(), terms);
    transaction.update(
        RENEW_LEASE, freeAt, terms.upTo(), terms.upTo(), workerIdPoolName, lease.worker());
    return true;
  }

  public void release(WorkerLease lease, LeaseTerms terms) throws SQLException {
    if (!lockAndCheckOwner(lease)) {
      return;
    }
    long freeAt = transaction.queryNowMillis() + terms.coolDown().toMillis();
    String none = LeaseOwnerCodec.formatWithLeaseDuration("", terms.coolDown());
    transaction.update(RELEASE_LEASE, none, freeAt, terms.upTo(), workerIdPoolName, lease.worker());
  }
}
