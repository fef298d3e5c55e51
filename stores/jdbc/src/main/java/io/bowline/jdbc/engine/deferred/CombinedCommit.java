// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.ScriptSyntax;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.statement.SqlCondition;
import io.bowline.jdbc.engine.sql.transaction.CommitScript;
import io.bowline.jdbc.engine.sql.transaction.ScriptedSession;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.jdbc.engine.sql.watch.StagedWrite;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the next commit of a connection takes along in its {@link CommitScript}. If other code uses
 * the connection first, the statements are sent by themselves. For the thread of the transaction.
 */
public final class CombinedCommit implements StagedWrite {
  private static final Logger log = LoggerFactory.getLogger(CombinedCommit.class);

  /** The state of a script whose condition does not hold. */
  private static final String FAILED_CONDITION_SQL_STATE = "45B01";

  /** PostgreSQL's state for a statement that was cancelled, which a commit never is. */
  private static final String CANCELLED_SQL_STATE = "57014";

  private final ConnectionWatch watch;
  private final Dialect dialect;
  private final ScriptSyntax syntax;
  private @Nullable StagedAppends appends;
  private Function<SQLException, @Nullable RuntimeException> refusalTranslator = _ -> null;
  private @Nullable ScriptedSession session;
  private @Nullable SqlCondition stillOpen;
  private boolean isCommitted;
  private @Nullable SQLException ended;

  /** The failure of a script that may have committed. */
  private @Nullable SQLException failureInDoubt;

  private CombinedCommit(ConnectionWatch watch, Dialect dialect, ScriptSyntax syntax) {
    this.watch = watch;
    this.dialect = dialect;
    this.syntax = syntax;
  }

  /**
   * A transaction without a statement gets no script: its connection may have broken while it was
   * idle, and only a failure before the commit allows a repetition.
   */
  private static Optional<CombinedCommit> create(ConnectionWatch watch, Dialect dialect)
      throws SQLException {
    return watch.hasRunStatement()
        ? CommitScript.findAcceptedSyntax(watch, dialect)
            .map(found -> new CombinedCommit(watch, dialect, found))
        : Optional.empty();
  }

  /**
   * Has the commit take these staged appends along; false if it cannot.
   *
   * @param refusalTranslator returns what the commit throws if it has stored nothing; null for the
   *     failure itself
   */
  static boolean tryCarry(
      ConnectionWatch watch,
      Dialect dialect,
      StagedAppends appends,
      Function<SQLException, @Nullable RuntimeException> refusalTranslator)
      throws SQLException {
    CombinedCommit commit = create(watch, dialect).orElse(null);
    if (commit == null || appends.mayOutlastNetworkTimeout()) {
      return false;
    }
    commit.appends = appends;
    commit.refusalTranslator = refusalTranslator;
    return watch.tryStage(staged -> appends.equals(staged) ? commit : null);
  }

  /**
   * Has the commit restore the session of this transaction, if it can. The commit must be next.
   *
   * @param stillOpen what holds unless the transaction has ended meanwhile; null for no check
   * @return whether the commit will fail unless that holds
   */
  public static boolean tryEndSession(Transaction transaction, @Nullable SqlCondition stillOpen)
      throws SQLException {
    ScriptedSession session = transaction.findScriptedSession().orElse(null);
    CombinedCommit fresh =
        session == null ? null : create(session.watch(), transaction.dialect()).orElse(null);
    return fresh != null
        && fresh.watch.tryStage(staged -> {
          StagedWrite next = staged == null ? fresh : staged;
          if (!(next instanceof CombinedCommit commit)) {
            return null;
          }
          commit.session = session;
          commit.stillOpen = stillOpen;
          return commit;
        });
  }

  /** Leaves the session to its transaction, which restores it after the commit. */
  @Override
  public void send() throws SQLException {
    if (stillOpen != null
        && new Transaction(watch.target(), dialect)
                .queryLong("select " + stillOpen.sql(), stillOpen.values().toArray())
            == 0) {
      throw TransactionIntegrityCheck.endedError();
    }
    if (appends != null) {
      appends.send();
    }
  }

  @Override
  public void drop() {
    if (appends != null) {
      appends.drop();
    }
  }

  @Override
  public boolean sendAtCommit() throws SQLException {
    try {
      if (appends == null) {
        runScript(new Transaction(watch.target(), dialect));
      } else {
        appends.runBeforeCommit(this::runScript);
      }
    } catch (SQLException | RuntimeException failure) {
      if (isCommitted) {
        log.debug("A statement has failed after the commit", failure);
      } else if (failure instanceof SQLException ofDatabase) {
        throwCommitFailure(Objects.requireNonNullElse(ended, ofDatabase));
      } else {
        throw failure;
      }
    }
    return isCommitted;
  }

  private void throwCommitFailure(SQLException failure) throws SQLException {
    if (failureInDoubt != null) {
      throw failureInDoubt;
    }
    watch.recordRefusedCommit(failure);
    RuntimeException translated = refusalTranslator.apply(failure);
    if (translated != null) {
      throw translated;
    }
    throw failure;
  }

  private boolean runScript(Transaction transaction) throws SQLException {
    CommitScript script = new CommitScript(syntax, transaction);
    if (stillOpen != null) {
      script.add(
          syntax.failUnless(stillOpen.sql(), FAILED_CONDITION_SQL_STATE).orElseThrow(),
          stillOpen.values());
    }
    if (appends != null) {
      appends.addTo(script, transaction);
    }
    List<String> toAutoCommit =
        watch.scripts().returnsToAutoCommit() ? syntax.enableAutoCommit() : List.of();
    List<String> afterCommit =
        new ArrayList<>(session == null ? List.of() : session.statementsToRestore());
    afterCommit.addAll(toAutoCommit);
    try {
      script.commit(afterCommit, () -> isCommitted = true);
    } catch (SQLException failure) {
      if (!JdbcCalls.sqlStateOf(failure).equals(ScriptSyntax.COMMIT_LEFT_SQL_STATE)) {
        classify(failure);
        throw failure;
      }
    } finally {
      if (isCommitted && session != null) {
        session.recordRestored();
      }
      if (isCommitted && !toAutoCommit.isEmpty()) {
        watch.recordEarlyAutoCommit();
      }
    }
    return true;
  }

  private void classify(SQLException failure) {
    String state = JdbcCalls.sqlStateOf(failure);
    if (dialect.errors().classifyCommitFailure(failure) == DatabaseFailureKind.CONNECTION_BROKEN
        && !state.equals(CANCELLED_SQL_STATE)) {
      failureInDoubt = failure;
    }
    if (state.equals(FAILED_CONDITION_SQL_STATE)) {
      ended = TransactionIntegrityCheck.endedError();
    }
    watch.scripts().recordFailure(failure);
  }
}
