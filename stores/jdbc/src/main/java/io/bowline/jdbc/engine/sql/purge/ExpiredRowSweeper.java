// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.purge;

import io.bowline.engine.store.StoreRetention;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler.StepResult;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows.ExpiredRow;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
public final class ExpiredRowSweeper implements PurgeScheduler.PurgeTask {
  /** The most rows of a page, unless the store has another limit: 1,000. */
  public static final int DEFAULT_PAGE_SIZE = 1_000;

  /**
   * The most pages that a step tries to lock for deletion, and so the most instances that delete at
   * once.
   */
  private static final int MAX_PAGE_LOCK_ATTEMPTS = 4;

  /** The position that precedes the time of every row. */
  private static final long BEFORE_ALL_ROWS_MILLIS = -1;

  /**
   * The sweep starts over daily, since a restore of the database can put rows behind its position.
   */
  private static final long FULL_RESCAN_INTERVAL_NANOS = Duration.ofDays(1).toNanos();

  /**
   * If no row can expire within this time, the steps of that time are skipped: 10 min. A restore or
   * a jump of the database's clock is noticed no later.
   */
  private static final Duration LOOK_AHEAD = Duration.ofMinutes(10);

  /** The most steps in a row that are skipped, for stores that purge more often than by default. */
  private static final int MAX_SKIPPED_STEPS = 9;

  private final JdbcTransactionRunner transactions;
  private final PurgeableRows rows;
  private final StoreRetention retention;
  private final Duration margin;
  private final int pageSize;
  private final Map<String, String> topicsByOwner = new ConcurrentHashMap<>();
  private final AtomicBoolean hasNewOwner = new AtomicBoolean();

  /** Up to this time no row is left to delete. Only {@link #runStep} uses it. */
  private long sweptUpToMillis = BEFORE_ALL_ROWS_MILLIS;

  private long lastFullRescanNanos = System.nanoTime();
  private long lookedAheadNanos;
  private int stepsToSkip;
  private volatile long expiredEarlyUpToMillis = BEFORE_ALL_ROWS_MILLIS;

  /**
   * Consecutive expired rows of the index.
   *
   * @param rowsToDelete the rows that are to be deleted
   * @param otherOwnersRowCount how many rows of other owners the page has
   * @param lastRowTimeMillis the time of the last row
   * @param hasMore whether further expired rows may follow
   * @param endsAmongEqualTimes whether some following rows may have the time {@code
   *     lastRowTimeMillis} too
   */
  private record ExpiredPage(
      List<ExpiredRow> rowsToDelete,
      int otherOwnersRowCount,
      long lastRowTimeMillis,
      boolean hasMore,
      boolean endsAmongEqualTimes) {
    /**
     * The position after this page. Rows with the page's last time are read again as long as some
     * of them were deleted.
     */
    long nextPositionMillis(int deletedCount) {
      return endsAmongEqualTimes && deletedCount > 0 ? lastRowTimeMillis - 1 : lastRowTimeMillis;
    }
  }

  private record Selection(Duration minAge, Predicate<ExpiredRow> filter) {}

  private record SweepProgress(long positionMillis, StepResult step) {}

  /**
   * @param retention the age at which a row expires, by the database's clock
   * @param pageSize the most rows of a page
   */
  public ExpiredRowSweeper(
      JdbcTransactionRunner transactions, PurgeableRows rows, Duration retention, int pageSize) {
    this(
        transactions, rows, StoreRetention.fixed(retention, rows.table()), Duration.ZERO, pageSize);
  }

  /**
   * A sweeper for the records of processed messages.
   *
   * @param margin how much longer than the retention a row stays
   */
  public ExpiredRowSweeper(
      JdbcTransactionRunner transactions,
      PurgeableRows rows,
      StoreRetention retention,
      Duration margin,
      int pageSize) {
    this.margin = margin;
    this.transactions = transactions;
    this.rows = rows;
    this.retention = retention;
    this.pageSize = pageSize;
  }

  /**
   * Makes this sweeper also delete the expired rows of this {@linkplain PurgeableRows#ownerKeyOf
   * owner}, such as a topic or a group.
   */
  public void includeRowsOfOwner(String owner) {
    includeRowsOfOwner(owner, owner);
  }

