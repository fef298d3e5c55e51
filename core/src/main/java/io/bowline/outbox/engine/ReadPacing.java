// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.OutboxRow;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a lane wants rows, and how many. A lane is <em>behind</em> while the store may have
 * more rows for it than a poll returns. Times are nanoseconds of one steady clock. Only {@link
 * #isBehind} may be called outside the tasks of its lane.
 */
final class ReadPacing {
  /** The most rows of one read, if messages are small. */
  static final int BATCH = 1_000;

  /** The rows of one read if messages are large, or their size is unknown. */
  static final int FEWEST = 4;

  /** The most rows of one read for a lane that is not behind. */
  private static final int POLLED = 64;

  /** From this number on, rows can be in the way of others. */
  private static final int MANY = 16;

  /** With at most this many unconfirmed rows in memory, a lane has room for more. */
  private static final int FEW = 128;

  /** The most rows in memory while some of them cannot be sent. */
  private static final int MOST_IN_MEMORY = 4 * BATCH;

  /** The bytes of bodies that one read should return for a lane: 1 MiB. */
  static final long READ_BYTES = 1L << 20;

  /** With more bytes of bodies in memory than this, nothing more is read. */
  private static final long MOST_BYTES = 16 * READ_BYTES;

  /** If no message was confirmed for this time, later rows are read too. */
  private static final long STUCK_AFTER = TimeUnit.SECONDS.toNanos(1);

  /** The pause after a read or a search whose rows were of no use: 100 ms. */
  private static final long USELESS_PAUSE = TimeUnit.MILLISECONDS.toNanos(100);

  /** The pause between two polls for each row in memory, whose id the store must look at. */
  private static final long PAUSE_PER_ROW = TimeUnit.MICROSECONDS.toNanos(200);

  /**
   * How the reader schedules a request.
   *
   * @param size the likely bytes of a body
   * @param pause the least time since the previous read of the lane
   */
  record Plan(boolean behind, long size, long pause) {}

  private long searchAt;
  private long progress;
  private volatile boolean behind;

  /** More is read when half of the last read is left, so that it arrives in time. */
  private int lowWater = FEW;

  /** The pause after a read that brought the lane no further. */
  private long retryAfter;

  /** The average size of the messages that were read last. */
  private long size;

  private boolean sizeIsKnown;

  ReadPacing(long now) {
    this.progress = now;
    this.searchAt = now + USELESS_PAUSE;
  }

  void fallBehind() {
    behind = true;
  }

  boolean isBehind() {
    return behind;
  }

  /** Whether these rows can be in the way of others. */
  static boolean areMany(int rows, long bytes) {
    return rows >= MANY || bytes >= READ_BYTES / 4;
  }

  /** Whether a lane reads past skipped rows while so many others are in memory. */
  static boolean areFew(int rows, long bytes) {
    return rows <= FEW && bytes < MOST_BYTES;
  }

  /** A message was confirmed. */
  void progressed(long now) {
    progress = now;
  }

  /**
   * Whether the lane has room for more rows.
   *
   * @param full whether the relay has no memory left; then only an empty lane has room
   */
  boolean hasRoom(LaneQueue queue, boolean full, long now) {
    if (fill(queue.confirmed().count(), 2)) {
      return false; // so that one deletion stays short
    }
    int most = now - progress > STUCK_AFTER ? MOST_IN_MEMORY : lowWater;
    return queue.size() == 0 || (!full && queue.size() <= most && queue.bytes() < MOST_BYTES);
  }

  /** Whether so many confirmed rows should be deleted at once, since they would delay reading. */
  boolean needsDeletion(int confirmed) {
    return behind || fill(confirmed, 1);
  }

  private boolean fill(int rows, int reads) {
    return rows >= reads * BATCH || rows * size >= reads * READ_BYTES;
  }

  /** How many rows to request. */
  int rows() {
    return behind ? rowsThatFit() : Math.min(POLLED, rowsThatFit());
  }

  /** Not many more than fit, since MariaDB and MySQL load a whole message to compute its size. */
  int rowsThatFit() {
    long fitting = sizeIsKnown ? READ_BYTES / Math.max(1, size) : FEWEST;
    return (int) Math.max(FEWEST, Math.min(BATCH, fitting));
  }

  void forgetSize() {
    sizeIsKnown = false;
  }

  Plan plan(LaneQueue queue) {
    long pause = behind ? 0 : PAUSE_PER_ROW * (queue.size() + queue.confirmed().count());
    return new Plan(behind, size, Math.max(pause, retryAfter));
  }

  /**
   * A request was answered.
   *
   * @param added whether the queue took any of the rows
   * @param more whether the store may have further ones
   */
  void read(List<OutboxRow> rows, boolean added, boolean more, long now) {
    retryAfter = added || rows.isEmpty() ? 0 : USELESS_PAUSE;
    behind = more;
    lowWater = Math.max(FEW, rows.size() / 2);
    progress = added ? now : progress;
    measure(rows);
    if (rows.isEmpty() && more) { // its first message may have been too large for the bytes left
      size = Math.max(size, READ_BYTES / FEWEST);
      retryAfter = TimeUnit.MILLISECONDS.toNanos(PollPace.SHORTEST_MILLIS);
    }
  }

  /** A read past skipped rows has ended. */
  void readPast(List<OutboxRow> rows, boolean more, long now) {
    behind = more;
    progress = more ? now : progress;
    measure(rows);
  }

  private void measure(List<OutboxRow> rows) {
    if (!rows.isEmpty()) {
      size = Rows.size(rows) / rows.size();
      sizeIsKnown = true;
    }
  }

  /** Whether it is time to look for rows behind those of busy keys; if so, a pause begins. */
  boolean beginsSearch(LaneQueue queue, long now) {
    boolean due = areMany(queue.size(), queue.bytes()) && now - searchAt >= 0;
    searchAt = due ? now + USELESS_PAUSE : searchAt;
    return due && queue.size() <= 2 * MOST_IN_MEMORY && queue.bytes() < 2 * MOST_BYTES;
  }

  /** How many rows to request behind busy keys; 0 if there are none, or enough other rows. */
  int rowsToSearch(LaneQueue.Busy busy) {
    return busy.keys().isEmpty() || busy.otherRows() > FEW
        ? 0
        : busy.otherRows() + Math.min(FEW, rowsThatFit());
  }

  /** A search has ended. */
  void searched(boolean added, long notBefore) {
    searchAt = added || notBefore - searchAt > 0 ? notBefore : searchAt;
  }
}
