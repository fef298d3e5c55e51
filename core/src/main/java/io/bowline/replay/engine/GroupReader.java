// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Reads dead letters as a member of the reading group. A subscription has no end, so this finds
 * one: by the broker's count, or by silence where there is none. Confined to one thread.
 */
final class GroupReader {
  /** A poll asks for about so many bytes, by the largest letter so far. */
  private static final int POLL_BYTES = 4 << 20;

  private final Subscription subscription;
  private final ReplayLimits limits;
  private final RunTime time;
  private final Countdown countdown;
  private long lastProgress;
  private boolean heard;
  private boolean polled;
  private int largest;

  GroupReader(Subscription subscription, ReplayLimits limits, RunTime time, Countdown countdown) {
    this.subscription = subscription;
    this.limits = limits;
    this.time = time;
    this.countdown = countdown;
    this.lastProgress = time.now();
  }

  List<Delivery> poll(int most, Duration wait) {
    int fitting = largest == 0 ? 1 : Math.max(1, POLL_BYTES / largest);
    List<Delivery> letters = subscription.poll(Math.min(most, fitting), wait);
    letters.forEach(letter -> largest = Math.max(largest, letter.size()));
    polled = true;
    return letters;
  }

  /** A lane or a letter has arrived, or a letter was dealt with. */
  void progressed() {
    heard = true;
    lastProgress = time.now();
  }

  boolean isSilentFor(Duration span) {
    return time.hasPassed(lastProgress, span);
  }

  /**
   * Whether the silence is long enough to be taken for the end.
   *
   * @param expectsMore whether a letter is known to be on its way
   */
  boolean isQuiet(boolean expectsMore) {
    return isSilentFor(heard && !expectsMore ? limits.quiet() : limits.arrivalTimeout());
  }

  /** Whether letters that the broker counts are no longer worth waiting for. */
  boolean isOverdue() {
    return isSilentFor(limits.takeoverTimeout());
  }

  /**
   * Whether all counted letters have passed. A queue that cannot be read may be counted as empty,
   * so at least one poll must work.
   *
   * @param ended the lanes whose end is known in another way
   */
  boolean isCountedOut(IntPredicate ended) {
    return polled && countdown.isReached(ended) && subscription.readFailure().isEmpty();
  }
}
