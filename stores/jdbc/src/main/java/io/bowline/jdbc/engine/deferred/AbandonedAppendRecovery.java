// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adopts the {@link UnnumberedRows} that other code has committed, as a stored procedure can, and
 * whose transaction then failed or died. Such a row is the only copy of a message whose change may
 * be stored. Thread-safe.
 */
public final class AbandonedAppendRecovery implements PurgeScheduler.PurgeTask {
  private static final Logger log = LoggerFactory.getLogger(AbandonedAppendRecovery.class);

  /**
   * How long the unnumbered row is left to its own transaction before it counts as abandoned: 10 s.
   */
  private static final Duration MIN_AGE_TO_COUNT_AS_ABANDONED = Duration.ofSeconds(10);

  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(2);

  private static final String SELECT_OLDEST_ABANDONED_APPENDS =
      "select id, message from bowline_outbox where outbox = ? and lane = ?"
          + " and appended_at < %s - ? order by outbox, lane, id";

  private final JdbcTransactionRunner transactions;
  private final String outboxName;
  private final @Nullable KeyCounters counters;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private volatile boolean searchRequested;

  private record AbandonedRow(long rowId, Message message) {}

  /**
   * Creates the search for unnumbered rows that deferred appends have left behind in an outbox.
   *
   * @param counters those that its appends lock; null if they lock none
   */
  public AbandonedAppendRecovery(
      JdbcTransactionRunner transactions, String outboxName, @Nullable KeyCounters counters) {
    this.transactions = transactions;
    this.outboxName = outboxName;
    this.counters = counters;
  }

  /** Runs the requested searches in the background, until the result is closed. */
  public PurgeScheduler startSearches() {
    return new PurgeScheduler()
        .addTask(OutboxTables.PENDING_MESSAGES.name(), this)
        .scheduleEvery(SEARCH_INTERVAL);
  }

  /**
   * Requests the recovery of messages whose rows were committed but never numbered. Called only
   * when a count of the outbox has found rows, so that an empty outbox costs no further query.
   */
  public void requestSearch() {
    searchRequested = true;
  }

  @Override
  public PurgeScheduler.StepResult runStep() {
    if (!searchRequested) {
      return PurgeScheduler.StepResult.DONE;
    }
    searchRequested = false; // after a failure, the next count requests a search again
    searchRequested =
        transactions.run(
            "Recovering appends of outbox " + outboxName, this::recoverOldestAbandonedAppend);
    return new PurgeScheduler.StepResult(0, searchRequested, Duration.ZERO);
  }

  /**
   * Appends the message of the oldest unnumbered row that a deferred append has left behind. Each
   * transaction takes one message, and so locks only one counter.
   */
  private boolean recoverOldestAbandonedAppend(Transaction transaction) throws SQLException {
    transaction.forceIndexes();
    List<AbandonedRow> oldest =
        transaction.queryWithLimit(
            SELECT_OLDEST_ABANDONED_APPENDS.formatted(transaction.dialect().nowMillisSql()),
            row -> new AbandonedRow(row.getLong(1), OutboxCodec.decode(row.getBytes(2))),
            outboxName,
            OutboxTables.DEFERRED_APPENDS_LANE,
            MIN_AGE_TO_COUNT_AS_ABANDONED.toMillis(),
            1);
    for (AbandonedRow row : oldest) {
      if (transaction.update(RowsNumberedByCopy.DELETE, row.rowId) > 0) {
        new OutboxRowInserter(transaction, outboxName).append(List.of(row.message), counters);
        logRecovery(row.message);
      }
    }
    return !oldest.isEmpty();
  }

  private void logRecovery(Message message) {
    throttledLog.warnFor(
        outboxName,
        "Message {} for topic {} in outbox {} is sent late: a procedure, DDL or a COMMIT"
            + " statement committed it, and its transaction has not completed. Changes that JPA"
            + " had not flushed by then may be missing. Leave the commit to the transaction"
            + " manager",
        LogSafeText.formatName(message.id().orElseThrow()),
        LogSafeText.formatName(message.topic()),
        outboxName);
  }
}
