// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.lease;

import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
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
      // Only its last owner can have changed it since, and then keeps it.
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
    try (PreparedStatement hold = transaction.prepare(HOLD)) {
      hold.setString(1, name);
      hold.setInt(2, worker);
      try (ResultSet row = hold.executeQuery()) {
        return row.next() ? Optional.of(row.getString(1)) : Optional.empty();
      }
    }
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
    try (PreparedStatement insert = transaction.prepare(INSERT)) {
      insert.setString(1, name);
      insert.setInt(2, worker);
      insert.setString(3, owner);
      insert.setLong(4, freeAt);
      insert.setLong(5, usedUpTo);
      insert.executeUpdate();
    }
  }

  private List<Row> read(WorkerRange range) throws SQLException {
    List<Row> rows = new ArrayList<>();
    try (PreparedStatement read = transaction.prepare(READ)) {
      read.setString(1, name);
      read.setInt(2, range.first());
      read.setInt(3, range.last());
      try (ResultSet row = read.executeQuery()) {
        while (row.next()) {
          rows.add(new Row(row.getInt(1), row.getString(2), row.getLong(3), row.getLong(4)));
        }
      }
    }
    return rows;
  }

  private boolean take(Row row, String owner, long now, LeaseTerms terms) throws SQLException {
    try (PreparedStatement take = transaction.prepare(TAKE)) {
      take.setString(1, stored(owner, terms));
      take.setLong(2, freeAt(now, terms));
      take.setLong(3, Math.max(row.usedUpTo, terms.upTo()));
      take.setString(4, name);
      take.setInt(5, row.worker);
      take.setLong(6, row.freeAt);
      return take.executeUpdate() == 1;
    }
  }

  public boolean renew(WorkerLease lease, LeaseTerms terms) throws SQLException {
    if (!isHeld(lease)) {
      return false;
    }
    long now = transaction.now();
    try (PreparedStatement renew = transaction.prepare(RENEW)) {
      renew.setLong(1, freeAt(now, terms));
      renew.setLong(2, terms.upTo());
      renew.setLong(3, terms.upTo());
      renew.setString(4, name);
      renew.setInt(5, lease.worker());
      renew.executeUpdate();
      return true;
    }
  }

  public void giveBack(WorkerLease lease, LeaseTerms terms) throws SQLException {
    if (!isHeld(lease)) {
      return;
    }
    long now = transaction.now();
    try (PreparedStatement end = transaction.prepare(GIVE_BACK)) {
      end.setString(1, LeaseOwner.stored("", terms.coolDown()));
      end.setLong(2, now + terms.coolDown().toMillis());
      end.setLong(3, terms.upTo());
      end.setString(4, name);
      end.setInt(5, lease.worker());
      end.executeUpdate();
    }
  }
}
