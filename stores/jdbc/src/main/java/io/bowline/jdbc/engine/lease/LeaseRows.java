// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.lease;

import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** The rows of one name in the table of worker leases, in one transaction. */
public final class LeaseRows {
  private static final String WHERE = " where name = ? and worker = ?";
  private static final String INSERT =
      "insert into bowline_worker_lease (name, worker, owner, free_at, used_up_to)"
          + " values (?, ?, ?, ?, ?)";
  private static final String READ =
      "select worker, owner, free_at, used_up_to from bowline_worker_lease"
          + " where name = ? and worker between ? and ? order by free_at, worker";
  private static final String TAKE =
      "update bowline_worker_lease set owner = ?, free_at = ?, used_up_to = ?"
          + WHERE
          + " and free_at = ?";
  private static final String RENEW =
      "update bowline_worker_lease set free_at = ?,"
          + " used_up_to = case when used_up_to > ? then used_up_to else ? end"
          + WHERE;
  private static final String GIVE_BACK =
      "update bowline_worker_lease set owner = ?, free_at = ?, used_up_to = ?" + WHERE;
  private static final String HOLD =
      "select owner from bowline_worker_lease" + WHERE + " for update";
  private static final String SHORTEN =
      "update bowline_worker_lease set free_at = ?" + WHERE + " and free_at = ?";

  /**
   * The row that is locked by each transaction which takes an id, so that they run one after
   * another.
   */
  private static final int LOCKED = -1;

  private final Transaction transaction;
  private final String name;

  public LeaseRows(Transaction transaction, String name) {
    this.transaction = transaction;
    this.name = name;
  }

  private record Row(int worker, String owner, long freeAt, long usedUpTo) {
    boolean isFree(long now, long from) {
      return freeAt <= now && usedUpTo < from;
    }
  }

  /** Takes the worker id that has been free the longest, or one that was never taken. */
  public Optional<WorkerLease> take(WorkerRange range, String owner, LeaseTerms terms)
      throws SQLException {
    lock();
    long now = transaction.now();
    List<Row> rows = read(range);
    for (Row row : rows) {
      // Only the row's last owner can have changed it since the read, and then keeps the worker
      // id.
      if (row.isFree(now, terms.from()) && take(row, owner, now, terms)) {
        return Optional.of(new WorkerLease(row.worker, owner));
      }
      shorten(row, now);
    }
    for (int worker = range.first(); worker <= range.last(); worker++) {
      int candidate = worker;
      if (rows.stream().noneMatch(row -> row.worker == candidate)) {
        insert(worker, stored(owner, terms), freeAt(now, terms), terms.upTo());
        return Optional.of(new WorkerLease(worker, owner));
      }
    }
    return Optional.empty();
  }

  private static long freeAt(long now, LeaseTerms terms) {
    return now + terms.length().plus(terms.coolDown()).toMillis();
  }

  private static String stored(String owner, LeaseTerms terms) {
    return LeaseOwner.stored(owner, terms.length().plus(terms.coolDown()));
  }

  private void lock() throws SQLException {
    if (held(LOCKED).isEmpty()) {
      insert(LOCKED, "", 0, 0);
    }
  }

  /** Locks the row of a worker id until the commit, and returns its owner. */
  private Optional<String> held(int worker) throws SQLException {
    return transaction.first(HOLD, row -> row.getString(1), name, worker);
  }

  private boolean isHeld(WorkerLease lease) throws SQLException {
    return held(lease.worker()).filter(owner -> LeaseOwner.isOf(owner, lease.owner())).isPresent();
  }

  private void shorten(Row row, long now) throws SQLException {
    long latest = LeaseOwner.end(row.owner, row.freeAt, now);
    if (latest < row.freeAt) {
      transaction.update(SHORTEN, latest, name, row.worker, row.freeAt);
    }
  }

  private void insert(int worker, String owner, long freeAt, long usedUpTo) throws SQLException {
    transaction.update(INSERT, name, worker, owner, freeAt, usedUpTo);
  }

  private List<Row> read(WorkerRange range) throws SQLException {
    return transaction.list(
        READ,
        row -> new Row(row.getInt(1), row.getString(2), row.getLong(3), row.getLong(4)),
        name,
        range.first(),
        range.last());
  }

  private boolean take(Row row, String owner, long now, LeaseTerms terms) throws SQLException {
    long usedUpTo = Math.max(row.usedUpTo, terms.upTo());
    long freeAt = freeAt(now, terms);
    return transaction.update(
            TAKE, stored(owner, terms), freeAt, usedUpTo, name, row.worker, row.freeAt)
        == 1;
  }

  public boolean renew(WorkerLease lease, LeaseTerms terms) throws SQLException {
    if (!isHeld(lease)) {
      return false;
    }
    long freeAt = freeAt(transaction.now(), terms);
    transaction.update(RENEW, freeAt, terms.upTo(), terms.upTo(), name, lease.worker());
    return true;
  }

  public void giveBack(WorkerLease lease, LeaseTerms terms) throws SQLException {
    if (!isHeld(lease)) {
      return;
    }
    long freeAt = transaction.now() + terms.coolDown().toMillis();
    String none = LeaseOwner.stored("", terms.coolDown());
    transaction.update(GIVE_BACK, none, freeAt, terms.upTo(), name, lease.worker());
  }
}
