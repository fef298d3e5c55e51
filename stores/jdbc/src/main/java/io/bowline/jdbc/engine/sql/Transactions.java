// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.ManagedTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs work in separate transactions: takes a connection, sets READ COMMITTED, commits or rolls
 * back, and returns the connection with its former settings. A transaction that lost against
 * another one, or whose connection broke before the commit, is repeated, at most {@value #ATTEMPTS}
 * times in total. So is one on a read-only server; its connection is discarded, since another
 * server may have the address by now. A statement may take {@value #QUERY_SECONDS} s, and the
 * network may be silent for {@value #NETWORK_SECONDS} s. The database ends the transaction of a
 * silent client: see {@link TimeLimits}. The data source itself limits how long getting a
 * connection takes. Thread-safe.
 */
public final class Transactions {
  private static final Logger log = LoggerFactory.getLogger(Transactions.class);

  /** How long a statement may take, in seconds. */
  public static final int QUERY_SECONDS = 5;

  /**
   * How long the network may be silent, in seconds. Longer than a statement may take, so that a
   * slow statement fails with its own error.
   */
  public static final int NETWORK_SECONDS = 7;

  /** The most attempts of a transaction. */
  public static final int ATTEMPTS = 5;

  /** How long after the first attempt another one may begin: 5 s. */
  public static final Duration AGAIN_WITHIN = Duration.ofSeconds(5);

  /**
   * The shortest time between discarding two connections, so that a pool is not emptied at once.
   */
  private static final long DISCARDED_APART = TimeUnit.MILLISECONDS.toNanos(200);

  private final DataSource source;
  private final List<Table> tables;
  private final AtomicLong discardAt = new AtomicLong(System.nanoTime());
  private volatile @Nullable Dialect checked;
  private volatile List<String> risks = List.of();
  private volatile @Nullable Kind kind;

  /**
   * Properties of a database that never change.
   *
   * @param isolation the default level of its connections
   */
  public record Kind(Dialect dialect, int isolation, String place) {}

  /** The work of one transaction, which may be repeated. */
  public interface Work<T> {
    T in(Transaction transaction) throws SQLException;
  }

  /** Transactions that use these tables, whose existence is checked before the first one. */
  public Transactions(DataSource source, Table... tables) {
    this.source = CallersTransaction.bypassed(source);
    this.tables = List.of(tables);
  }

  /**
   * Runs work and commits it.
   *
   * @param what the operation, for error messages: {@code "Saving lane 3"}
   * @throws JdbcStoreException if it failed, or its result is unknown
   * @throws IllegalStateException if a table is missing, naming the statements to run; if a setting
   *     is unsafe; or if the data source returned the connection of another transaction
   * @throws IllegalArgumentException if the database is not supported
   */
  public <T> T run(String what, Work<T> work) {
    return run(what, AGAIN_WITHIN, work);
  }

  /**
   * Runs work and commits it, with a time limit: no attempt begins later, and each statement may
   * take that long, but at least 1 s and at most {@value #QUERY_SECONDS} s.
   */
  public <T> T run(String what, Duration longest, Work<T> work) {
    long begun = System.nanoTime();
    Duration within = longest.compareTo(AGAIN_WITHIN) < 0 ? longest : AGAIN_WITHIN;
    int seconds = (int) Math.max(1, Math.min(QUERY_SECONDS, within.plusMillis(999).toSeconds()));
    for (int attempt = 1; ; attempt++) {
      Connection connection = connection(what);
      long connected = System.nanoTime();
      try {
        return once(connection, what, seconds, work);
      } catch (SQLException failure) {
        boolean last = attempt == ATTEMPTS || System.nanoTime() - begun > within.toNanos();
        Kind known = kind;
        if (last || !isRetryable(failure, known)) {
          boolean late =
              known != null && LockWait.isTimeout(known.dialect, failure, connected, seconds);
          throw new JdbcStoreException(
              "%s at %s failed, attempt %d of at most %d: %s%s"
                  .formatted(
                      what,
                      place(known),
                      attempt,
                      ATTEMPTS,
                      late ? timeoutHint(seconds) : "",
                      describe(failure)),
              failure,
              false);
        }
        log.debug("{} is retried after attempt {}", what, attempt, failure);
      }
    }
  }

  /** A connection of the data source, not of a transaction of the caller. */
  public Connection connection() throws SQLException {
    return source.getConnection();
  }

  private Connection connection(String what) {
    try {
      return connection();
    } catch (SQLException failure) {
      throw new JdbcStoreException(
          "%s failed: the data source returned no connection to %s: %s"
              .formatted(what, place(kind), describe(failure)),
          failure,
          false);
    }
  }

  /** A pool may return connections that broke while they were idle; nothing is committed yet. */
  private static boolean isRetryable(SQLException failure, @Nullable Kind known) {
    return known == null
        ? Dialects.all().stream().anyMatch(dialect -> dialect.needsNewConnection(failure))
        : known.dialect.again(failure) || known.dialect.needsNewConnection(failure);
  }

  private static String timeoutHint(int seconds) {
    return "a statement may take "
        + seconds
        + " s, and may have waited for a row that another open transaction has locked: ";
  }

  private static String place(@Nullable Kind known) {
    return known == null ? "the database" : known.place;
  }

  private static String describe(SQLException failure) {
    return failure.getMessage()
        + " (SQLState "
        + failure.getSQLState()
        + ")"
        + SqlFailure.remedy(failure);
  }

  private <T> T once(Connection connection, String what, int seconds, Work<T> work)
      throws SQLException {
    BorrowedConnection borrowed = lend(connection, TimeLimits.ofStore(seconds));
    try {
      T result = work.in(borrowed.transaction());
      commit(borrowed, what);
      return result;
    } catch (Throwable failure) {
      undo(borrowed, failure);
      throw failure;
    } finally {
      borrowed.giveBack();
    }
  }

  /**
   * Commits. Unless the database reports that it has refused the commit, a failed commit may have
   * succeeded.
   */
  private void commit(BorrowedConnection borrowed, String what) throws SQLException {
    try {
      borrowed.connection().commit();
    } catch (SQLException failure) {
      if (borrowed.dialect().again(failure)) {
        throw failure;
      }
      throw new JdbcStoreException(
          "%s at %s: the result of the commit is unknown, so it may have succeeded: %s"
              .formatted(what, place(kind), describe(failure)),
          failure,
          true);
    }
  }

  /**
   * Rolls back. A connection to a server that can only read is discarded, since a pool would keep
   * it permanently, though another server may have taken over the address.
   */
  public void undo(BorrowedConnection borrowed, Throwable failure) {
    rollBack(borrowed.connection(), failure);
    if (isReadOnly(borrowed.dialect(), failure) && mayDiscard()) {
      discard(borrowed.connection(), failure);
    }
  }

  /** Discards the connection of a read-only server after a manager has rolled back. */
  public void undo(
      ManagedTransactions manager, Connection connection, Dialect dialect, Throwable failure) {
    if (isReadOnly(dialect, failure) && mayDiscard()) {
      manager.afterRollback(() -> abort(connection));
    }
  }

  private static boolean isReadOnly(Dialect dialect, Throwable failure) {
    return SqlFailure.in(failure).filter(dialect::isReadOnly).isPresent();
  }

  private boolean mayDiscard() {
    long now = System.nanoTime();
    long at = discardAt.get();
    return now - at >= 0 && discardAt.compareAndSet(at, now + DISCARDED_APART);
  }

  /**
   * Rolls back. If that fails, the connection is discarded, because restoring its settings might
   * commit the open transaction.
   */
  private static void rollBack(Connection connection, Throwable failure) {
    try {
      connection.rollback();
    } catch (SQLException | RuntimeException alsoFailed) {
      failure.addSuppressed(alsoFailed);
      discard(connection, failure);
    }
  }

  /** Aborts the connection, and closes it, since not all drivers support aborting. */
  private static void discard(Connection connection, Throwable failure) {
    abort(connection);
    close(connection, failure);
  }

  static void abort(Connection connection) {
    try {
      connection.abort(Runnable::run);
      // The failure of a statement makes a pool discard the connection.
      try (Statement statement = connection.createStatement()) {
        statement.execute("select 1");
      }
    } catch (SQLException | RuntimeException gone) {
      log.debug("A connection was discarded", gone);
    }
  }

  public static void close(Connection connection, Throwable failure) {
    try {
      connection.close();
    } catch (SQLException | RuntimeException alsoFailed) {
      failure.addSuppressed(alsoFailed);
    }
  }

  /** The properties of the database, read from this connection unless they are known. */
  public Kind kind(Connection connection) throws SQLException {
    Kind known = kind;
    if (known == null) {
      int isolation = connection.getTransactionIsolation();
      Dialect dialect = dialect(connection);
      Optional<String> against = dialect.againstReadCommitted(connection);
      if (against.isPresent()) {
        throw UnsafeDatabase.refusal(connection, List.of(against.get()));
      }
      known = new Kind(dialect, isolation, RedactedAddress.of(connection));
      kind = known;
    }
    return known;
  }

  /** The properties of the database, if they are known already. */
  public @Nullable Kind kind() {
    return kind;
  }

  /** Begins a transaction on a connection of the data source; closes it if that fails. */
  public BorrowedConnection lend(Connection connection, TimeLimits limits) throws SQLException {
    try {
      Kind known = kind;
      return known == null
          ? BorrowedConnection.of(
              connection,
              Dialects.of(connection.getMetaData()),
              limits,
              () -> inspect(connection).isolation)
          : BorrowedConnection.of(connection, known.dialect, limits, known::isolation);
    } catch (Throwable failure) {
      close(connection, failure);
      throw failure;
    }
  }

  /** Reads the properties of the database and checks the tables. */
  private Kind inspect(Connection connection) throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(true); // a transaction would keep the tables locked without a limit
    try {
      return kind(connection);
    } finally {
      if (!connection.isClosed()) {
        connection.setAutoCommit(autoCommit);
      }
    }
  }

  /**
   * The dialect of the database, read from a connection in a transaction of the caller. The first
   * call checks the tables and the settings.
   */
  public Dialect dialect(Connection connection) throws SQLException {
    Dialect known = checked;
    if (known == null) {
      Middleware.requireSupported(connection);
      known = Dialects.of(connection.getMetaData()).forSession(connection);
      risks = UnsafeDatabase.check(connection, known, tables.stream().map(Table::name).toList());
      for (Table table : tables) {
        table.check(connection, known);
      }
      checked = known;
    }
    return known;
  }

  /** The unsafe settings that the first transaction has found, and that only degrade health. */
  public List<String> risks() {
    return risks;
  }
}
