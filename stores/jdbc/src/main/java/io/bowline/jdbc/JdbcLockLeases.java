// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.engine.Purging;
import io.bowline.jdbc.engine.lease.LeaseOwnerCodec;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows.TimeColumn;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.SingleRowStatements;
import io.bowline.lock.LeasedLocks;
import io.bowline.lock.LockLease;
import io.bowline.lock.LockLeases;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Leases of locks in the table {@code bowline_lock}, for {@link LeasedLocks}: one row for each
 * name, with its owner, its last token and the end of the lease by the database's clock.
 * Thread-safe.
 *
 * <p>A token is greater than the previous one, and at least the microseconds since 1970 by the
 * database's clock. So tokens keep growing although rows that are free for {@link #KEPT} are
 * deleted ({@value #DROPPED_AT_ONCE} at a time, in the background), and after restoring a backup;
 * unless the clock is set back by more than that, or one name is locked more than a million times a
 * second.
 */
public final class JdbcLockLeases implements LockLeases, MeterBinder {
  /** How long the row of a free lock is kept: 1 day. */
  public static final Duration KEPT = Duration.ofDays(1);

  /** The most rows that are deleted in one transaction: 100. */
  public static final int DROPPED_AT_ONCE = 100;

  private static final RequiredTable LOCK_TABLE =
      new RequiredTable("bowline_lock", "lock_key, name, owner, token, free_at");

  /** The aggregates make it return the time even if the lock has no row. */
  private static final String SELECT_TIME_AND_LOCK =
      "select %s, max(owner), max(token), max(free_at) from bowline_lock where lock_key = ?";

  private static final String LOCK_OWNER =
      "select owner from bowline_lock where lock_key = ? for update";
  private static final String INSERT_LOCK =
      "insert into bowline_lock (lock_key, name, owner, token, free_at) values (?, ?, ?, ?, ?)";
  private static final String TAKE_OVER_LOCK =
      "update bowline_lock set owner = ?, token = ?, free_at = ?"
          + " where lock_key = ? and token = ? and free_at = ?";
  private static final String SHORTEN_LEASE =
      "update bowline_lock set free_at = ? where lock_key = ? and free_at = ?";
  private static final String RENEW_LEASE =
      "update bowline_lock set free_at = ? where lock_key = ?";
  private static final String RELEASE_LOCK =
      "update bowline_lock set owner = '', free_at = %s where lock_key = ? and "
          + LeaseOwnerCodec.IS_OWNED_BY_SQL;

  private final JdbcTransactionRunner transactions;
  private final String lockNamespace;
  private final PurgeScheduler purge;

  private JdbcLockLeases(JdbcTransactionRunner transactions, String lockNamespace) {
    this.transactions = transactions;
    this.lockNamespace = lockNamespace;
    PurgeableRows free =
        PurgeableRows.of(LOCK_TABLE.name(), TimeColumn.millisColumn("free_at"), "lock_key");
    this.purge =
        new PurgeScheduler()
            .addTask(
                LOCK_TABLE.name(),
                new ExpiredRowSweeper(transactions, free, KEPT, DROPPED_AT_ONCE));
  }

  /**
   * Locks in this database, which is not used before the first call. Each call borrows a
   * connection, so give the locks a pool of their own if their holders have open transactions.
   *
   * @param realm separates the names of one use from those of another, such as {@code beans}
   * @throws IllegalArgumentException if the realm is blank
   */
  public static JdbcLockLeases in(DataSource database, String realm) {
    return new JdbcLockLeases(
        new JdbcTransactionRunner(database, LOCK_TABLE), Names.required("realm of locks", realm));
  }

  /**
   * Registers the gauge {@code bowline.lock.purge.lag}: how far the deletion of free locks is
   * behind. Spring Boot calls this for a bean.
   */
  @Override
  public void bindTo(MeterRegistry registry) {
    Gauge.builder("bowline.lock.purge.lag", purge, Purging::lagSeconds)
        .description("How far the deletion of free locks is behind")
        .baseUnit("seconds")
        .tag("realm", lockNamespace)
        .register(registry);
  }

  private byte[] rowKey(String name) {
    return RowKey.of(lockNamespace, name);
  }

  @Override
  public Optional<LockLease> take(String name, String owner, Duration leaseDuration) {
    purge.startPassIfDue();
    LockLease asked = new LockLease(name, owner, 0);
    return transactions.runOnSingleRow(
        "Taking the lock of " + LogSafeText.formatName(name),
        statements -> {
          statements.requireDurableCommit();
          return tryAcquire(statements, asked, leaseDuration);
        });
  }

  /**
   * A lock at a moment of the database's clock.
   *
   * @param owner null if the lock has no row
   */
  private record LockRow(
      long nowMillis, @Nullable String owner, long fencingToken, long freeAtMillis) {}

  private static LockRow readRow(SingleRowStatements statements, byte[] key) throws SQLException {
    return statements
        .queryFirst(
            SELECT_TIME_AND_LOCK.formatted(statements.dialect().nowMillisSql()),
            row -> new LockRow(row.getLong(1), row.getString(2), row.getLong(3), row.getLong(4)),
            (Object) key)
        .orElseThrow();
  }

  /**
   * Acquires the lock if it is free. A call that is repeated after an unanswered commit finds its
   * own owner in the row, and returns that lease.
   */
  private Optional<LockLease> tryAcquire(
      SingleRowStatements statements, LockLease requestedLease, Duration leaseDuration)
      throws SQLException {
    byte[] key = rowKey(requestedLease.name());
    String owner = LeaseOwnerCodec.formatWithLeaseDuration(requestedLease.owner(), leaseDuration);
    LockRow row = readRow(statements, key);
    long now = row.nowMillis;
    long least = Math.multiplyExact(now, 1_000);
    long end = now + leaseDuration.toMillis();
    if (row.owner == null) {
      String shown = RowKey.truncateName(lockNamespace + ": " + requestedLease.name());
      // If another process inserts the lock's row too, this work is repeated.
      statements.update(INSERT_LOCK, key, shown, owner, least, end);
      return Optional.of(new LockLease(requestedLease.name(), requestedLease.owner(), least));
    }
    if (LeaseOwnerCodec.isOwnedBy(row.owner, requestedLease.owner())) {
      return Optional.of(
          new LockLease(requestedLease.name(), requestedLease.owner(), row.fencingToken));
    }
    if (row.freeAtMillis > now) {
      long latest = LeaseOwnerCodec.latestEndMillis(row.owner, row.freeAtMillis, now);
      if (latest < row.freeAtMillis) {
        statements.update(SHORTEN_LEASE, latest, key, row.freeAtMillis);
      }
      return Optional.empty();
    }
    long token = Math.max(row.fencingToken + 1, least);
    return statements.update(
                TAKE_OVER_LOCK, owner, token, end, key, row.fencingToken, row.freeAtMillis)
            == 1
        ? Optional.of(new LockLease(requestedLease.name(), requestedLease.owner(), token))
        : Optional.empty();
  }

  @Override
  public boolean renew(LockLease lease, Duration leaseDuration) {
    return transactions.run(
        "Renewing the lock of " + LogSafeText.formatName(lease.name()),
        transaction -> {
          transaction.requireDurableCommit();
          long end = transaction.queryNowMillis() + leaseDuration.toMillis();
          byte[] key = rowKey(lease.name());
          // The update cannot tell, since some drivers do not count a row that it leaves as it is.
          boolean ours =
              transaction
                  .queryFirst(LOCK_OWNER, row -> row.getString(1), (Object) key)
                  .filter(owner -> LeaseOwnerCodec.isOwnedBy(owner, lease.owner()))
                  .isPresent();
          if (ours) {
            transaction.update(RENEW_LEASE, end, key);
          }
          return ours;
        });
  }

  @Override
  public void giveBack(LockLease lease) {
    String prefix = LeaseOwnerCodec.prefixOf(lease.owner());
    transactions.runOnSingleRow(
        "Releasing the lock of " + LogSafeText.formatName(lease.name()),
        statements ->
            statements.update(
                RELEASE_LOCK.formatted(statements.dialect().nowMillisSql()),
                rowKey(lease.name()),
                prefix.codePointCount(0, prefix.length()),
                prefix));
  }
}
