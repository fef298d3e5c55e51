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
final class DeadLetterPoller {
  /** A poll asks for about so many bytes, by the largest letter so far. */
  private static final int POLL_BYTES = 4 << 20;

  private final Subscription subscription;

  private final ReplayTimeBudget timeBudget;
  private final DeadLetterCountdown countdown;
  private long lastProgressNanos;
  private boolean hasProgressed;
  private boolean hasPolled;
  private int largestLetterBytes;

  DeadLetterPoller(
      Subscription subscription, ReplayTimeBudget timeBudget, DeadLetterCountdown countdown) {

    this.subscription = subscription;

    this.timeBudget = timeBudget;
    this.countdown = countdown;
    this.lastProgressNanos = timeBudget.nowNanos();
  }

  List<Delivery> poll(int maxLetters, Duration wait) {
    int fitting = largestLetterBytes == 0 ? 1 : Math.max(1, POLL_BYTES / largestLetterBytes);
    List<Delivery> letters = subscription.poll(Math.min(maxLetters, fitting), wait);
    letters.forEach(letter -> largestLetterBytes = Math.max(largestLetterBytes, letter.size()));
    hasPolled = true;
    return letters;
  }

  /** A lane or a letter has arrived, or a letter was dealt with. */
  void recordProgress() {
    hasProgressed = true;
    lastProgressNanos = timeBudget.nowNanos();
  }

  /** Whether a lane or a letter has ever arrived. */
  boolean hasProgressed() {
    return hasProgressed;
  }

  /** Whether no {@linkplain #recordProgress progress} was recorded for this long. */
  boolean isSilentFor(Duration span) {
    return timeBudget.hasPassed(lastProgressNanos, span);
  }

  /**
   * Whether all counted letters have passed. A queue that cannot be read may be counted as empty,
   * so at least one poll must work.
   *
   * @param isLaneAtEnd the lanes whose end is known in another way
   */
  boolean hasReadAllCounted(IntPredicate isLaneAtEnd) {
    return hasPolled
        && countdown.hasReachedZero(isLaneAtEnd)
        && subscription.readFailure().isEmpty();
  }
}
