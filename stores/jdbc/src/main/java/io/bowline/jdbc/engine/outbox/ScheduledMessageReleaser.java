// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.LogSafeText;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.outbox.DueMessageMover.DueOrderPosition;
import io.bowline.jdbc.engine.outbox.DueMessageMover.DueRow;
import io.bowline.jdbc.engine.outbox.DueMessageMover.MoveResult;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.engine.store.TopicBacklogs;
import io.bowline.sequence.SequenceKey;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the scheduled messages that are due, and releases them: moves them into the outbox, from
 * which its relays send them. Thread-safe.
 */
public final class ScheduledMessageReleaser {
  private static final Logger log = LoggerFactory.getLogger(JdbcOutbox.class);

  /** The most scheduled rows that one transaction moves into the outbox. */
  private static final int MAX_ROWS_PER_RELEASE = 500;

  /**
   * The most bytes of scheduled messages that one transaction moves into the outbox, but at least
   * one message: 1 MiB.
   */
  private static final long MAX_BYTES_PER_RELEASE = 1L << 20;

  /**
   * The most pages of due rows that are read to get past locked rows, each time that due messages
   * are moved into the outbox.
   */
  private static final int MAX_PAGES_PER_RELEASE = 20;

  /**
   * Due messages are moved into an outbox until it has this many rows, or half of its limit. Beyond
   * that, only messages of topics without a large backlog are moved.
   */
  private static final long MAX_OUTBOX_BACKLOG_FOR_RELEASE = 10_000;

  /** How long moving due messages into the outbox waits for the locked counters of keys. */
  private static final Duration KEY_COUNTER_LOCK_TIMEOUT = Duration.ofSeconds(1);

  /** How often an outbox without scheduling is searched for due messages. */
  private static final Duration OVERDUE_SEARCH_INTERVAL = Duration.ofMinutes(1);

  /**
   * While the outbox is full, the least pause between searches for due rows of topics with a low
   * backlog, and the time limit for releasing those rows.
   */
  private static final long LOW_BACKLOG_SEARCH_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * A search for due rows of topics with a low backlog scans whole backlogs, so the pause after it
   * is this many times as long as the search took.
   */
  private static final int PAUSE_TO_SEARCH_TIME_RATIO = 10;

  private final JdbcTransactionRunner transactions;
  private final String outboxName;
  private final OutboxSettings settings;
  private final String releaseDescriptionInErrors;
  private volatile long nextOverdueSearchNanos = System.nanoTime();
  private volatile long nextLowBacklogSearchNanos = System.nanoTime();

  public ScheduledMessageReleaser(DataSource database, String outboxName, OutboxSettings settings) {
    this.transactions =
        settings.schedulingEnabled()
            ? new JdbcTransactionRunner(database, OutboxTables.SCHEDULED)
            : new JdbcTransactionRunner(database);
    this.outboxName = outboxName;
    this.settings = settings;
    this.releaseDescriptionInErrors = "Releasing scheduled messages of outbox " + outboxName;
  }

  public Duration readOverdueTime() {
    String what = "Looking for due messages of outbox " + outboxName;
    return settings.schedulingEnabled()
        ? transactions.run(what, t -> new ScheduledMessageRows(t, outboxName).readOverdueTime())
        : readOverdueTimeWithSchedulingOff(what);
  }

  /**
   * How overdue scheduled messages are, for the health of a relay without scheduling: another
   * program may schedule messages that no relay releases. The table may be missing or unreadable.
   */
  private Duration readOverdueTimeWithSchedulingOff(String description) {
    long now = System.nanoTime();
    if (now - nextOverdueSearchNanos < 0) {
      return Duration.ZERO;
    }
    Duration overdue = Duration.ZERO;
    try {
      overdue =
          transactions.run(
              description,
              t ->
                  OutboxTables.SCHEDULED.isReadable(t)
                      ? new ScheduledMessageRows(t, outboxName).readOverdueTime()
                      : Duration.ZERO);
    } catch (JdbcStoreException | IllegalStateException failure) {
      log.debug("{} failed", description, failure);
    }
    nextOverdueSearchNanos = overdue.isZero() ? now + OVERDUE_SEARCH_INTERVAL.toNanos() : now;
    return overdue;
  }

