// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import static io.bowline.engine.store.InboxFailureAction.MAX_ATTEMPTS;
import static io.bowline.engine.store.InboxFailureAction.POSTPONE;
import static io.bowline.engine.store.InboxFailureAction.REPEAT;
import static io.bowline.engine.store.InboxFailureAction.THROW;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.store.InboxFailureAction;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class InboxFailureActionTest {
  private static final Duration SOON = Duration.ofMillis(5);
  private static final Duration LATE = InboxFailureAction.RETRY_WINDOW;

  private static InboxFailureAction first(TransactionPhase phase, DatabaseFailureKind kind) {
    return InboxFailureAction.of(phase, kind, 1, SOON);
  }

  @ParameterizedTest
  @EnumSource
  void withoutAConnectionTheMessageWaits(DatabaseFailureKind kind) {
    assertEquals(POSTPONE, first(TransactionPhase.CONNECT, kind));
  }

  /** No message fares better then, and none must die of it. */
  @ParameterizedTest
  @EnumSource
  void aFailureBeforeTheHandlerUsesNoAttempt(DatabaseFailureKind kind) {
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      InboxFailureAction verdict =
          InboxFailureAction.of(TransactionPhase.BEFORE_HANDLER, kind, attempt, LATE);
      assertEquals(
          attempt == 1 && kind == DatabaseFailureKind.CONNECTION_BROKEN ? REPEAT : POSTPONE,
          verdict);
    }
  }

  @ParameterizedTest
  @CsvSource({"BEFORE_HANDLER", "HANDLER", "COMMIT"})
  void aLostConflictIsRetriedABoundedNumberOfTimes(TransactionPhase phase) {
    InboxFailureAction end = phase == TransactionPhase.BEFORE_HANDLER ? POSTPONE : THROW;
    assertEquals(
        REPEAT, InboxFailureAction.of(phase, DatabaseFailureKind.CONFLICT, MAX_ATTEMPTS - 1, SOON));
    assertEquals(
        end, InboxFailureAction.of(phase, DatabaseFailureKind.CONFLICT, MAX_ATTEMPTS, SOON));
    assertEquals(end, InboxFailureAction.of(phase, DatabaseFailureKind.CONFLICT, 2, LATE));
  }

  @ParameterizedTest
  @CsvSource({"BEFORE_HANDLER, POSTPONE", "HANDLER, THROW", "COMMIT, POSTPONE"})
  void afterABrokenConnectionItIsDoneOnceMoreHoweverLongThatTook(
      TransactionPhase phase, InboxFailureAction end) {
    assertEquals(
        REPEAT,
        InboxFailureAction.of(
            phase, DatabaseFailureKind.CONNECTION_BROKEN, 1, Duration.ofHours(1)));
    assertEquals(
        REPEAT,
        InboxFailureAction.of(
            phase, DatabaseFailureKind.CONNECTION_BROKEN, MAX_ATTEMPTS - 1, SOON));
    assertEquals(end, InboxFailureAction.of(phase, DatabaseFailureKind.CONNECTION_BROKEN, 2, LATE));
    assertEquals(
        end,
        InboxFailureAction.of(phase, DatabaseFailureKind.CONNECTION_BROKEN, MAX_ATTEMPTS, SOON));
  }

  @Test
  void aDatabaseThatCannotWritePostpones() {
    assertEquals(POSTPONE, first(TransactionPhase.HANDLER, DatabaseFailureKind.UNABLE_TO_WRITE));
    assertEquals(POSTPONE, first(TransactionPhase.COMMIT, DatabaseFailureKind.UNABLE_TO_WRITE));
  }

  @Test
  void aHandlersOwnFailureIsThrown() {
    assertEquals(THROW, first(TransactionPhase.HANDLER, DatabaseFailureKind.OTHER));
    assertEquals(THROW, first(TransactionPhase.COMMIT, DatabaseFailureKind.OTHER));
  }

  /** A deferred constraint, a transaction that had failed: not done, and the handler's doing. */
  @ParameterizedTest
  @CsvSource({
    "23503, OTHER",
    "25P02, OTHER",
    "40001, CONFLICT",
    "53100, UNABLE_TO_WRITE",
    "08006, CONNECTION_BROKEN"
  })
  void aCommitThatWasRefusedWasNotDone(String state, DatabaseFailureKind kind) {
    SQLException failure = new SQLException("a test", state);
    assertEquals(kind, Dialects.POSTGRESQL.errors().classifyCommitFailure(failure));
  }

  /** A deferred trigger, or a statement that a transaction manager runs at the commit. */
  @ParameterizedTest
  @CsvSource({"22001", "21000", "42P01", "45000", "P0001", "0A000", "54000", "90022"})
  void aStatementThatFailsInTheCommitIsTheHandlers(String state) {
    SQLException failure = new SQLException("a test", state);
    assertEquals(
        DatabaseFailureKind.OTHER, Dialects.POSTGRESQL.errors().classifyCommitFailure(failure));
  }

  @Test
  void anyOtherCommitMayHaveBeenDone() {
    for (String state : new String[] {"HY000", "57014", "XX000", ""}) {
      SQLException failure = new SQLException("a test", state);
      assertEquals(
          DatabaseFailureKind.CONNECTION_BROKEN,
          Dialects.POSTGRESQL.errors().classifyCommitFailure(failure));
    }
    assertEquals(
        DatabaseFailureKind.CONNECTION_BROKEN,
        Dialects.H2.errors().classifyCommitFailure(new SQLRecoverableException("a test")));
  }
}
