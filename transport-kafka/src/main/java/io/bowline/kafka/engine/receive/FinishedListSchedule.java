// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.concurrent.TimeUnit;

/**
 * Decides which periodic commits of a partition list its {@link FinishedOffsets}. Concurrent
 * handlers always finish somewhat out of order, and listing that would make every commit larger.
 * Times are those of {@code System.nanoTime}. Pure; confined to the polling thread.
 */
final class FinishedListSchedule {
  /**
   * How long a message must hold back finished ones before they are listed, and the time between
   * commits that change only the list.
   */
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The end of the finished offsets at some time, to see how long the commit takes to reach it. */
  private long markedEnd;

  private long markedAtNanos;
  private long listedAtNanos;
  private boolean heldBack;

  /**
   * Whether a periodic commit is to have the list.
   *
   * @param offset the one to commit
   * @param offsetMoved whether that is beyond the committed one
   * @param finishedEnd the offset after the last finished one
   * @param hasList whether the last commit has a list, which one without would erase
   */
  boolean isDue(long offset, boolean offsetMoved, long finishedEnd, boolean hasList, long now) {
    boolean markIsOld = markedEnd == 0 ? hasList : now - markedAtNanos >= INTERVAL_NANOS;
    if (offset >= markedEnd) {
      heldBack = hasList && markIsOld;
      markedEnd = Math.max(0, finishedEnd);
      markedAtNanos = now;
      listedAtNanos = now - INTERVAL_NANOS;
    } else {
      heldBack |= markIsOld;
    }
    if (!heldBack || (!offsetMoved && now - listedAtNanos < INTERVAL_NANOS)) {
      return false;
    }
    listedAtNanos = now;
    return true;
  }
}
