// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import java.util.concurrent.TimeUnit;

/** Spaces the counts of a backlog by its size, since each count reads all of its rows. */
public final class BacklogCountInterval {
  private static final long PAUSE_PER_ROW_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(2);

  private BacklogCountInterval() {}

  /** The minimum pause after a count that has read this many rows. */
  public static long pauseNanos(long rows) {
    return Math.min(MAX_PAUSE_NANOS, rows * PAUSE_PER_ROW_NANOS);
  }
}