  /** As {@link #includeRowsOfOwner(String)}, for rows that record the messages of a topic. */
  public void includeRowsOfOwner(String owner, String topic) {
    if (!topicsByOwner.containsKey(owner) && topicsByOwner.putIfAbsent(owner, topic) == null) {
      hasNewOwner.set(true);
    }
  }

  /**
   * Whether this sweeper deletes nothing, because each row belongs to an owner, such as a topic or
   * a group, and no owner was included yet.
   */
  public boolean hasNoOwnerToPurge() {
    return rows.hasOwnerColumns() && topicsByOwner.isEmpty();
  }

  /** Selects the rows of these owners, without those of some topics. */
  private Predicate<ExpiredRow> rowsOfOwners(Map<String, String> owners, Set<String> keptTopics) {
    return row ->
        !rows.hasOwnerColumns()
            || (owners.containsKey(row.owner()) && !keptTopics.contains(owners.get(row.owner())));
  }

  @Override
  public StepResult runStep() {
    if (hasNoOwnerToPurge()) {
      return StepResult.DONE;
    }
    if (hasNewOwner.getAndSet(false)
        || System.nanoTime() - lastFullRescanNanos > FULL_RESCAN_INTERVAL_NANOS) {
      sweptUpToMillis = BEFORE_ALL_ROWS_MILLIS;
      lastFullRescanNanos = System.nanoTime();
      stepsToSkip = 0;
    }
    if (skipsStep()) {
      return StepResult.DONE;
    }
    // While no row has the minimum age, the broker need not be asked.
    Duration minAge = retention.remembers().plus(margin);
    if (!retention.isExpiryKnown() && (tryBeginSkipping(minAge) || !hasRowOfAge(minAge))) {
      return StepResult.DONE;
    }
    Selection expired = selectExpiredRows();
    SweepProgress progress =
        transactions.run(describeOperation(), open -> deleteFirstUnlockedPage(open, expired));
    sweptUpToMillis = progress.positionMillis;
    if (progress.step.equals(StepResult.DONE)) {
      var _ = tryBeginSkipping(expired.minAge);
    }
    return progress.step;
  }

  private boolean skipsStep() {
    boolean skips = stepsToSkip > 0 && System.nanoTime() - lookedAheadNanos < LOOK_AHEAD.toNanos();
    stepsToSkip = skips ? stepsToSkip - 1 : 0;
    return skips;
  }

  /** With a shorter retention, a row that is still to be written could expire meanwhile. */
  private boolean tryBeginSkipping(Duration minAge) {
    lookedAheadNanos = System.nanoTime();
    if (minAge.compareTo(LOOK_AHEAD.multipliedBy(2)) > 0
        && !hasRowOfAge(minAge.minus(LOOK_AHEAD))) {
      stepsToSkip = MAX_SKIPPED_STEPS;
    }
    return stepsToSkip > 0;
  }

  /** Has {@link #runStep} delete the rows up to this time, even young ones. For its caller. */
  public void expireUpTo(long millis) {
    if (millis != expiredEarlyUpToMillis) {
      expiredEarlyUpToMillis = millis;
      stepsToSkip = 0;
    }
  }

  /** Whether the index has a row of any owner and age. */
  public boolean hasAnyRow() {
    return transactions.run(
        "Looking for a row of table " + rows.table(),
        transaction -> {
          long now = forceIndexesAndReadCutoffMillis(transaction, Duration.ZERO);
          return !rows.readOldest(transaction, BEFORE_ALL_ROWS_MILLIS, now, 1).isEmpty();
        });
  }

  private boolean hasRowOfAge(Duration age) {
    return transactions.run(
        describeOperation(),
        transaction -> {
          long cutoff = forceIndexesAndReadCutoffMillis(transaction, age);
          return !rows.readOldest(transaction, sweptUpToMillis, cutoff, 1).isEmpty();
        });
  }

  private Selection selectExpiredRows() {
    // An owner that is added after the broker was asked may need its rows for longer.
    Map<String, String> owners = new HashMap<>(topicsByOwner);
    StoreRetention.Expiry expiry = retention.findExpiry();
    return new Selection(expiry.age().plus(margin), rowsOfOwners(owners, expiry.keptTopics()));
  }

  private String describeOperation() {
    return "Deleting expired rows of table " + rows.table();
  }

