// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.engine.ThrottledLog;
import java.util.Arrays;

/**
 * The limits for the queues of a replay's group, which exceed a {@link PrefetchLimit}. A dry run
 * acknowledges no dead letter, so it must hold all of them at once, and returns them at its end.
 * The next reader must then collect them all to keep their order: see {@link LanePrefetchWindow}.
 * So a dry run takes no more than that reader's memory and files can hold.
 *
 * <p>Returning only some of those letters would put them behind the others. So a dry run always
 * collects all, and drops the content of those for which it has no room. Thread-safe.
 */
final class DeadLetterPrefetchLimit {

  /**
   * The most dead letters of one dry run. Each costs the next reader a few hundred bytes of memory.
   */
  private static final int MAX_LETTERS_PER_DRY_RUN = 250_000;

  /** AMQP's largest prefetch. */
  private static final int MAX_PREFETCH_STEP = 65_535;

  private final PrefetchSpillFiles files;
  private final int[] lettersByLane;
  private final long[] bytesByLane;
  private final ThrottledLog throttledLog = new ThrottledLog(DeadLetterPrefetchLimit.class);
  private volatile boolean dryRun;

  DeadLetterPrefetchLimit(int lanes, PrefetchSpillFiles files) {
    this.files = files;
    this.lettersByLane = new int[lanes];
    this.bytesByLane = new long[lanes];
  }

  void beginDryRun() {
    dryRun = true;
  }

  /**
   * Whether this is a dry run that may use temporary files. Without them, it has only the usual
   * prefetch.
   */
  boolean isDryRunWithSpillFiles() {
    return dryRun && files.maxBytes() > 0;
  }

  boolean collectsAllRedeliveries() {
    return dryRun || files.hasRoom();
  }

  /**
   * Whether this member replays or discards dead letters, as opposed to a dry run. Letters whose
   * content was dropped for lack of memory must then be fetched again.
   */
  boolean settlesLetters() {
    return !dryRun;
  }

  void warnOfPossibleReordering(int collectedCount, String queue) {
    throttledLog.warn(
        "Dead letters of queue {} may be read out of order: only {} of those that an earlier look"
            + " has returned can be sorted. They are in order unless a reader has ended while it"
            + " collected them. To be sure, allow temporary files, by java.io.tmpdir and"
            + " prefetch.disk.mib",
        queue,
        collectedCount);
  }

  synchronized void onArrived(int lane, int sizeBytes) {
    lettersByLane[lane]++;
    bytesByLane[lane] += sizeBytes;
  }

  /** Resets a lane's counts after its channel has ended, which requeues its dead letters. */
  synchronized void onChannelEnded(int lane) {
    lettersByLane[lane] = 0;
    bytesByLane[lane] = 0;
  }

  /**
   * How many more letters of a lane to request. The prefetch can be raised only a few times on one
   * channel, so the increases grow quickly.
   *
   * @param spillsToDisk whether letters beyond the memory wait in files
   */
  synchronized int nextPrefetchStep(int lane, boolean spillsToDisk) {
    long fitting = PrefetchLimit.MAX_BYTES / 2 / lettersByLane.length / averageLetterBytes(lane);
    long step =
        Math.max(
            Math.min(3L * lettersByLane[lane], fitting),
            spillsToDisk ? lettersByLane[lane] / 2 : 0);
    return Math.clamp(step, 1, MAX_PREFETCH_STEP);
  }

  /** How many more letters of a lane a dry run may request; not positive at its limit. */
  synchronized int remainingLettersForDryRun(int lane) {
    long freeBytes = files.maxBytes() / 3 - Arrays.stream(bytesByLane).sum();
    return (int)
        Math.min(
            MAX_LETTERS_PER_DRY_RUN - Arrays.stream(lettersByLane).sum(),
            freeBytes / averageLetterBytes(lane));
  }

  private long averageLetterBytes(int lane) {
    return Math.max(
        PrefetchLimit.MIN_COUNTED_MESSAGE_BYTES,
        bytesByLane[lane] / Math.max(1, lettersByLane[lane]));
  }
}
