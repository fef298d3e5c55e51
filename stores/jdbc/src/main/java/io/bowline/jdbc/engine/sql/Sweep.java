// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Deletes the old rows of some owners from a range of an index that other owners share. Those may
 * keep their rows for longer, so a sweep leaves them, and remembers that it has passed them.
 * Thread-safe.
 */
public final class Sweep {
  /** Precedes every time, and can be negated. */
  private static final long START = -1;

  private final Range range;
  private final int atOnce;
  private volatile State state = new State(Set.of(), START);

  /** Rows in the order of their times, which are milliseconds since 1970. */
  public interface Range {
    /** The first rows with a time between these two, both excluded. */
    List<Row> read(Transaction transaction, long after, long before, int most) throws SQLException;

    /** Deletes those that still have their times: any other was written again meanwhile. */
    void delete(Transaction transaction, List<Row> rows) throws SQLException;
  }

  /** A row with its primary key, and the name of its owner as the table has it. */
  public record Row(byte[] key, long time, String owner) {}

  /**
   * What one transaction has done.
   *
   * @param more whether further old rows may follow
   */
  public record Step(int deleted, boolean more) {}

  /** Up to the time {@code passed}, the range has no row of these owners. */
  private record State(Set<String> owners, long passed) {}

  private record Page(List<Row> read, List<Row> own) {}

  /**
   * A sweep without owners.
   *
   * @param atOnce the most rows that one transaction reads
   */
  public Sweep(Range range, int atOnce) {
    this.range = range;
    this.atOnce = atOnce;
  }

  /** Adds an owner whose rows are deleted. */
  public void own(String owner) {
    if (!state.owners.contains(owner)) {
      add(owner);
    }
  }

  private synchronized void add(String owner) {
    Set<String> all = new HashSet<>(state.owners);
    all.add(owner);
    state = new State(Set.copyOf(all), START);
  }

  /** What was passed for fewer owners may have rows of a new one. */
  private synchronized void pass(State from, long time) {
    if (state.equals(from)) {
      state = new State(from.owners, time);
    }
  }

  /** Deletes some rows that are older than this by the database's clock, the oldest first. */
  public Step next(Transactions transactions, String what, Duration older) {
    State from = state;
    return from.owners.isEmpty()
        ? new Step(0, false)
        : next(transactions, what, older, from, from.owners::contains);
  }

  /** Like {@link #next}, but a sweep without owners deletes the rows of all. */
  public Step nextOfAnyIfUnowned(Transactions transactions, String what, Duration older) {
    State from = state;
    return next(
        transactions,
        what,
        older,
        from,
        owner -> from.owners.isEmpty() || from.owners.contains(owner));
  }

  private Step next(
      Transactions transactions, String what, Duration older, State from, Predicate<String> isOwn) {
    Page page =
        transactions.run(
            what,
            transaction -> {
              long before = Math.max(START, transaction.now() - older.toMillis());
              List<Row> read = range.read(transaction, from.passed, before, atOnce);
              List<Row> own = read.stream().filter(row -> isOwn.test(row.owner)).toList();
              range.delete(transaction, own);
              return new Page(read, own);
            });
    if (page.own.size() < page.read.size()) {
      long last = page.read.get(page.read.size() - 1).time;
      // Further rows may have the last one's time. They are read again while that makes progress.
      pass(from, page.own.isEmpty() ? last : last - 1);
    }
    return new Step(page.own.size(), page.read.size() == atOnce);
  }

  /** Takes steps without pauses until no old row is left, and returns how many were deleted. */
  public static long toTheEnd(Supplier<Step> steps) {
    long deleted = 0;
    Step step;
    do {
      step = steps.get();
      deleted += step.deleted;
    } while (step.more);
    return deleted;
  }
}
