// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.TopicBacklogs;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.outbox.DueRows.Due;
import io.bowline.jdbc.engine.outbox.DueRows.Position;
import io.bowline.jdbc.engine.outbox.DueRows.Released;
import io.bowline.jdbc.engine.sql.LockWait;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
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

/** Finds and releases the due messages of an outbox, for its relays. Thread-safe. */
public final class OutboxSchedule {
  private static final Logger log = LoggerFactory.getLogger(JdbcOutbox.class);

  /** The most rows that one transaction releases. */
  private static final int MAX_ROWS_PER_RELEASE = 500;

  /** The most bytes that one transaction releases, but at least one message: 1 MiB. */
  private static final long MAX_BYTES_PER_RELEASE = 1L << 20;

  /** The most pages of due rows that one release reads to get past locked rows. */
  private static final int MAX_PAGES_PER_RELEASE = 20;

  /**
   * Releases fill an outbox up to this many rows, or half of its limit. Beyond that, only topics
   * without a large backlog are released.
   */
  private static final long MAX_WAITING_ROWS = 10_000;

  /** How long a release waits for the locked counters of keys. */
  private static final Duration COUNTER_LOCK_TIMEOUT = Duration.ofSeconds(1);

  /** How often an outbox without scheduling is searched for due messages. */
  private static final Duration OVERDUE_SEARCH_INTERVAL = Duration.ofMinutes(1);

  /**
   * The least pause between searches for due rows of other topics, and the time limit for releasing
   * them.
   */
  private static final long OTHER_TOPICS_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  /** A search for other topics scans whole backlogs, so its pause is this many times as long. */
  private static final int PAUSE_TO_SEARCH_RATIO = 10;

  private final Transactions transactions;
  private final String outbox;
  private final OutboxSettings settings;
  private final String releaseDescription;
  private volatile long nextOverdueSearchNanos = System.nanoTime();
  private volatile long nextOtherTopicsSearchNanos = System.nanoTime();

  public OutboxSchedule(DataSource database, String outbox, OutboxSettings settings) {
    this.transactions =
        settings.scheduling()
            ? new Transactions(database, OutboxTables.SCHEDULED)
            : new Transactions(database);
    this.outbox = outbox;
    this.settings = settings;
    this.releaseDescription = "Releasing scheduled messages of outbox " + outbox;
  }

  public Duration readOverdueTime() {
    String what = "Looking for due messages of outbox " + outbox;
    return settings.scheduling()
        ? transactions.run(what, t -> new ScheduledRows(t, outbox).readOverdueTime())
        : overdueWithoutScheduling(what);
  }

  /**
   * How overdue scheduled messages are, for the health of a relay without scheduling: another
   * program may schedule messages that no relay releases. The table may be missing or unreadable.
   */
  private Duration overdueWithoutScheduling(String what) {
    long now = System.nanoTime();
    if (now - nextOverdueSearchNanos < 0) {
      return Duration.ZERO;
    }
    Duration overdue = Duration.ZERO;
    try {
      overdue =
          transactions.run(
              what,
              t ->
                  OutboxTables.SCHEDULED.isReadable(t)
                      ? new ScheduledRows(t, outbox).readOverdueTime()
                      : Duration.ZERO);
    } catch (JdbcStoreException | IllegalStateException failure) {
      log.debug("{} failed", what, failure);
    }
    nextOverdueSearchNanos = overdue.isZero() ? now + OVERDUE_SEARCH_INTERVAL.toNanos() : now;
    return overdue;
  }

  public long countScheduled(long limit) {
    return settings.scheduling()
        ? transactions.run(
            "Counting scheduled messages of outbox " + outbox,
            t -> new ScheduledRows(t, outbox).countUpTo(limit))
        : 0;
  }

  /**
   * Releases the first due rows, and returns their number. Rows that other transactions have
   * locked, and later rows of their keys, are skipped.
   */
  public int releaseDue() {
    if (!settings.scheduling()) {
      return 0;
    }
    int room = transactions.run(releaseDescription, this::countReleasableRows);
    if (room <= 0) {
      return System.nanoTime() - nextOtherTopicsSearchNanos < 0 ? 0 : releaseOtherTopics();
    }
    int count = releaseEarliestDue(room);
    if (count == MAX_ROWS_PER_RELEASE) {
      // An outbox that drains needs no search for other topics.
      nextOtherTopicsSearchNanos = System.nanoTime() + OTHER_TOPICS_INTERVAL_NANOS;
    }
    return count;
  }

  private int releaseEarliestDue(int room) {
    Set<ByteBuffer> passed = new HashSet<>();
    Map<SequenceKey, List<Due>> busy = new HashMap<>();
    Position position = Position.START;
    for (int page = 0; page < MAX_PAGES_PER_RELEASE; page++) {
      Position after = position;
      List<Due> due =
          transactions.run(
              releaseDescription, t -> dueRows(t).readAfter(after, MAX_ROWS_PER_RELEASE));
      if (due.isEmpty()) {
        break;
      }
      List<Due> some =
          firstWithinLimits(
              due.stream().filter(one -> !passed.contains(one.keyDigest())).toList(), room);
      if (some.isEmpty()) {
        position = due.get(due.size() - 1).position();
        continue;
      }
      Released released =
          transactions.run(releaseDescription, t -> dueRows(t).releaseUnlocked(some));
      if (released.count() > 0) {
        return released.count();
      }
      some.forEach(one -> passed.add(one.keyDigest()));
      busy.putAll(released.blockedRowsByKey());
      position = some.get(some.size() - 1).position();
    }
    return releaseKeysWithLockedCounters(busy, room);
  }

