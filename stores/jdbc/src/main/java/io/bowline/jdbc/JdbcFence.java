// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.lock.FencedOff;
import io.bowline.lock.HeldLock;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Compares fencing tokens in the transaction that writes, by the table {@code bowline_fence}, which
 * has the highest token of each name. So a process that was paused until another one had its lock
 * cannot write late, whatever the lock store has forgotten. Other writers of the same name wait
 * until the transaction ends. Thread-safe.
 *
 * <p><b>Pass the fence before you read.</b> Until then, an earlier holder can still commit, and you
 * would overwrite its change. If you read outside the writing transaction, pass the fence twice: in
 * a committed transaction before the read, and in the one that writes.
 *
 * <p>Locks of PostgreSQL, MariaDB, MySQL, H2, Redis and ZooKeeper can be used, but all locks of a
 * name must come from the same store, since tokens of different stores are not comparable. There is
 * one row for each name; {@code delete from bowline_fence where touched_at < …} removes those that
 * were not written for longer than a process can be paused.
 */
public final class JdbcFence {
  /** The default {@link #lockTimeout}: 20 s. */
  public static final Duration DEFAULT_LOCK_TIMEOUT = LockWaitTimeout.DEFAULT;

  private static final String RAISE_TOKEN =
      "update bowline_fence set token = ?, touched_at = %s where fence_key = ? and token <= ?";
  private static final String INSERT_FENCE =
      "insert into bowline_fence (fence_key, name, token, touched_at) values (?, ?, ?, %s)";
  private static final String SELECT_TOKEN = "select token from bowline_fence where fence_key = ?";

  private final String lockNamespace;
  private final LockWaitTimeout lockWait;
  private volatile @Nullable Dialect dialect;
  private volatile boolean databaseSettingsChecked;

  private JdbcFence(String lockNamespace, Duration lockTimeout) {
    this.lockNamespace = lockNamespace;
    this.lockWait = LockWaitTimeout.of("lockTimeout of the fence", lockTimeout);
  }

  /**
   * Creates a fence, which checks the fencing tokens of one set of lock names.
   *
   * @param realm separates these names from others, such as {@code beans}; all who write the same
   *     data use the same realm
   * @throws IllegalArgumentException if it is blank
   */
  public static JdbcFence of(String realm) {
    return new JdbcFence(Names.required("realm of a fence", realm), DEFAULT_LOCK_TIMEOUT);
  }

  /**
   * A copy with this limit on the wait for open transactions that have checked a token of the same
   * lock name. The default is 20 s. A shorter lock timeout of PostgreSQL, MariaDB or MySQL applies
   * too.
   *
   * @param maxWait rounded up to whole seconds
   * @throws IllegalArgumentException unless it is above 0 and at most a day
   */
  @CheckReturnValue
  public JdbcFence lockTimeout(Duration maxWait) {
    return new JdbcFence(lockNamespace, maxWait);
  }

  /**
   * Records the lock's token, unless a higher one has passed for this name, and waits for open
   * transactions that have passed. Call it before the transaction's first read, since at REPEATABLE
   * READ on MariaDB and MySQL that read fixes the snapshot. Roll back if it throws. A deadlock
   * undoes the check together with the rest of the transaction: code that catches SQL exceptions in
   * a transaction of its own calls it again before the commit.
   *
   * @param businessConnection the connection of the writing transaction, not in auto-commit mode
   * @throws FencedOff if a higher token was used
   * @throws IllegalStateException if the connection is in auto-commit mode, which would prove
   *     nothing; or if the table or a setting of the database is unsafe
   * @throws SQLException if the database fails, the table is missing, or the {@link #lockTimeout}
   *     is over
   */
  public void pass(Connection businessConnection, HeldLock lock) throws SQLException {
    if (businessConnection.getAutoCommit()) {
      throw new IllegalStateException(
          "Comparing the token of lock "
              + formatName(lock)
              + ": the connection is in auto-commit mode, so the effect would be in another"
              + " transaction; call setAutoCommit(false) first");
    }
    byte[] key = RowKey.of(lockNamespace, lock.name());
    Dialect known = detectDialect(businessConnection);
    Supplier<String> what =
        () -> "Passing the fence " + lockNamespace + " under lock " + formatName(lock);
    if (!lockWait.runWithLockTimeout(
        businessConnection, known, what, t -> tryRaiseFence(t, key, lock))) {
      throw new FencedOff(
          ("Writing under lock %s with token %d is refused, because a later holder has passed the"
               + " fence with token %s. Roll this transaction back, take the lock again, and read"
               + " again")
              .formatted(
                  formatName(lock),
                  lock.token(),
                  readTokenText(new Transaction(businessConnection, known), SELECT_TOKEN, key)));
    }
    if (!databaseSettingsChecked) {
      UnsafeDatabase.checkSettingsWithoutSnapshot(businessConnection, known, "bowline_fence");
      databaseSettingsChecked = true;
    }
  }

  private static String formatName(HeldLock lock) {
    return LogSafeText.formatName(lock.name());
  }

  private boolean tryRaiseFence(Transaction transaction, byte[] fenceKey, HeldLock lock)
      throws SQLException {
    Optional<String> raise = transaction.dialect().raiseFenceSql();
    long token = lock.token();
    String shown = RowKey.truncateName(lockNamespace + ": " + lock.name());
    if (raise.isPresent()) {
      transaction.update(transaction.withoutSnapshotCheck(raise.get()), fenceKey, shown, token);
      // At REPEATABLE READ only a locking read returns the newest token.
      return readTokenText(
              transaction, transaction.withoutSnapshotCheck(SELECT_TOKEN + " for update"), fenceKey)
          .equals(Long.toString(token));
    }
    String now = transaction.dialect().nowTimestampSql();
    if (transaction.update(RAISE_TOKEN.formatted(now), token, fenceKey, token) > 0) {
      return true;
    }
    transaction.insertIfAbsent(INSERT_FENCE.formatted(now), fenceKey, shown, token);
    return transaction.update(RAISE_TOKEN.formatted(now), token, fenceKey, token) > 0;
  }

  private Dialect detectDialect(Connection connection) throws SQLException {
    Dialect known = dialect;
    if (known == null) {
      known = Dialects.of(connection.getMetaData()).forSession(connection);
      dialect = known;
    }
    return known;
  }

  private String readTokenText(Transaction transaction, String query, byte[] fenceKey)
      throws SQLException {
    return transaction
        .queryFirst(query, row -> Long.toString(row.getLong(1)), fenceKey)
        .orElse("a higher one");
  }
}
