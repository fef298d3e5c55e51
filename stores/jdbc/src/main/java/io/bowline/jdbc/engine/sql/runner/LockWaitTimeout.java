// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.TransactionControl;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * How long statements in a transaction of the caller wait for other transactions.
 *
 * @param settingName the name under which users change it
 */
public record LockWaitTimeout(String settingName, int seconds) {
  /**
   * The default wait for a lock: 20 s, less than the timeout of an inbox and the lock timeout of
   * MySQL.
   */
  public static final Duration DEFAULT = Duration.ofSeconds(20);

  private static final Duration MAX_CONFIGURABLE_WAIT = Duration.ofDays(1);

  /** The state of a statement that was cancelled. */
  private static final String CANCELLED_SQL_STATE = "57014";

  /**
   * The wait for a lock has timed out. The transaction is not repeated, since it would wait as long
   * again.
   */
  public static final class Exceeded extends SQLTimeoutException {
    private static final long serialVersionUID = 1;

    private Exceeded(String message, SQLException cause) {
      super(message, CANCELLED_SQL_STATE, cause);
    }
  }

  /**
   * A limit, rounded up to whole seconds.
   *
   * @throws IllegalArgumentException unless it is above 0 and at most a day
   */
  public static LockWaitTimeout of(String setting, Duration maxWait) {
    if (maxWait.isNegative() || maxWait.isZero() || maxWait.compareTo(MAX_CONFIGURABLE_WAIT) > 0) {
      throw new IllegalArgumentException(
          setting + " is above 0 and at most a day, but it was " + maxWait);
    }
    return new LockWaitTimeout(setting, (int) maxWait.plusSeconds(1).minusNanos(1).toSeconds());
  }

  /** This limit, or the time that the transaction has left if that is shorter, but at least 1 s. */
  public LockWaitTimeout limitedTo(Duration timeLeft) {
    long left = Math.max(1, timeLeft.plusMillis(999).toSeconds());
    return left < seconds ? new LockWaitTimeout("timeout of the transaction", (int) left) : this;
  }

  /**
   * Runs statements that may wait for the lock of a row.
   *
   * @param description the operation and what it locks, for the error
   */
  public <T> T runWithLockTimeout(
      Connection connection,
      Dialect dialect,
      Supplier<String> description,
      JdbcTransactionRunner.TransactionWork<T> work)
      throws SQLException {
    long begun = System.nanoTime();
    TransactionControl.SettingRestorer undo =
        dialect.transactionControl().setLockTimeout(connection, seconds);
    try (undo) {
      return work.runIn(new Transaction(connection, dialect, seconds));
    } catch (SQLException failure) {
      if (!isTimeout(dialect, failure, begun, seconds)) {
        throw failure;
      }
      throw new Exceeded(
          ("%s did not end within %d s (%s). Probably another open transaction has done the same"
                  + " and holds the lock: roll back and repeat, and shorten that transaction or"
                  + " raise the limit. The database says: %s")
              .formatted(description.get(), seconds, settingName, failure.getMessage()),
          failure);
    }
  }

  /** Whether a statement was cancelled at its time limit. */
  public static boolean isCancelledStatement(SQLException failure) {
    return failure instanceof SQLTimeoutException
        || CANCELLED_SQL_STATE.equals(failure.getSQLState());
  }

  /**
   * Whether work that began at this time failed by the limit of a statement. Drivers report that in
   * too many ways, so the time decides.
   */
  public static boolean isTimeout(
      Dialect dialect, SQLException failure, long startNanos, int timeoutSeconds) {
    long early = TimeUnit.MILLISECONDS.toNanos(50); // the clocks of the database differ a little
    return System.nanoTime() - startNanos >= TimeUnit.SECONDS.toNanos(timeoutSeconds) - early
        && !dialect.errors().needsNewConnection(failure)
        && !dialect.errors().isRolledBack(failure);
  }
}