  public long countScheduled(long limit) {
    return settings.schedulingEnabled()
        ? transactions.run(
            "Counting scheduled messages of outbox " + outboxName,
            t -> new ScheduledMessageRows(t, outboxName).countUpTo(limit))
        : 0;
  }

  /**
   * Moves the first due rows into the outbox, and returns their number. Rows that other
   * transactions have locked, and later rows of their keys, are skipped.
   */
  public int releaseDue() {
    if (!settings.schedulingEnabled()) {
      return 0;
    }
    int room = transactions.run(releaseDescriptionInErrors, this::countRoomForReleasedRows);
    if (room <= 0) {
      return System.nanoTime() - nextLowBacklogSearchNanos < 0 ? 0 : releaseDueOfLowBacklogTopics();
    }
    int count = releaseEarliestDue(room);
    if (count == MAX_ROWS_PER_RELEASE) {
      // While the outbox has room for full batches of due messages, no search for topics with a
      // low backlog is needed.
      nextLowBacklogSearchNanos = System.nanoTime() + LOW_BACKLOG_SEARCH_INTERVAL_NANOS;
    }
    return count;
  }

  private int releaseEarliestDue(int maxRows) {
    Set<ByteBuffer> passed = new HashSet<>();
    Map<SequenceKey, List<DueRow>> busy = new HashMap<>();
    DueOrderPosition position = DueOrderPosition.START;
    for (int page = 0; page < MAX_PAGES_PER_RELEASE; page++) {
      DueOrderPosition after = position;
      List<DueRow> due =
          transactions.run(
              releaseDescriptionInErrors, t -> dueRows(t).readAfter(after, MAX_ROWS_PER_RELEASE));
      if (due.isEmpty()) {
        break;
      }
      List<DueRow> some =
          firstWithinRowAndByteLimits(
              due.stream().filter(one -> !passed.contains(one.keyDigest())).toList(), maxRows);
      if (some.isEmpty()) {
        position = due.getLast().dueOrderPosition();
        continue;
      }
      MoveResult released =
          transactions.run(
              releaseDescriptionInErrors, t -> dueRows(t).moveUnlockedRowsToOutbox(some));
      if (released.movedCount() > 0) {
        return released.movedCount();
      }
      some.forEach(one -> passed.add(one.keyDigest()));
      busy.putAll(released.blockedRowsByKey());
      position = some.getLast().dueOrderPosition();
    }
    return releaseKeysWithLockedCounters(busy, maxRows);
  }

  /**
   * Moves the due rows of topics with a low backlog into the outbox. One search finds all of these
   * rows.
   */
  private int releaseDueOfLowBacklogTopics() {
    List<DueRow> left = searchLowBacklogTopics();
    Map<SequenceKey, List<DueRow>> busy = new HashMap<>();
    long end = System.nanoTime() + LOW_BACKLOG_SEARCH_INTERVAL_NANOS;
    int count = 0;
    while (!left.isEmpty() && System.nanoTime() - end < 0) {
      List<DueRow> some = firstWithinRowAndByteLimits(left, MAX_ROWS_PER_RELEASE);
      MoveResult released =
          transactions.run(
              releaseDescriptionInErrors, t -> dueRows(t).moveUnlockedRowsToOutbox(some));
      count += released.movedCount();
      busy.putAll(released.blockedRowsByKey());
      Set<ByteBuffer> passed = new HashSet<>();
      if (released.movedCount() < some.size()) {
        some.forEach(one -> passed.add(one.keyDigest())); // these keys may have unreleased rows
      }
      left =
          left.stream().skip(some.size()).filter(one -> !passed.contains(one.keyDigest())).toList();
    }
    return count + releaseKeysWithLockedCounters(busy, MAX_ROWS_PER_RELEASE);
  }

  private List<DueRow> searchLowBacklogTopics() {
    long begun = System.nanoTime();
    try {
      return transactions.run(releaseDescriptionInErrors, this::findDueOfLowBacklogTopics);
    } finally {
      long now = System.nanoTime();
      nextLowBacklogSearchNanos =
          now
              + Math.max(
                  LOW_BACKLOG_SEARCH_INTERVAL_NANOS, PAUSE_TO_SEARCH_TIME_RATIO * (now - begun));
    }
  }