  /** Releases due rows of the topics that do not fill the outbox, all from one search. */
  private int releaseOtherTopics() {
    List<Due> left = searchOtherTopics();
    Map<SequenceKey, List<Due>> busy = new HashMap<>();
    long end = System.nanoTime() + OTHER_TOPICS_INTERVAL_NANOS;
    int count = 0;
    while (!left.isEmpty() && System.nanoTime() - end < 0) {
      List<Due> some = firstWithinLimits(left, MAX_ROWS_PER_RELEASE);
      Released released =
          transactions.run(releaseDescription, t -> dueRows(t).releaseUnlocked(some));
      count += released.count();
      busy.putAll(released.blockedRowsByKey());
      Set<ByteBuffer> passed = new HashSet<>();
      if (released.count() < some.size()) {
        some.forEach(one -> passed.add(one.keyDigest())); // these keys may have unreleased rows
      }
      left =
          left.stream().skip(some.size()).filter(one -> !passed.contains(one.keyDigest())).toList();
    }
    return count + releaseKeysWithLockedCounters(busy, MAX_ROWS_PER_RELEASE);
  }

  private List<Due> searchOtherTopics() {
    long begun = System.nanoTime();
    try {
      return transactions.run(releaseDescription, this::findDueOfOtherTopics);
    } finally {
      long now = System.nanoTime();
      nextOtherTopicsSearchNanos =
          now + Math.max(OTHER_TOPICS_INTERVAL_NANOS, PAUSE_TO_SEARCH_RATIO * (now - begun));
    }
  }

  private List<Due> findDueOfOtherTopics(Transaction transaction) throws SQLException {
    OutboxRows waiting = new OutboxRows(transaction, outbox);
    long ceiling = TopicBacklogs.releaseCeiling(settings.pendingLimit().maxPending());
    long free = ceiling - waiting.countUpTo(ceiling);
    if (free == 0) {
      return List.of();
    }
    TopicBacklogs backlogs = TopicBacklogs.of(waiting.countByTopic(), maxWaitingRows(), free);
    return dueRows(transaction).readExceptTopics(backlogs.topics(), backlogs.releasableCount());
  }

  private long maxWaitingRows() {
    return Math.max(1, Math.min(MAX_WAITING_ROWS, settings.pendingLimit().maxPending() / 2));
  }

  private DueRows dueRows(Transaction transaction) {
    return new DueRows(transaction, outbox, settings.source());
  }

  /** How many rows may be released now. */
  private int countReleasableRows(Transaction transaction) throws SQLException {
    long most = maxWaitingRows();
    return (int)
        Math.min(
            MAX_ROWS_PER_RELEASE, most - new OutboxRows(transaction, outbox).countUnparked(most));
  }

  private static List<Due> firstWithinLimits(List<Due> due, int room) {
    long bytes = 0;
    for (int i = 0; i < due.size(); i++) {
      bytes += due.get(i).sizeBytes();
      if (i == room || (i > 0 && bytes > MAX_BYTES_PER_RELEASE)) {
        return due.subList(0, i);
      }
    }
    return due;
  }

  /**
   * Releases the rows of keys whose counters were locked. The counter of a key with many appends is
   * never free, so the release must wait for it. Each key has its own transaction, which holds no
   * lock while it waits. The order is random, so that a key that stays locked does not always use
   * up the time.
   */
  private int releaseKeysWithLockedCounters(Map<SequenceKey, List<Due>> busy, int room) {
    String source = settings.source();
    List<Map.Entry<SequenceKey, List<Due>>> keys = new ArrayList<>(busy.entrySet());
    Collections.shuffle(keys);
    long end = System.nanoTime() + COUNTER_LOCK_TIMEOUT.toNanos();
    int count = 0;
    for (Map.Entry<SequenceKey, List<Due>> key : keys) {
      if (source == null || count == room || System.nanoTime() - end >= 0) {
        break;
      }
      count +=
          releaseAfterWait(source, key.getKey(), firstWithinLimits(key.getValue(), room - count));
    }
    return count;
  }

  private int releaseAfterWait(String source, SequenceKey key, List<Due> due) {
    long begun = System.nanoTime();
    try {
      return transactions
          .run(
              releaseDescription,
              COUNTER_LOCK_TIMEOUT,
              t -> dueRows(t).awaitCounterAndRelease(source, key, due))
          .count();
    } catch (JdbcStoreException failure) {
      Transactions.Kind kind = transactions.cachedDatabaseKind();
      if (kind == null
          || !(failure.getCause() instanceof SQLException cause)
          || !LockWait.isTimeout(
              kind.dialect(), cause, begun, (int) COUNTER_LOCK_TIMEOUT.toSeconds())) {
        throw failure;
      }
      log.debug("A key of topic {} in outbox {} is still locked", key.topic(), outbox, failure);
      return 0;
    }
  }
}
