// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import static io.bowline.engine.InboxVerdict.AGAIN;
import static io.bowline.engine.InboxVerdict.MAX_ATTEMPTS;
import static io.bowline.engine.InboxVerdict.POSTPONE;
import static io.bowline.engine.InboxVerdict.THROW;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.InboxVerdict;
import io.bowline.engine.InboxVerdict.Phase;
import io.bowline.jdbc.engine.sql.Dialects;
import io.bowline.jdbc.engine.sql.SqlFailure;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class InboxVerdictTest {
  private static final Duration SOON = Duration.ofMillis(5);
  private static final Duration LATE = InboxVerdict.RETRY_WINDOW;

  private static InboxVerdict first(Phase phase, SqlFailure kind) {
    return InboxVerdict.of(phase, kind.toVerdictCause(), 1, SOON);
  }

  @ParameterizedTest
  @EnumSource
  void withoutAConnectionTheMessageWaits(SqlFailure kind) {
    assertEquals(POSTPONE, first(Phase.CONNECT, kind));
  }

  /** No message fares better then, and none must die of it. */
  @ParameterizedTest
  @EnumSource
  void aFailureBeforeTheHandlerUsesNoAttempt(SqlFailure kind) {
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      InboxVerdict verdict = InboxVerdict.of(Phase.BEFORE, kind.toVerdictCause(), attempt, LATE);
      assertEquals(attempt == 1 && kind == SqlFailure.BROKEN ? AGAIN : POSTPONE, verdict);
    }
  }

  @ParameterizedTest
  @CsvSource({"BEFORE", "HANDLER", "COMMIT"})
  void aLostConflictIsRetriedABoundedNumberOfTimes(Phase phase) {
    InboxVerdict end = phase == Phase.BEFORE ? POSTPONE : THROW;
    assertEquals(
        AGAIN, InboxVerdict.of(phase, SqlFailure.LOST.toVerdictCause(), MAX_ATTEMPTS - 1, SOON));
    assertEquals(end, InboxVerdict.of(phase, SqlFailure.LOST.toVerdictCause(), MAX_ATTEMPTS, SOON));
    assertEquals(end, InboxVerdict.of(phase, SqlFailure.LOST.toVerdictCause(), 2, LATE));
  }

  @ParameterizedTest
  @CsvSource({"BEFORE, POSTPONE", "HANDLER, THROW", "COMMIT, POSTPONE"})
  void afterABrokenConnectionItIsDoneOnceMoreHoweverLongThatTook(Phase phase, InboxVerdict end) {
    assertEquals(
        AGAIN, InboxVerdict.of(phase, SqlFailure.BROKEN.toVerdictCause(), 1, Duration.ofHours(1)));
    assertEquals(
        AGAIN, InboxVerdict.of(phase, SqlFailure.BROKEN.toVerdictCause(), MAX_ATTEMPTS - 1, SOON));
    assertEquals(end, InboxVerdict.of(phase, SqlFailure.BROKEN.toVerdictCause(), 2, LATE));
    assertEquals(
        end, InboxVerdict.of(phase, SqlFailure.BROKEN.toVerdictCause(), MAX_ATTEMPTS, SOON));
  }

  @Test
  void aDatabaseThatCannotWritePostpones() {
    assertEquals(POSTPONE, first(Phase.HANDLER, SqlFailure.UNABLE));
    assertEquals(POSTPONE, first(Phase.COMMIT, SqlFailure.UNABLE));
  }

  @Test
  void aHandlersOwnFailureIsThrown() {
    assertEquals(THROW, first(Phase.HANDLER, SqlFailure.OTHER));
    assertEquals(THROW, first(Phase.COMMIT, SqlFailure.OTHER));
  }

  /** A deferred constraint, a transaction that had failed: not done, and the handler's doing. */
  @ParameterizedTest
  @CsvSource({"23503, OTHER", "25P02, OTHER", "40001, LOST", "53100, UNABLE", "08006, BROKEN"})
  void aCommitThatWasRefusedWasNotDone(String state, SqlFailure kind) {
    SQLException failure = new SQLException("a test", state);
    assertEquals(kind, SqlFailure.classifyCommitFailure(Dialects.POSTGRESQL, failure));
  }

  /** A deferred trigger, or a statement that a transaction manager runs at the commit. */
  @ParameterizedTest
  @CsvSource({"22001", "21000", "42P01", "45000", "P0001", "0A000", "54000", "90022"})
  void aStatementThatFailsInTheCommitIsTheHandlers(String state) {
    SQLException failure = new SQLException("a test", state);
    assertEquals(SqlFailure.OTHER, SqlFailure.classifyCommitFailure(Dialects.POSTGRESQL, failure));
  }

  @Test
  void anyOtherCommitMayHaveBeenDone() {
    for (String state : new String[] {"HY000", "57014", "XX000", ""}) {
      SQLException failure = new SQLException("a test", state);
      assertEquals(
          SqlFailure.BROKEN, SqlFailure.classifyCommitFailure(Dialects.POSTGRESQL, failure));
    }
    assertEquals(
        SqlFailure.BROKEN,
        SqlFailure.classifyCommitFailure(Dialects.H2, new SQLRecoverableException("a test")));
  }
}
