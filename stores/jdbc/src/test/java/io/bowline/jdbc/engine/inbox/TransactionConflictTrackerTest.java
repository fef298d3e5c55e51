// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import jakarta.transaction.RollbackException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import javax.transaction.xa.XAException;
import org.jooq.exception.DataChangedException;
import org.junit.jupiter.api.Test;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.OptimisticLockingFailureException;

final class TransactionConflictTrackerTest {
  private static List<Received> message(String id) {
    return List.of(Received.of(new Origin("orders", 0, "0", id), "anna", Map.of(), new byte[0]));
  }

  private static RollbackException rolledBack(int code) {
    RollbackException failure = new RollbackException("a test");
    failure.addSuppressed(new XAException(code));
    return failure;
  }

  @Test
  void conflictsOfFrameworksAreRecognizedAlsoAsCauses() {
    for (Exception conflict :
        List.of(
            new OptimisticLockingFailureException("a test"),
            new CannotAcquireLockException("a test"),
            new DataChangedException("a test"),
            rolledBack(XAException.XA_RBDEADLOCK))) {
      assertTrue(
          TransactionConflictTracker.isFrameworkConflict(new IllegalStateException(conflict)),
          conflict::toString);
    }
    assertFalse(
        TransactionConflictTracker.isFrameworkConflict(new DuplicateKeyException("a test")));
    assertFalse(
        TransactionConflictTracker.isFrameworkConflict(rolledBack(XAException.XA_RBINTEGRITY)));
  }

  @Test
  void aHandlerMayDeclareAConflictUnprocessable() {
    Exception conflict = new OptimisticLockingFailureException("a test");
    assertFalse(TransactionConflictTracker.isOutcomeChosenByHandler(conflict));
    assertTrue(
        TransactionConflictTracker.isOutcomeChosenByHandler(
            new Unprocessable("outdated", conflict)));
  }

  @Test
  void eachMessageIsPostponedForABoundedTime() {
    TransactionConflictTracker conflicts = new TransactionConflictTracker();
    long end = TransactionConflictTracker.MAX_POSTPONEMENT.toNanos();
    assertTrue(conflicts.tryPostpone(message("a"), 0));
    assertTrue(conflicts.tryPostpone(message("a"), end - 1));
    assertFalse(conflicts.tryPostpone(message("a"), end));
    assertTrue(conflicts.tryPostpone(message("b"), end));
    conflicts.recordSuccess(message("a"), 0, end);
    assertTrue(conflicts.tryPostpone(message("a"), end));
  }

  @Test
  void aReplayedDeadLetterIsRepeatedAndPostponedLikeANewMessage() {
    TransactionConflictTracker conflicts = new TransactionConflictTracker();
    long end = TransactionConflictTracker.MAX_POSTPONEMENT.toNanos();
    assertTrue(conflicts.tryPostpone(message("a"), 0));
    Map<String, String> headers = Map.of(DeadLetterHeaders.REPLAYS, "1");
    List<Received> replayed =
        List.of(Received.of(new Origin("orders", 0, "1", "a"), "anna", headers, new byte[0]));

    assertEquals(10, conflicts.maxTransactionAttempts(replayed, end));
    assertTrue(conflicts.tryPostpone(replayed, end));
    assertFalse(conflicts.tryPostpone(replayed, 2 * end));
  }

  @Test
  void callsRepeatMoreOftenForAWhileAfterAMessageHasWonARace() {
    TransactionConflictTracker conflicts = new TransactionConflictTracker();
    conflicts.recordSuccess(message("uncontested"), 0, 0);
    assertEquals(10, conflicts.maxTransactionAttempts(message("a"), 1));
    conflicts.recordSuccess(message("winner"), 1, 0);
    assertEquals(20, conflicts.maxTransactionAttempts(message("a"), 1));
    long end = TransactionConflictTracker.ASSUMED_CONTENTION_DURATION.toNanos();
    assertEquals(10, conflicts.maxTransactionAttempts(message("a"), end));
  }

  @Test
  void aMessageThatWaitsForALockIsNotRepeatedWithinItsLaterCalls() {
    TransactionConflictTracker conflicts = new TransactionConflictTracker();
    assertEquals(10, conflicts.maxTransactionAttempts(message("a"), 0));
    assertTrue(conflicts.tryPostpone(message("a"), 0));
    assertEquals(1, conflicts.maxTransactionAttempts(message("a"), 1));
  }

  @Test
  void aSerializationFailureNeitherBeginsNorRenewsTheMinute() {
    TransactionConflictTracker conflicts = new TransactionConflictTracker();
    long minute = TransactionConflictTracker.MAX_POSTPONEMENT.toNanos();
    conflicts.recordUnlimitedPostponement(message("a"));
    assertEquals(1, conflicts.maxTransactionAttempts(message("a"), 0));
    assertTrue(conflicts.tryPostpone(message("a"), 5 * minute));
    conflicts.recordUnlimitedPostponement(message("a"));
    assertFalse(conflicts.tryPostpone(message("a"), 6 * minute));
  }

  @Test
  void onlyTheDatabasesOwnReportIsASerializationFailure() {
    SQLException ofPostgresql = new SQLException("could not serialize access", "40001");
    SQLException ofMariaDb = new SQLException("Record has changed", "HY000", 1020);
    SQLException deadlockOfMysql = new SQLException("Deadlock found", "40001", 1213);
    SQLException lockTimeoutOfMysql = new SQLException("Lock wait timeout", "40001", 1205);
    List<SQLException> all = List.of(ofPostgresql, ofMariaDb, deadlockOfMysql, lockTimeoutOfMysql);
    Map.of(
            Dialects.POSTGRESQL, List.of(ofPostgresql),
            Dialects.MYSQL, List.of(ofMariaDb),
            Dialects.H2, List.of())
        .forEach((dialect, expected) ->
            assertEquals(
                expected,
                all.stream()
                    .filter(one ->
                        TransactionConflictTracker.isSerializationFailure(
                            dialect, new IllegalStateException(one)))
                    .toList()));
  }
}
