// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import io.bowline.jdbc.engine.outbox.OutboxAppend;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.sql.Purge;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the messages of marking rows that other code has committed, as a stored procedure can,
 * and whose transaction then failed or died. Such a row is the only copy of a message whose change
 * may be stored. Thread-safe.
 */
public final class AbandonedMarks implements Purge.Task {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.jdbc.JdbcOutbox");

  /** How long a marking row is left to its own transaction before it counts as abandoned: 10 s. */
  private static final Duration MIN_AGE = Duration.ofSeconds(10);

  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(2);

  private static final String SELECT_OLDEST_MARKS =
      "select id, message from bowline_outbox where outbox = ? and lane = ?"
          + " and appended_at < %s - ? order by outbox, lane, id";

  private final Transactions transactions;
  private final String outbox;
  private final @Nullable String source;
  private final OncePerMinute warningLimiter = new OncePerMinute();
  private volatile boolean searchRequested;

  private record Mark(long id, Message message) {}

  /**
   * Creates the search for the abandoned marks of an outbox.
   *
   * @param source the source of the outbox's key sequences; null without them
   */
  public AbandonedMarks(Transactions transactions, String outbox, @Nullable String source) {
    this.transactions = transactions;
    this.outbox = outbox;
    this.source = source;
  }

  /** Runs the requested searches in the background, until the result is closed. */
  public Purge startSearches() {
    return new Purge().addTask(OutboxTables.ROWS.name(), this).scheduleEvery(SEARCH_INTERVAL);
  }

  /**
   * Requests a search for abandoned marks. Called only when a count has found rows, so that an
   * empty outbox costs no further query.
   */
  public void requestSearch() {
    Transactions.Kind kind = transactions.cachedDatabaseKind();
    searchRequested = kind != null && !kind.dialect().hasLocalSettings();
  }

  @Override
  public Purge.Step runStep() {
    if (!searchRequested) {
      return Purge.Step.DONE;
    }
    searchRequested = false; // after a failure, the next count requests a search again
    searchRequested =
        transactions.run("Recovering appends of outbox " + outbox, this::appendOldest);
    return new Purge.Step(0, searchRequested, Duration.ZERO);
  }

  /**
   * Appends the message of the oldest abandoned mark. Each transaction takes one message, and so
   * locks only one counter.
   */
  private boolean appendOldest(Transaction transaction) throws SQLException {
    List<Mark> oldest =
        transaction.queryWithLimit(
            SELECT_OLDEST_MARKS.formatted(transaction.dialect().nowMillisSql()),
            row -> new Mark(row.getLong(1), OutboxCodec.decode(row.getBytes(2))),
            outbox,
            OutboxTables.MARKS_LANE,
            MIN_AGE.toMillis(),
            1);
    for (Mark mark : oldest) {
      if (transaction.update(AppendMarks.Rows.DELETE_MARK, mark.id) > 0) {
        new OutboxAppend(transaction, outbox).append(List.of(mark.message), source);
        logRecovery(mark.message);
      }
    }
    return !oldest.isEmpty();
  }

  private void logRecovery(Message message) {
    if (warningLimiter.allows(outbox)) {
      log.warn(
          "Message {} for topic {} in outbox {} is sent late: a procedure, DDL or a COMMIT"
              + " statement committed it, and its transaction has not completed. Changes that JPA"
              + " had not flushed by then may be missing. Leave the commit to the transaction"
              + " manager. Logged at most once a minute",
          UserText.escape(message.id().orElseThrow()),
          message.topic(),
          outbox);
    }
  }
}
