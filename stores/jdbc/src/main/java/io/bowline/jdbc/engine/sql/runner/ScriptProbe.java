// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import io.bowline.engine.Threads;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.ScriptSyntax;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.driver.JdbcMiddlewareDetector;
import io.bowline.jdbc.engine.sql.transaction.CommitScript;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.watch.ScriptSupport;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the way to a database accepts a {@link CommitScript}, by one that writes
 * nothing. A pooler or a firewall may refuse it, and the script of a real transaction cannot be
 * repeated in another form. The trial runs once a transaction has asked for its result, on a
 * connection of its own. Thread-safe.
 */
public final class ScriptProbe implements ScriptSupport {
  private static final Logger log = LoggerFactory.getLogger(ScriptProbe.class);

  /** How long after a trial without a result the next one may begin: 10 s. */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

  /** The SQL states of a syntax error, and of a feature that is not supported. */
  private static final Pattern REFUSED_FORM = Pattern.compile("42000|42601|0A...");

  private enum Result {
    UNASKED,
    PENDING,
    ACCEPTED,
    REFUSED
  }

  private final @Nullable DataSource backgroundSource;
  private final AtomicReference<Result> result = new AtomicReference<>(Result.UNASKED);
  private final AtomicLong nextTrialNanos = new AtomicLong(System.nanoTime());
  private volatile boolean returnsToAutoCommit;

  private ScriptProbe(@Nullable DataSource backgroundSource) {
    this.backgroundSource = backgroundSource;
  }

  /** For the owner of the transactions, which calls {@link #runIfDue} before each. */
  public static ScriptProbe betweenTransactions() {
    return new ScriptProbe(null);
  }

  /** For a manager's transactions, which must not wait for a second connection. */
  public static ScriptProbe inBackground(DataSource database) {
    return new ScriptProbe(database);
  }

  @Override
  public boolean isAccepted() {
    if (result.get() == Result.ACCEPTED) {
      return true;
    }
    result.compareAndSet(Result.UNASKED, Result.PENDING);
    DataSource source = backgroundSource;
    if (source != null && tryBeginTrial()) {
      Threads.start("bowline-database-check", () -> runOnConnectionOf(source));
    }
    return false;
  }

  @Override
  public boolean returnsToAutoCommit() {
    return returnsToAutoCommit;
  }

  @Override
  public void recordFailure(SQLException failure) {
    if (REFUSED_FORM.matcher(JdbcCalls.sqlStateOf(failure)).matches()) {
      recordRefusal(failure);
    }
  }

  private void recordRefusal(SQLException refusal) {
    if (result.getAndSet(Result.REFUSED) != Result.REFUSED) {
      log.info(
          "Commits take a round trip of their own, since the database or a proxy has refused one"
              + " that came with other statements: {}",
          SqlFailureClassifier.describeWithoutMessage(refusal));
    }
  }

  /** Runs a trial that was asked for, on a connection that has just come from the data source. */
  public void runIfDue(Connection fresh) {
    if (tryBeginTrial()) {
      try {
        runOn(fresh);
      } catch (SQLException | RuntimeException failure) {
        log.debug("A commit with other statements could not be tried", failure);
      }
    }
  }

  private boolean tryBeginTrial() {
    if (result.get() != Result.PENDING) {
      return false;
    }
    long now = System.nanoTime();
    long at = nextTrialNanos.get();
    return now - at >= 0 && nextTrialNanos.compareAndSet(at, now + RETRY_INTERVAL.toNanos());
  }

  private void runOnConnectionOf(DataSource source) {
    try (Connection connection = source.getConnection()) {
      runOn(connection);
    } catch (SQLException | RuntimeException failure) {
      log.debug("A commit with other statements could not be tried", failure);
    }
  }

  private void runOn(Connection connection) throws SQLException {
    Dialect dialect = Dialects.of(connection.getMetaData());
    Optional<ScriptSyntax> syntax = dialect.transactionControl().findScriptSyntax(connection);
    if (syntax.isEmpty() || !JdbcMiddlewareDetector.isTransparent(connection)) {
      return;
    }
    returnsToAutoCommit = connection.getAutoCommit();
    BorrowedConnection borrowed = BorrowedConnection.beginAtCurrentIsolation(connection, dialect);
    try {
      runScript(connection, dialect, syntax.get());
      result.compareAndSet(Result.PENDING, Result.ACCEPTED);
    } catch (SQLException failure) {
      if (dialect.errors().classify(failure) == DatabaseFailureKind.OTHER) {
        recordRefusal(failure);
      }
      connection.rollback();
      throw failure;
    } finally {
      borrowed.restoreSettings();
    }
  }

  /**
   * The driver must notice what the script has done, or it would not begin the next transaction.
   */
  private void runScript(Connection connection, Dialect dialect, ScriptSyntax syntax)
      throws SQLException {
    List<String> afterCommit = returnsToAutoCommit ? syntax.enableAutoCommit() : List.of();
    CommitScript script = new CommitScript(syntax, new Transaction(connection, dialect));
    script.addInsert("select ?", List.of(1));
    script.commit(afterCommit, () -> {});
    if (dialect.transactionControl().mayHaveOpenTransaction(connection)
        || connection.unwrap(Connection.class).getAutoCommit() == afterCommit.isEmpty()) {
      throw new SQLException("The driver has not noticed the end of the transaction");
    }
    connection.commit();
  }
}
