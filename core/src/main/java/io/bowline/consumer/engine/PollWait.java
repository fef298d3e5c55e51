// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import java.time.Duration;

/**
 * How long a poll waits for a first delivery: messages that handlers finish meanwhile are
 * acknowledged after it. Pure; confined to the polling thread.
 */
final class PollWait {
  /**
   * The wait of a poll while no message is in memory. It is also how late a closing may be noticed.
   */
  static final Duration IDLE_WAIT = Duration.ofMillis(250);

  /** The wait of a poll while handlers run. */
  static final Duration BUSY_WAIT = Duration.ofMillis(10);

  /**
   * The wait of a poll while handlers run, if the broker delivers nothing more before the running
   * messages are acknowledged.
   */
  static final Duration EAGER_WAIT = Duration.ofMillis(1);

  /** This many polls after a delivery are eager: quick handlers have finished by then. */
  static final int EAGER_POLLS = 20;

  /** The longest wait for quick handlers of a paused lane, during which no other lane is polled. */
  static final Duration CATCH_UP_WAIT = Duration.ofMillis(5);

  /** The longest wait for handlers while all lanes are paused; a poll keeps the membership. */
  static final Duration ALL_PAUSED_WAIT = Duration.ofMillis(100);

  private final boolean deliversAfterSettling;
  private int eagerPollsLeft;

  PollWait(boolean deliversAfterSettling) {
    this.deliversAfterSettling = deliversAfterSettling;
  }

  /** The last poll returned deliveries. */
  void onDeliveries() {
    eagerPollsLeft = deliversAfterSettling ? EAGER_POLLS : 0;
  }

  /**
   * The wait of the next poll.
   *
   * @param held how many messages are in memory
   */
  Duration nextWait(int held) {
    if (held == 0) {
      return IDLE_WAIT;
    }
    if (eagerPollsLeft > 0) {
      eagerPollsLeft--;
      return EAGER_WAIT;
    }
    return BUSY_WAIT;
  }
}
