// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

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
public final class PollStart {
  /** A start that precedes every due time, so that the whole index is read. */
  private static final long BEGINNING = Long.MIN_VALUE;

  /** How far in the past a new due time may be: 10 s. */
  private static final long MARGIN_MILLIS = 10_000;

  private static final long RENEWED_NANOS = Duration.ofSeconds(10).toNanos();

  /** A table with fewer rows is vacuumed before its deleted ones fill more than a few pages. */
  private static final int LARGE_ROWS = 5_000;

  private final Table table;

  /**
   * Whether the account may read the catalog. If not, the size of the table is unknown, and the
   * table is polled like a small one.
   */
  private volatile boolean mayReadCatalog;

  private volatile State state = new State(BEGINNING, System.nanoTime(), null, null);

  /**
   * The transactions of the server at one time.
   *
   * @param oldest the id of the oldest one that is open and has written
   * @param next the id that the next one to write will get
   */
  private record Horizon(long time, long oldest, long next) {
    boolean hasEndedBy(Horizon later) {
      return next <= later.oldest;
    }
  }

  /**
   * Where polls begin, and when that is computed again.
   *
   * @param ended the latest horizon whose transactions have all ended
   * @param awaited the horizon that will take its place
   */
  private record State(
      long start, long renewAt, @Nullable Horizon ended, @Nullable Horizon awaited) {}

  public PollStart(Table table) {
    this.table = table;
  }

  /**
   * The start of a poll in this transaction.
   *
   * @param first reads the first due time from the beginning of the index
   */
  public long in(Transaction transaction, Transactions.Work<Optional<Long>> first)
      throws SQLException {
    State known = state;
    Optional<String> query = transaction.dialect().horizon();
    if (query.isPresent() && System.nanoTime() - known.renewAt >= 0) {
      known = renewed(known, transaction, query.get(), first);
      state = known;
    }
    return known.start;
  }

  private State renewed(
      State known, Transaction transaction, String query, Transactions.Work<Optional<Long>> first)
      throws SQLException {
    long renewAt = System.nanoTime() + RENEWED_NANOS;
    mayReadCatalog = mayReadCatalog || transaction.dialect().mayReadCatalog(transaction);
    if (!mayReadCatalog) {
      return new State(BEGINNING, renewAt, null, null);
    }
    Horizon now =
        transaction
            .first(
                query,
                row -> new Horizon(row.getLong(1), row.getLong(2), row.getLong(3)),
                table.name(),
                LARGE_ROWS)
            .orElse(null);
    if (now == null) {
      return new State(BEGINNING, renewAt, null, null);
    }
    Horizon ended = known.ended;
    Horizon awaited = known.awaited;
    if (awaited == null || awaited.next > now.next) { // ids go back when a server is restored
      awaited = now;
    }
    if (awaited.hasEndedBy(now)) {
      ended = now.hasEndedBy(now) ? now : awaited;
      awaited = now;
    }
    if (ended == null) {
      return new State(BEGINNING, known.renewAt, null, awaited);
    }
    long committed = Math.min(ended.time, now.time) - MARGIN_MILLIS;
    long start = Math.min(committed, first.in(transaction).orElse(committed));
    return new State(start, renewAt, ended, awaited);
  }
}