  /**
   * Deletes the first page of expired rows that no other instance is deleting. The sweep does not
   * advance past another instance's page, since that transaction may fail.
   */
  private SweepProgress deleteFirstUnlockedPage(Transaction transaction, Selection expired)
      throws SQLException {
    long expiry =
        Math.max(
            expiredEarlyUpToMillis, forceIndexesAndReadCutoffMillis(transaction, expired.minAge));
    long passed = sweptUpToMillis;
    long after = sweptUpToMillis;
    for (int tried = 0; tried < MAX_PAGE_LOCK_ATTEMPTS; tried++) {
      ExpiredPage page = readPage(transaction, after, expiry, expired.filter);
      if (page.rowsToDelete.isEmpty()
          || rows.tryLockRow(transaction, page.rowsToDelete.getFirst())) {
        SweepProgress done = deletePage(transaction, page, expiry);
        return tried == 0 ? done : new SweepProgress(passed, done.step);
      }
      passed =
          tried == 0
              ? Math.max(sweptUpToMillis, page.rowsToDelete.getFirst().timeMillis() - 1)
              : passed;
      after = page.lastRowTimeMillis;
    }
    return new SweepProgress(passed, new StepResult(0, false, Duration.ofMillis(expiry - passed)));
  }

  /**
   * Deletes all of this sweep's rows that have reached this age, on the caller's thread, and
   * returns their number.
   */
  public long deleteOlderThan(Duration age) {
    return deleteMatching(age, rowsOfOwners(topicsByOwner, Set.of()));
  }

  /** Like {@link #deleteOlderThan(Duration)}, for the rows that the background purge deletes. */
  public long deleteExpired() {
    Selection expired = selectExpiredRows();
    return deleteMatching(expired.minAge, expired.filter);
  }

  /** Like {@link #deleteOlderThan(Duration)}, for the rows of every owner. */
  public long deleteForAllOwners(Duration age) {
    return deleteMatching(age, _ -> true);
  }

  private long deleteMatching(Duration age, Predicate<ExpiredRow> rowFilter) {
    long deleted = 0;
    SweepProgress progress = new SweepProgress(BEFORE_ALL_ROWS_MILLIS, StepResult.DONE);
    do {
      long after = progress.positionMillis;
      progress =
          transactions.run(
              describeOperation(),
              transaction -> {
                long expiry = forceIndexesAndReadCutoffMillis(transaction, age);
                return deletePage(
                    transaction, readPage(transaction, after, expiry, rowFilter), expiry);
              });
      deleted += progress.step.deletedRows();
    } while (progress.step.hasMore());
    return deleted;
  }

  /** Returns the time up to which rows have expired. */
  private static long forceIndexesAndReadCutoffMillis(Transaction transaction, Duration age)
      throws SQLException {
    transaction.forceIndexes();
    return Math.max(BEFORE_ALL_ROWS_MILLIS, transaction.queryNowMillis() - age.toMillis());
  }

  /**
   * Reads a page of expired rows. If possible, it does not split rows with the same time, so that
   * all instances see the same pages.
   */
  private ExpiredPage readPage(
      Transaction transaction, long afterMillis, long cutoffMillis, Predicate<ExpiredRow> rowFilter)
      throws SQLException {
    List<ExpiredRow> read = rows.readOldest(transaction, afterMillis, cutoffMillis, pageSize);
    if (read.isEmpty()) {
      return new ExpiredPage(read, 0, afterMillis, false, false);
    }
    long last = read.getLast().timeMillis();
    boolean more = read.size() == pageSize;
    boolean split = more && read.getFirst().timeMillis() == last;
    List<ExpiredRow> page =
        more && !split ? read.stream().filter(row -> row.timeMillis() < last).toList() : read;
    long end = page.getLast().timeMillis();
    List<ExpiredRow> own = page.stream().filter(rowFilter).toList();
    return new ExpiredPage(own, page.size() - own.size(), end, more, split);
  }

  private SweepProgress deletePage(Transaction transaction, ExpiredPage page, long cutoffMillis)
      throws SQLException {
    int deleted = rows.deleteIfExpired(transaction, page.rowsToDelete, cutoffMillis);
    Duration lag = Duration.ofMillis(page.hasMore ? cutoffMillis - page.lastRowTimeMillis : 0);
    return new SweepProgress(
        page.nextPositionMillis(deleted),
        new StepResult(deleted, page.otherOwnersRowCount, page.hasMore, lag));
  }
}
