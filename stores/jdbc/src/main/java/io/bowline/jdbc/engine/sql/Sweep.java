// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.jdbc.engine.sql.AgedRows.Row;
import io.bowline.jdbc.engine.sql.Purge.Step;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Deletes the expired rows of an index in pages, the oldest first. Thread-safe.
 *
 * <p>If the rows have owners, it deletes only those of its own, since others may keep theirs for
 * longer. It remembers how far it has come, so it reads neither those rows again, nor the index
 * entries of deleted ones. Instances share the work: each claims its page, and takes the next one
 * if another instance has claimed it.
 */
public final class Sweep implements Purge.Task {
  /** The most rows of a page, unless the store has another limit: 1,000. */
  public static final int ROWS_AT_ONCE = 1_000;

  /** The most pages that a step tries to claim, and so the most instances that delete at once. */
  private static final int MOST_AT_ONCE = 4;

  /** The position that precedes the time of every row. */
  private static final long START = -1;

  /**
   * The sweep starts over daily, since a restore of the database can put rows behind its position.
   */
  private static final long RESTART_NANOS = Duration.ofDays(1).toNanos();

  private final Transactions transactions;
  private final AgedRows rows;
  private final Duration kept;
  private final int atOnce;
  private final Set<String> owners = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean newOwner = new AtomicBoolean();

  /** Up to this time no row is left to delete. Only {@link #next} uses it. */
  private long position = START;

  private long started = System.nanoTime();

  /**
   * Consecutive expired rows of the index.
   *
   * @param own the rows that are to be deleted
   * @param foreign how many rows of other owners the page has
   * @param end the time of the last row
   * @param more whether further expired rows may follow
   * @param split whether some following rows may have the time {@code endMillis} too
   */
  private record Page(List<Row> own, int foreign, long end, boolean more, boolean split) {
    /**
     * The position after this page. Rows with the page's last time are read again as long as some
     * of them were deleted.
     */
    long next(int deleted) {
      return split && deleted > 0 ? end - 1 : end;
    }
  }

  private record Progress(long position, Step step) {}

  /**
   * @param kept the age at which a row expires, by the database's clock
   * @param atOnce the most rows of a page
   */
  public Sweep(Transactions transactions, AgedRows rows, Duration kept, int atOnce) {
    this.transactions = transactions;
    this.rows = rows;
    this.kept = kept;
    this.atOnce = atOnce;
  }

  /** Adds an {@linkplain AgedRows#owner owner} whose rows are deleted. */
  public void own(String owner) {
    if (!owners.contains(owner) && owners.add(owner)) {
      newOwner.set(true);
    }
  }

  /**
   * Whether this sweep deletes nothing, because the rows have owners and no owner was added to it.
   */
  public boolean ownsNothing() {
    return rows.hasOwners() && owners.isEmpty();
  }

  private boolean isOwn(Row row) {
    return !rows.hasOwners() || owners.contains(row.owner());
  }

  @Override
  public Step next() {
    if (ownsNothing()) {
      return Step.DONE;
    }
    if (newOwner.getAndSet(false) || System.nanoTime() - started > RESTART_NANOS) {
      position = START;
      started = System.nanoTime();
    }
    Progress progress = transactions.run(what(), this::deleteUnclaimedPage);
    position = progress.position;
    return progress.step;
  }

  private String what() {
    return "Deleting expired rows of table " + rows.table();
  }

  /** The position stays before a page of another instance, whose transaction may fail. */
  private Progress deleteUnclaimedPage(Transaction transaction) throws SQLException {
    long expiry = begin(transaction, kept);
    long passed = position;
    long after = position;
    for (int tried = 0; tried < MOST_AT_ONCE; tried++) {
      Page page = read(transaction, after, expiry, this::isOwn);
      if (page.own.isEmpty() || rows.claim(transaction, page.own.get(0))) {
        Progress done = delete(transaction, page, expiry);
        return tried == 0 ? done : new Progress(passed, done.step);
      }
      passed = tried == 0 ? Math.max(position, page.own.get(0).time() - 1) : passed;
      after = page.end;
    }
    return new Progress(passed, new Step(0, false, Duration.ofMillis(expiry - passed)));
  }

  /**
   * Deletes all of this sweep's rows that have reached this age, on the caller's thread, and
   * returns their number.
   */
  public long all(Duration age) {
    return all(age, this::isOwn);
  }

  /** Like {@link #all(Duration)}, for the rows of every owner. */
  public long allOfAnyOwner(Duration age) {
    return all(age, row -> true);
  }

  private long all(Duration age, Predicate<Row> wanted) {
    long deleted = 0;
    Progress progress = new Progress(START, Step.DONE);
    do {
      long after = progress.position;
      progress =
          transactions.run(
              what(),
              transaction -> {
                long expiry = begin(transaction, age);
                return delete(transaction, read(transaction, after, expiry, wanted), expiry);
              });
      deleted += progress.step.deleted();
    } while (progress.step.more());
    return deleted;
  }

  /** Returns the time up to which rows have expired. */
  private static long begin(Transaction transaction, Duration age) throws SQLException {
    transaction.useIndexes();
    return Math.max(START, transaction.now() - age.toMillis());
  }

  /** A page ends between two times if it can, so that all instances see the same pages. */
  private Page read(Transaction transaction, long after, long expiry, Predicate<Row> wanted)
      throws SQLException {
    List<Row> read = rows.read(transaction, after, expiry, atOnce);
    if (read.isEmpty()) {
      return new Page(read, 0, after, false, false);
    }
    long last = read.get(read.size() - 1).time();
    boolean more = read.size() == atOnce;
    boolean split = more && read.get(0).time() == last;
    List<Row> page =
        more && !split ? read.stream().filter(row -> row.time() < last).toList() : read;
    long end = page.get(page.size() - 1).time();
    List<Row> own = page.stream().filter(wanted).toList();
    return new Page(own, page.size() - own.size(), end, more, split);
  }

  private Progress delete(Transaction transaction, Page page, long expiry) throws SQLException {
    int deleted = rows.delete(transaction, page.own, expiry);
    Duration lag = Duration.ofMillis(page.more ? expiry - page.end : 0);
    return new Progress(page.next(deleted), new Step(deleted, page.foreign, page.more, lag));
  }
}
