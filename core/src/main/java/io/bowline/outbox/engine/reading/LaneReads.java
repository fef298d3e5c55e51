// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.reading.Request.Answer;
import io.bowline.outbox.engine.sending.Destinations;
import io.bowline.outbox.engine.sending.LaneQueue;
import io.bowline.outbox.engine.sending.Rows;
import io.bowline.sequence.SequenceKey;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Requests as many rows as a lane has room for, and adds the answers to its queue. A request stays
 * open until a read returns something for it, so that polling an empty lane needs no task.
 *
 * <p>A request names the rows that the lane had when it was made, and the store leaves those out.
 * So no row is sent again that is deleted while the read runs. This holds only if the lane drops no
 * rows meanwhile, so the lane withdraws the request before it drops any, and a late answer is
 * discarded.
 *
 * <p>The reader calls {@link #next}, {@link #isOpen}, {@link #isBehind} and {@link #markAnswered},
 * and the tasks of the lane call the rest.
 */
public final class LaneReads {
  /** The most rows of one read, if messages are small. */
  static final int BATCH = 1_000;

  /** The rows of one read if messages are large, or their size is unknown. */
  static final int FEWEST = 4;

  /** The bytes of bodies that one read should return for a lane: 1 MiB. */
  static final long READ_BYTES = 1L << 20;

  /** The most rows of one read for a lane that is not behind. */
  private static final int POLLED = 64;

  /** With at most this many unconfirmed rows in memory, a lane has room for more. */
  private static final int FEW = 128;

  /** The most rows in memory at which a lane that gets no confirms still reads more. */
  private static final int MOST_IN_MEMORY = 4 * BATCH;

  /** With more bytes of bodies in memory than this, nothing more is read. */
  private static final long MOST_BYTES = 16 * READ_BYTES;

  /** After this time without a confirm, a lane reads up to {@link #MOST_IN_MEMORY} rows. */
  private static final long STUCK_AFTER = TimeUnit.SECONDS.toNanos(1);

  private final LaneQueue queue;
  private final LaneBypass bypass;
  private final boolean seekable;

  private volatile @Nullable Request open;

  /** Whether an answer waits for the next task of the lane. */
  private volatile boolean answered;

  private volatile boolean behind;
  private long version;
  private boolean outdated;
  private long notBefore;
  private long searchAt;
  private long progress;

  /** The next read is requested at this many queued rows, so that the queue does not run empty. */
  private int lowWater = FEW;

  /** The average size of the messages that were read last; 0 if there were none yet. */
  private long size;

  /**
   * @param seekable whether the store can begin a read at a position, and leave out keys
   */
  public LaneReads(
      LaneQueue queue, Destinations destinations, ReadPace pace, boolean seekable, long now) {
    this.queue = queue;
    this.bypass = new LaneBypass(queue, destinations, pace, now);
    this.seekable = seekable;
    this.notBefore = now;
    this.progress = now;
    this.searchAt = now + ReadPace.AFTER_USELESS;
  }

  /** The request to serve; null if there is none. */
  public @Nullable Request next() {
    return answered ? null : open;
  }

  /** Stops serving the open request, whose answer waits for the lane's next task. */
  public void markAnswered() {
    answered = true;
  }

  public boolean isOpen() {
    return open != null;
  }

  /** Whether the store may have more rows for the lane than a poll returns. */
  public boolean isBehind() {
    return behind;
  }

  public boolean isSkipping() {
    return bypass.isActive();
  }

  /** Marks the open request for replacement, as when it lists rows that were deleted since. */
  public void outdate() {
    outdated = true;
  }

  /** Records that the store may have rows that the lane has not read. */
  public void fallBehind() {
    outdated = true;
    behind = true;
  }

  public void withdraw() {
    version++;
    open = null;
  }

  /** Withdraws the open request and resets the read position, so that the lane is read anew. */
  public void clear() {
    withdraw();
    fallBehind();
    bypass.clear();
  }

  /** Records the time of a confirm. */
  public void recordProgress(long now) {
    progress = now;
  }

  /** Skips the rows of stalled destinations and keys, and rereads the rows of recovered ones. */
  public void skip(LaneQueue.Stalls stalls, boolean full, long now) {
    if (seekable && bypass.update(stalls, full, now)) {
      withdraw();
      fallBehind();
    }
  }

  /**
   * Opens a request, or replaces an outdated one, whose answer is still accepted.
   *
   * @param full whether the relay has no memory left; then only an empty lane has room
   * @return whether the reader should be woken for the request
   */
  public boolean request(LaneLease lease, boolean full, long now) {
    Request current = open;
    LaneSeek.Sum sum = bypass.neededSum(now);
    if (current != null && (current.isSearch() || (!outdated && sum == current.seek().sum()))) {
      return false;
    }
    Set<SequenceKey> busy = current == null && !full ? beginSearch(now) : Set.of();
    if (busy.isEmpty() && !hasRoom(full, now)) {
      withdraw();
      behind = true; // nothing is known about rows that are appended meanwhile
      return false;
    }
    int most = Math.min(rowsThatFit(), busy.isEmpty() ? (behind ? BATCH : POLLED) : FEW);
    LaneSeek seek =
        bypass.seek(new LaneRead(lease, queue.messageIds(), queue.bytes(), most), busy, sum);
    outdated = false;
    open = new Request(seek, behind, size, bypass.dueAt(notBefore, sum), version);
    return behind;
  }

  private boolean hasRoom(boolean full, long now) {
    if (canFillReads(queue.confirmed().count(), 2)) {
      return false; // no more is read, so that each deletion stays short
    }
    int rows = queue.size() - bypass.kept().rows();
    long bytes = queue.bytes() - bypass.kept().bytes();
    int most = now - progress > STUCK_AFTER ? MOST_IN_MEMORY : lowWater;
    return rows <= 0 || (!full && rows <= most && bytes < MOST_BYTES);
  }

  /** Whether the confirmed rows should be deleted at once, since they would delay reading. */
  public boolean needsDeletion() {
    return behind || canFillReads(queue.confirmed().count(), 1);
  }

  private boolean canFillReads(int rows, int reads) {
    return rows >= reads * BATCH || rows * size >= reads * READ_BYTES;
  }

  /** The row limit of a read. Tight, since MariaDB and MySQL load a message to compute its size. */
  private int rowsThatFit() {
    return size == 0 ? FEWEST : (int) Math.max(FEWEST, Math.min(BATCH, READ_BYTES / size));
  }

  /** Returns the busy keys to leave out of a search for other keys' rows; empty if none is due. */
  private Set<SequenceKey> beginSearch(long now) {
    if (!seekable
        || !behind
        || bypass.isScanning()
        || now - searchAt < 0
        || !LaneQueue.areMany(queue.size(), queue.bytes())) {
      return Set.of();
    }
    searchAt = now + ReadPace.AFTER_USELESS;
    LaneQueue.Busy busy = queue.findBusyKeys();
    boolean fits = queue.size() <= 2 * MOST_IN_MEMORY && queue.bytes() < 2 * MOST_BYTES;
    return fits && busy.otherRows() <= FEW ? busy.keys() : Set.of();
  }

  /**
   * Ends the open request, and uses this answer unless its request was withdrawn.
   *
   * @param lease the present lease of the lane
   */
  public void accept(Request request, Answer answer, @Nullable LaneLease lease, long now) {
    boolean valid = request.version() == version && request.seek().lease().equals(lease);
    withdraw();
    answered = false;
    if (!valid) {
      behind = true;
      return;
    }
    List<OutboxRow> rows = answer.rows();
    int before = queue.size();
    boolean unfinished = bypass.addToQueue(request, answer, now);
    boolean added = queue.size() > before;
    if (request.isSearch()) {
      searchAt = added ? answer.searchAt() : ReadPace.later(searchAt, answer.searchAt());
      return;
    }
    behind = answer.more() || unfinished;
    lowWater = Math.max(FEW, rows.size() / 2);
    progress = added ? now : progress;
    boolean useful = added || unfinished || bypass.position() != request.seek().from();
    notBefore = now + (useful || rows.isEmpty() ? 0 : ReadPace.AFTER_USELESS);
    if (!rows.isEmpty()) {
      size = Math.max(1, Rows.size(rows) / rows.size());
    } else if (answer.more()) { // the lane's first message may have exceeded the remaining bytes
      size = Math.max(size, READ_BYTES / FEWEST);
      notBefore = now + ReadPace.SHORTEST;
    }
  }
}
