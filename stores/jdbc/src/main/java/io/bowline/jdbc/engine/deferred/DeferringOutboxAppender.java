// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.CommitScript;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.AppendedKeyCounter;
import io.bowline.sequence.SequenceKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Appends rows to one outbox that get their key numbers at the commit. Thread-safe. */
public final class DeferringOutboxAppender {
  private static final Logger log = LoggerFactory.getLogger(DeferringOutboxAppender.class);

  static final Comparator<DeferringOutboxAppender> LOCK_ORDER =
      Comparator.comparing(
          outbox -> Objects.requireNonNull(outbox.counters).source() + " " + outbox.outboxName);

  private final String outboxName;
  private final @Nullable KeyCounters counters;
  private final CommitStatementRunner statementRunner;

  /** Whether a trial has shown if the account and the table allow a row to be numbered later. */
  private volatile boolean hasTriedMoving;

  private final AtomicBoolean locksAtOnce = new AtomicBoolean();

  /** Runs the last statements of a transaction, with the outbox's time limit and errors. */
  public interface CommitStatementRunner {
    void run(
        Connection connection,
        Supplier<String> description,
        JdbcTransactionRunner.TransactionWork<?> work)
        throws SQLException;
  }

  /**
   * Creates the appender of one outbox.
   *
   * @param counters those that its appends lock; null if they lock none
   */
  public DeferringOutboxAppender(
      String outboxName, @Nullable KeyCounters counters, CommitStatementRunner statementRunner) {
    this.outboxName = outboxName;
    this.counters = counters;
    this.statementRunner = statementRunner;
  }

  /** Finds what will number these messages; empty if they need no numbers, or need them at once. */
  public Optional<DeferredAppends> findDeferral(
      Connection connection, Transaction transaction, List<Message> messages) throws SQLException {
    Optional<Message> keyed = messages.stream().filter(one -> one.key().isPresent()).findFirst();
    if (counters == null || keyed.isEmpty()) {
      return Optional.empty();
    }
    Optional<DeferredAppends> appends =
        DeferredAppends.find(connection).filter(DeferredAppends::isOpen);
    // A message that is numbered at once would overtake those that wait for the commit.
    if (appends.isEmpty() || appends.get().hasMessagesOf(this)) {
      return appends;
    }
    if (!hasTriedMoving) {
      createRows(transaction)
          .findObstacleToMoving(connection, transaction, keyed.get())
          .ifPresent(this::switchToEarlyLocking);
      hasTriedMoving = true;
    }
    return locksAtOnce.get() ? Optional.empty() : appends;
  }

  private void switchToEarlyLocking(String obstacle) {
    if (locksAtOnce.getAndSet(true)) {
      return;
    }
    log.warn(
        "Appends to outbox {} lock their keys at once, which can cause deadlocks, since the commit"
            + " cannot move a row of table bowline_outbox: {}. Remove the cause and restart, or"
            + " accept it, in Spring with bowline.outbox.immediate-appends=true",
        outboxName,
        obstacle);
  }

  /** Holds or inserts messages that have ids, and waits for no other transaction. */
  public void append(Transaction transaction, DeferredAppends appends, List<Message> messages)
      throws SQLException {
    if (!appends.tryStage(this, transaction, messages)) {
      appends.insertStagedAppends();
      insertUnnumbered(transaction, appends, messages);
    }
  }

  void insertNumbered(Transaction transaction, List<Message> messages) throws SQLException {
    new OutboxRowInserter(transaction, outboxName)
        .appendWithKeys(messages, Objects.requireNonNull(counters));
  }

  void insertNumberedIn(CommitScript script, Transaction transaction, List<Message> messages) {
    new OutboxRowInserter(transaction, outboxName)
        .appendIn(script, messages, Objects.requireNonNull(counters));
  }

  void runBeforeCommit(
      Connection connection,
      Supplier<String> description,
      JdbcTransactionRunner.TransactionWork<?> work)
      throws SQLException {
    statementRunner.run(connection, description, work);
  }

  String describeAppend(List<SequenceKey> keys) {
    return "Appending "
        + RowKey.summarizeNames(keys.stream().map(UnnumberedRows::describe).toList())
        + " to outbox "
        + outboxName;
  }

  void insertUnnumbered(Transaction transaction, DeferredAppends appends, List<Message> messages)
      throws SQLException {
    List<Message> keyed = new ArrayList<>();
    List<Message> keyless = new ArrayList<>();
    messages.forEach(one -> (one.key().isPresent() ? keyed : keyless).add(one));
    UnnumberedRows rows = appends.findRowsOf(this).orElseGet(() -> createRows(transaction));
    if (!rows.tryInsert(transaction, keyed)) {
      throw stopDeferring(UnnumberedRows.REDIRECTED, null);
    }
    appends.setRowsOf(this, rows);
    new OutboxRowInserter(transaction, outboxName).append(keyless, null);
  }

  void numberRows(Connection connection, UnnumberedRows rows) throws SQLException {
    AppendedKeyCounter.warnIfTooMany(outboxName, rows.keys());
    statementRunner.run(
        connection,
        () -> describeAppend(rows.keys()),
        transaction -> {
          TransactionIntegrityCheck.withRowEvidence(
                  connection, transaction.dialect(), NoRollbackEvidence.NONE)
              .verifyNotAborted();
          try {
            rows.number(transaction);
          } catch (SQLException failure) {
            boolean isOutOfReach =
                SqlFailureClassifier.isMissingTable(failure)
                    || SqlFailureClassifier.isAccessDenied(failure)
                    || UnnumberedRows.UNREACHABLE_ROW_STATE.equals(failure.getSQLState());
            throw isOutOfReach
                ? stopDeferring(
                    "the transaction has changed the row, its schema or its rights after the"
                        + " append, or lacks a right",
                    failure)
                : failure;
          }
          return true;
        });
  }

  /**
   * Has later transactions lock at once, and returns the error for the transaction that showed why.
   */
  private SQLException stopDeferring(String obstacle, @Nullable SQLException cause) {
    switchToEarlyLocking(obstacle);
    return new SQLTransactionRollbackException(
        "A message of outbox %s cannot be numbered at the commit, since %s. Repeat the transaction, and set bowline.outbox.immediate-appends=true"
            .formatted(outboxName, obstacle),
        "40000",
        cause);
  }

  private UnnumberedRows createRows(Transaction transaction) {
    return UnnumberedRows.create(
        transaction.dialect(), outboxName, Objects.requireNonNull(counters));
  }
}
