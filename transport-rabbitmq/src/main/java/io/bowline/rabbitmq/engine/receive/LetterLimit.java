// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.engine.OncePerMinute;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limits for the queues of a replay's group, which exceed a {@link PrefetchLimit}. A dry run
 * acknowledges no dead letter, so it must hold all of them at once, and returns them at its end.
 * The next reader must then collect them all to keep their order: see {@link LaneWindow}. So a dry
 * run takes no more than that reader's memory and files can hold.
 *
 * <p>Returning only some of those letters would put them behind the others. So a dry run always
 * collects all, and drops the content of those for which it has no room. Thread-safe.
 */
final class LetterLimit {
  private static final Logger log = LoggerFactory.getLogger(LetterLimit.class);

  /**
   * The most dead letters of one dry run. Each costs the next reader a few hundred bytes of memory.
   */
  private static final int MAX_LETTERS = 250_000;

  /** AMQP's largest prefetch. */
  private static final int MAX_STEP = 65_535;

  private final SpillFiles files;
  private final int[] letters;
  private final long[] bytes;
  private final OncePerMinute warnings = new OncePerMinute();
  private volatile boolean looks;

  LetterLimit(int lanes, SpillFiles files) {
    this.files = files;
    this.letters = new int[lanes];
    this.bytes = new long[lanes];
  }

  void beginLook() {
    looks = true;
  }

  /**
   * Whether this is a dry run that may use temporary files. Without them, it has only the usual
   * prefetch.
   */
  boolean looks() {
    return looks && files.mostBytes() > 0;
  }

  boolean collectsAll() {
    return looks || files.hasRoom();
  }

  /** Whether this member settles letters, so that dropped ones must be fetched again. */
  boolean settles() {
    return !looks;
  }

  void warnOfOrder(int collected, String queue) {
    if (warnings.allows("order")) {
      log.warn(
          "Dead letters of queue {} may be read out of order: only {} of those that an earlier look"
              + " has returned can be sorted. They are in order unless a reader has ended while it"
              + " collected them. To be sure, allow temporary files, by java.io.tmpdir and"
              + " prefetch.disk.mib",
          queue,
          collected);
    }
  }

  synchronized void arrived(int lane, int size) {
    letters[lane]++;
    bytes[lane] += size;
  }

  /** The channel of a lane has ended, and has returned its letters. */
  synchronized void ended(int lane) {
    letters[lane] = 0;
    bytes[lane] = 0;
  }

  /**
   * How many more letters of a lane to request. A channel can take only a few steps, so they grow
   * quickly.
   *
   * @param spills whether letters beyond the memory wait in files
   */
  synchronized int step(int lane, boolean spills) {
    long fitting = PrefetchLimit.MOST_BYTES / 2 / letters.length / averageSize(lane);
    long step = Math.max(Math.min(3L * letters[lane], fitting), spills ? letters[lane] / 2 : 0);
    return (int) Math.max(1, Math.min(MAX_STEP, step));
  }

  /** How many more letters of a lane a dry run may request; not positive at its limit. */
  synchronized int left(int lane) {
    long freeBytes = files.mostBytes() / 3 - Arrays.stream(bytes).sum();
    return (int)
        Math.min(MAX_LETTERS - Arrays.stream(letters).sum(), freeBytes / averageSize(lane));
  }

  private long averageSize(int lane) {
    return Math.max(PrefetchLimit.SMALLEST, bytes[lane] / Math.max(1, letters[lane]));
  }
}
