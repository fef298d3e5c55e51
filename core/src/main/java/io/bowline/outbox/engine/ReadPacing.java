// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.OutboxRow;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a lane reads by itself and how much; otherwise one query of the relay serves all
 * lanes. Times are nanoseconds of one steady clock. {@link #ask} is thread-safe, the rest is
 * confined to the lane's turns.
 */
final class ReadPacing {
  /** The most new rows of one query, if messages are small. */
  static final int BATCH = 1_000;

  /** The fewest rows of one query, if messages are large. */
  private static final int FEWEST = 4;

  /**
   * A lane that knows this many rows or more reads by itself: a shared query returns no more of a
   * lane.
   */
  static final int SHOWN = 16;

  /** With at most this many known rows, more are read. */
  private static final int FEW = 128;

  /** The most known rows while some of them cannot be sent. */
  private static final int MOST_KNOWN = 4 * BATCH;

  /** The most bytes of bodies of one query: 1 MiB. */
  static final long READ_BYTES = 1L << 20;

  /** With more known bytes of bodies than this, nothing more is read. */
  private static final long MOST_BYTES = 16 * READ_BYTES;

  /** From this average size on, messages count as large: 32 KiB. */
  private static final long LARGE_MESSAGE = READ_BYTES / 32;

  /**
   * With this many known bytes a lane reads by itself and less often, since each query returns them
   * again.
   */
  private static final long LARGE = READ_BYTES / 4;

  /** If no message was confirmed for this time, later rows are read too. */
  private static final long STUCK_AFTER = TimeUnit.SECONDS.toNanos(1);

  /** The wait after a query that found nothing new, while rows are known. */
  private static final long AGAIN_AFTER = TimeUnit.MILLISECONDS.toNanos(100);

  /** The least pause after a search behind busy keys that found nothing: 100 ms. */
  private static final long SEARCHED_AFTER = TimeUnit.MILLISECONDS.toNanos(100);

  private long searchAt;
  private long progress;
  private long lastEmptyRead;
  private long readAt;

  /** Whether the last query returned many rows, and reached the end of the lane. */
  private boolean readAll;

  /** The average size of the messages that were read last. */
  private long size;

  /** Whether the size of messages is unknown: nothing was read yet, or a query failed. */
  private boolean unsure = true;

  private volatile boolean asked;
  private volatile boolean many;
  private volatile boolean large;

  ReadPacing(long now) {
    this.progress = now;
    this.searchAt = now + SEARCHED_AFTER;
    this.lastEmptyRead = now - AGAIN_AFTER;
  }

  /** There may be more rows than the shared query returned. */
  void ask() {
    asked = true;
  }

  boolean readsItself() {
    return asked || many;
  }

  /** Whether its messages are large, so that it reads by itself when there are any. */
  boolean readsLarge() {
    return large;
  }

  /** Sets what is known after a turn. */
  void knows(int rows, long bytes) {
    many = areMany(rows, bytes);
  }

  /** Whether these rows are too many to be returned by each shared query. */
  static boolean areMany(int rows, long bytes) {
    return rows >= SHOWN || bytes >= LARGE;
  }

  /** Whether more is read while so much is in memory, and moves. */
  static boolean hasRoom(int rows, long bytes) {
    return rows <= FEW && bytes < MOST_BYTES;
  }

  /** Whether there may be rows that it has not read. */
  boolean isAsked() {
    return asked;
  }

  /**
   * Adds the result of a shared query.
   *
   * @param learned whether any row was new
   */
  void shown(List<OutboxRow> rows, boolean learned, long now) {
    asked |= rows.isEmpty() || rows.size() >= SHOWN;
    measure(rows);
    progress = learned ? now : progress;
  }

  /** A message was confirmed. */
  void progressed(long now) {
    progress = now;
  }

  /** Whether it reads now; if it knows rows, only while the relay has memory left. */
  boolean wantsMore(LaneQueue queue, boolean full, long now) {
    if (queue.unfinished() * size >= READ_BYTES) {
      return false; // a query would return no others; there is another turn once they are gone
    }
    if (readAll && queue.size() + queue.unfinished() > 0 && now - readAt < AGAIN_AFTER) {
      return false; // a query would return mostly the same rows
    }
    if (queue.size() == 0) {
      return asked;
    }
    int most = now - progress > STUCK_AFTER ? MOST_KNOWN : FEW;
    boolean due = now - lastEmptyRead >= AGAIN_AFTER * (1 + queue.bytes() / LARGE);
    return asked && due && !full && queue.size() <= most && queue.bytes() < MOST_BYTES;
  }

  /** Whether it is time to look for rows behind those of busy keys; if so, a pause begins. */
  boolean beginsSearch(LaneQueue queue, long now) {
    boolean due = many && now - searchAt >= 0;
    searchAt = due ? now + SEARCHED_AFTER : searchAt;
    return due && queue.size() <= 2 * MOST_KNOWN && queue.bytes() < 2 * MOST_BYTES;
  }

  /** How many rows to request behind busy keys; 0 if there are none, or enough other rows. */
  int rowsToSearch(LaneQueue.Busy busy) {
    return busy.keys().isEmpty() || busy.otherRows() > FEW
        ? 0
        : busy.otherRows() + Math.min(FEW, newRows());
  }

  /** A search has ended. */
  void searched(boolean learned, long notBefore) {
    searchAt = learned || notBefore - searchAt > 0 ? notBefore : searchAt;
  }

  /** A query starts. */
  void begins() {
    asked = false;
    unsure = true;
  }

  /**
   * How many rows to request, so that there are new ones among them. Not many more than fit, since
   * MariaDB and MySQL load a whole message to compute its size.
   */
  int rows(LaneQueue queue) {
    return queue.size() + queue.unfinished() + newRows();
  }

  /** How many rows to request by a query that returns no known rows. */
  int newRows() {
    long fitting = unsure ? FEWEST : 2 * READ_BYTES / Math.max(1, size);
    return (int) Math.max(FEWEST, Math.min(BATCH, fitting));
  }

  private void measure(List<OutboxRow> rows) {
    if (rows.isEmpty()) {
      return;
    }
    long bytes = 0;
    for (OutboxRow row : rows) {
      bytes += Rows.size(row);
    }
    size = bytes / rows.size();
    large = size > LARGE_MESSAGE;
  }

  /**
   * A query for so many rows from the start of the lane has ended.
   *
   * @param known how many rows it has left out, at most
   */
  void ended(int most, int known, List<OutboxRow> rows, boolean learned, long now) {
    ended(rows, learned, now);
    int all = known + rows.size();
    readAll = all > FEW && all < most && all * size < READ_BYTES / 2;
    readAt = now;
  }

  /** A query has ended. */
  void ended(List<OutboxRow> rows, boolean learned, long now) {
    unsure = false;
    measure(rows);
    if (learned) {
      progress = now;
      asked = true; // there may be more behind them
    } else {
      lastEmptyRead = now;
    }
  }
}