  private List<DueRow> findDueOfLowBacklogTopics(Transaction transaction) throws SQLException {
    OutboxRows waiting = new OutboxRows(transaction, outboxName);
    long ceiling = TopicBacklogs.pendingLimitForReleases(settings.pendingLimit().maxPending());
    long free = ceiling - waiting.countUpTo(ceiling);
    if (free == 0) {
      return List.of();
    }
    TopicBacklogs backlogs =
        TopicBacklogs.of(waiting.countUnparkedByTopic(), maxOutboxBacklogForRelease(), free);
    return dueRows(transaction)
        .readExceptTopics(backlogs.excludedTopics(), backlogs.releasableCount());
  }

  private long maxOutboxBacklogForRelease() {
    return Math.max(
        1, Math.min(MAX_OUTBOX_BACKLOG_FOR_RELEASE, settings.pendingLimit().maxPending() / 2));
  }

  private DueMessageMover dueRows(Transaction transaction) {
    return new DueMessageMover(transaction, outboxName, settings.keySequenceSource());
  }

  /** How many due rows the outbox has room for now. */
  private int countRoomForReleasedRows(Transaction transaction) throws SQLException {
    long most = maxOutboxBacklogForRelease();
    return (int)
        Math.min(
            MAX_ROWS_PER_RELEASE,
            most - new OutboxRows(transaction, outboxName).countUnparked(most));
  }

  private static List<DueRow> firstWithinRowAndByteLimits(List<DueRow> due, int maxRows) {
    long bytes = 0;
    for (int i = 0; i < due.size(); i++) {
      bytes += due.get(i).sizeBytes();
      if (i == maxRows || (i > 0 && bytes > MAX_BYTES_PER_RELEASE)) {
        return due.subList(0, i);
      }
    }
    return due;
  }

  /**
   * Releases (moves into the outbox) the due rows of keys whose counters were locked. The counter
   * of a key with many appends is never free, so the release must wait for it. Each key has its own
   * transaction, which holds no lock while it waits. The order is random, so that a key that stays
   * locked does not always use up the time.
   */
  private int releaseKeysWithLockedCounters(
      Map<SequenceKey, List<DueRow>> blockedRowsByKey, int maxRows) {
    String source = settings.keySequenceSource();
    List<Map.Entry<SequenceKey, List<DueRow>>> keys = new ArrayList<>(blockedRowsByKey.entrySet());
    Collections.shuffle(keys);
    long end = System.nanoTime() + KEY_COUNTER_LOCK_TIMEOUT.toNanos();
    int count = 0;
    for (Map.Entry<SequenceKey, List<DueRow>> key : keys) {
      if (source == null || count == maxRows || System.nanoTime() - end >= 0) {
        break;
      }
      count +=
          tryLockCounterAndMoveToOutbox(
              source, key.getKey(), firstWithinRowAndByteLimits(key.getValue(), maxRows - count));
    }
    return count;
  }

  private int tryLockCounterAndMoveToOutbox(String source, SequenceKey key, List<DueRow> due) {
    long begun = System.nanoTime();
    try {
      return transactions
          .run(
              releaseDescriptionInErrors,
              KEY_COUNTER_LOCK_TIMEOUT,
              t -> dueRows(t).lockCounterAndMoveToOutbox(source, key, due))
          .movedCount();
    } catch (JdbcStoreException failure) {
      JdbcTransactionRunner.DatabaseInfo kind = transactions.cachedDatabaseInfo();
      if (kind == null
          || !(failure.getCause() instanceof SQLException cause)
          || !LockWaitTimeout.isTimeout(
              kind.dialect(), cause, begun, (int) KEY_COUNTER_LOCK_TIMEOUT.toSeconds())) {
        throw failure;
      }
      log.debug(
          "A key of topic {} in outbox {} is still locked",
          LogSafeText.formatName(key.topic()),
          outboxName,
          failure);
      return 0;
    }
  }
}
