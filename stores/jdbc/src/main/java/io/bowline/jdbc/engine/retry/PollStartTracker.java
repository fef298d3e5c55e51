// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The due time at which polls begin to read an index. Thread-safe.
 *
 * <p>PostgreSQL keeps the entries of deleted rows until they are a fifth of the table, and they
 * gather in front of the due ones. So a large table is read from its beginning only every 10 s. The
 * polls in between begin at its first row, or at a time from which no write is uncommitted,
 * whichever is earlier. They miss only a row that was more than 10 s overdue when it was written.
 */
final class PollStartTracker {
  /** A start that precedes every due time, so that the whole index is read. */
  private static final long START_OF_INDEX = Long.MIN_VALUE;

  /** How far in the past a new due time may be: 10 s. */
  private static final long MAX_BACKDATING_MILLIS = 10_000;

  private static final long RECOMPUTE_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  /** A table with fewer rows is vacuumed before its deleted ones fill more than a few pages. */
  private static final int MIN_ROWS_OF_LARGE_TABLE = 5_000;

  private final RequiredTable table;

  /**
   * Whether the account may read the catalog. If not, the size of the table is unknown, and the
   * table is polled like a small one.
   */
  private volatile boolean canReadCatalog;

  private volatile CachedPollStart cachedStart =
      new CachedPollStart(START_OF_INDEX, System.nanoTime(), null, null);

  /**
   * The transactions of the server at one time.
   *
   * @param oldestOpenTransactionId the id of the oldest one that is open and has written
   * @param nextTransactionId the id that the next one to write will get
   */
  private record TransactionHorizon(
      long timeMillis, long oldestOpenTransactionId, long nextTransactionId) {
    boolean haveAllTransactionsEndedBy(TransactionHorizon later) {
      return nextTransactionId <= later.oldestOpenTransactionId;
    }
  }

  /**
   * Where polls begin, and when that is computed again.
   *
   * @param lastFullyEndedHorizon the latest horizon whose transactions have all ended
   * @param horizonAwaitingTransactionEnds the horizon that will take its place
   */
  private record CachedPollStart(
      long startMillis,
      long recomputeAtNanos,
      @Nullable TransactionHorizon lastFullyEndedHorizon,
      @Nullable TransactionHorizon horizonAwaitingTransactionEnds) {}

  PollStartTracker(RequiredTable table) {
    this.table = table;
  }

  /**
   * Returns the due time from which a poll in this transaction reads the index.
   *
   * @param earliestDueReader reads the first due time from the beginning of the index
   */
  long findStartMillis(
      Transaction transaction,
      JdbcTransactionRunner.TransactionWork<Optional<Long>> earliestDueReader)
      throws SQLException {
    CachedPollStart known = cachedStart;
    Optional<String> query = transaction.dialect().oldestOpenTransactionQuery();
    if (query.isPresent() && System.nanoTime() - known.recomputeAtNanos >= 0) {
      known = recomputeStart(known, transaction, query.get(), earliestDueReader);
      cachedStart = known;
    }
    return known.startMillis;
  }

  private CachedPollStart recomputeStart(
      CachedPollStart previous,
      Transaction transaction,
      String horizonQuery,
      JdbcTransactionRunner.TransactionWork<Optional<Long>> earliestDueReader)
      throws SQLException {
    long renewAt = System.nanoTime() + RECOMPUTE_INTERVAL_NANOS;
    canReadCatalog =
        canReadCatalog || transaction.dialect().settingsCheck().canReadCatalog(transaction);
    if (!canReadCatalog) {
      return new CachedPollStart(START_OF_INDEX, renewAt, null, null);
    }
    TransactionHorizon now =
        transaction
            .queryFirst(
                horizonQuery,
                row -> new TransactionHorizon(row.getLong(1), row.getLong(2), row.getLong(3)),
                table.name(),
                MIN_ROWS_OF_LARGE_TABLE)
            .orElse(null);
    if (now == null) {
      return new CachedPollStart(START_OF_INDEX, renewAt, null, null);
    }
    TransactionHorizon ended = previous.lastFullyEndedHorizon;
    TransactionHorizon awaited = previous.horizonAwaitingTransactionEnds;
    if (awaited == null || awaited.nextTransactionId > now.nextTransactionId) {
      // Ids go back when a server is restored.
      awaited = now;
    }
    if (awaited.haveAllTransactionsEndedBy(now)) {
      ended = now.haveAllTransactionsEndedBy(now) ? now : awaited;
      awaited = now;
    }
    if (ended == null) {
      return new CachedPollStart(START_OF_INDEX, previous.recomputeAtNanos, null, awaited);
    }
    long committed = Math.min(ended.timeMillis, now.timeMillis) - MAX_BACKDATING_MILLIS;
    long start = Math.min(committed, earliestDueReader.runIn(transaction).orElse(committed));
    return new CachedPollStart(start, renewAt, ended, awaited);
  }
}
