// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.engine.ScheduledSends;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Instant;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.jdbc.support.SQLExceptionTranslator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The appends and changes of scheduled messages in one transaction of Spring and one outbox. Fails
 * the commit if they would not be part of it, and notifies the relay after it. The first appended
 * message stands for all: whatever rolls back the transaction after a later one removes it too. For
 * the thread of the transaction.
 */
public final class OutboxWriteVerifier
    implements TransactionSynchronization, OutboxWriter.AppendCallbackMarker {
  private static final SQLExceptionTranslator SQL_EXCEPTION_TRANSLATOR =
      new SQLExceptionSubclassTranslator();

  /**
   * Several scheduled messages are verified at the commit, since one that is scheduled and then
   * cancelled proves nothing.
   */
  private static final int MAX_SCHEDULES_VERIFIED_AT_COMMIT = 4;

  private final JdbcOutbox outbox;
  private final Connection connection;
  private final SavepointAwareValue<AppendedMessage> firstAppended = new SavepointAwareValue<>();
  private final SavepointAwareValue<SQLException> failurePreventingCommit =
      new SavepointAwareValue<>();

  /** By id, the due times of the first changed messages; empty for a cancelled one. */
  private final SavepointAwareValue<Map<String, Optional<Instant>>> dueTimesById =
      new SavepointAwareValue<>();

  private record AppendedMessage(Message message, String id) {}

  /** A value that a rollback to a savepoint of Spring resets to what it was then. */
  private static final class SavepointAwareValue<T> {
    private final IdentityHashMap<Object, T> valuesAtSavepoints = new IdentityHashMap<>(0);
    private @Nullable T value;

    void setIfAbsent(T newValue) {
      if (value == null) {
        value = newValue;
      }
    }

    void onSavepoint(Object savepoint) {
      if (value != null) {
        valuesAtSavepoints.put(savepoint, value);
      }
    }

    void onRollbackTo(Object savepoint) {
      value = valuesAtSavepoints.get(savepoint);
    }
  }

  private OutboxWriteVerifier(JdbcOutbox outbox, Connection connection) {
    this.outbox = outbox;
    this.connection = connection;
  }

  /**
   * The verifier of the writes to this outbox in the current transaction, which has this
   * connection. It is registered at the first call.
   */
  public static OutboxWriteVerifier ofCurrentTransaction(JdbcOutbox outbox, Connection connection) {
    return TransactionAppendState.current()
        .map(
            late ->
                late.verifiersByOutbox.computeIfAbsent(
                    outbox, any -> findOrRegister(outbox, connection)))
        .orElseGet(() -> findOrRegister(outbox, connection));
  }

  private static OutboxWriteVerifier findOrRegister(JdbcOutbox outbox, Connection connection) {
    for (Object one : TransactionSynchronizationManager.getSynchronizations()) {
      if (one instanceof OutboxWriteVerifier known && known.outbox == outbox) {
        return known;
      }
    }
    OutboxWriteVerifier appended = new OutboxWriteVerifier(outbox, connection);
    TransactionSynchronizationManager.registerSynchronization(appended);
    return appended;
  }

  public void recordAppend(Message message, String id) {
    firstAppended.setIfAbsent(new AppendedMessage(message, id));
  }

  public void recordSchedule(String id, Instant due) {
    expectDueTimeAtCommit(
        id, Optional.of(Instant.ofEpochMilli(ScheduledSends.toDueEpochMillis(due))));
  }

  public void recordCancellation(String id) {
    expectDueTimeAtCommit(id, Optional.empty());
  }

  private void expectDueTimeAtCommit(String id, Optional<Instant> due) {
    Map<String, Optional<Instant>> expected = new HashMap<>(expectedDueTimes());
    if (expected.size() < MAX_SCHEDULES_VERIFIED_AT_COMMIT || expected.containsKey(id)) {
      expected.put(id, due);
      dueTimesById.value = expected;
    }
  }

  private Map<String, Optional<Instant>> expectedDueTimes() {
    return dueTimesById.value == null ? Map.of() : dueTimesById.value;
  }

  public void recordFailure(SQLException thrown) {
    failurePreventingCommit.setIfAbsent(
        new SQLTransactionRollbackException(
            "An append or a change of a scheduled message failed, but the exception was caught, so"
                + " the change would be committed without its message. Let the exception propagate,"
                + " or give the part that may fail the propagation REQUIRES_NEW",
            "40000",
            thrown));
  }

  void requireNoFailure() {
    if (failurePreventingCommit.value != null) {
      throw translateException(
          "Committing messages of outbox " + outbox.name(), failurePreventingCommit.value);
    }
  }

  @Override
  public void savepoint(Object savepoint) {
    firstAppended.onSavepoint(savepoint);
    failurePreventingCommit.onSavepoint(savepoint);
    dueTimesById.onSavepoint(savepoint);
  }

  @Override
  public void savepointRollback(Object savepoint) {
    firstAppended.onRollbackTo(savepoint);
    failurePreventingCommit.onRollbackTo(savepoint);
    dueTimesById.onRollbackTo(savepoint);
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    requireNoFailure();
    try {
      if (!PlatformTransactionRunner.isInInboxTransaction()) {
        verifyWritesStillExist();
      }
    } catch (SQLException refused) {
      throw translateException("Committing messages of outbox " + outbox.name(), refused);
    }
  }

  /**
   * Verifies the appends before the commit of an enclosing transaction, which may have changed the
   * due times.
   */
  void verifyAppendsAgain() {
    dueTimesById.value = null;
    beforeCommit(false);
  }

  private void verifyWritesStillExist() throws SQLException {
    if (firstAppended.value != null) {
      outbox.verify(connection, firstAppended.value.message, firstAppended.value.id);
    }
    for (Map.Entry<String, Optional<Instant>> expected : expectedDueTimes().entrySet()) {
      if (!outbox.dueAt(connection, expected.getKey()).equals(expected.getValue())) {
        throw new SQLTransactionRollbackException(
            "A message was scheduled, rescheduled or cancelled in this transaction, but that was"
                + " undone, as by a deadlock whose exception was caught. Let such exceptions"
                + " propagate, set savepoints only through Spring, and change scheduled messages"
                + " only through TransactionalOutbox",
            "40000");
      }
    }
  }

  @Override
  public void afterCommit() {
    outbox.wake();
  }

  public static DataAccessException translateException(String task, SQLException failure) {
    DataAccessException known = SQL_EXCEPTION_TRANSLATOR.translate(task, null, failure);
    return known == null ? new UncategorizedSQLException(task, null, failure) : known;
  }
}
