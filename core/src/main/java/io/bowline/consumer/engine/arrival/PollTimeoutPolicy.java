// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import java.time.Duration;

/**
 * How long a poll waits for a first delivery: messages that handlers finish meanwhile are
 * acknowledged after it. Pure; confined to the polling thread.
 */
public final class PollTimeoutPolicy {
  /**
   * The wait of a poll while no message is in memory. It is also how late a closing may be noticed.
   */
  static final Duration IDLE_WAIT = Duration.ofMillis(250);

  /** The wait of a poll while handlers run. */
  public static final Duration BUSY_WAIT = Duration.ofMillis(10);

  /**
   * The wait of a poll while handlers run, if the broker delivers nothing more before the running
   * messages are acknowledged.
   */
  static final Duration WAIT_AFTER_DELIVERY = Duration.ofMillis(1);

  /**
   * This many polls after a delivery use the shortest wait, since quick handlers have finished by
   * then.
   */
  static final int SHORT_POLLS_AFTER_DELIVERY = 20;

  /** The longest wait for quick handlers of a paused lane, during which no other lane is polled. */
  public static final Duration PAUSED_LANE_WAIT = Duration.ofMillis(5);

  /** The longest wait for handlers while all lanes are paused; a poll keeps the membership. */
  public static final Duration ALL_LANES_PAUSED_WAIT = Duration.ofMillis(100);

  private final boolean brokerAwaitsAcknowledgements;
  private int shortPollsLeft;

  public PollTimeoutPolicy(boolean brokerAwaitsAcknowledgements) {
    this.brokerAwaitsAcknowledgements = brokerAwaitsAcknowledgements;
  }

  /** The last poll returned deliveries. */
  void onDeliveries() {
    shortPollsLeft = brokerAwaitsAcknowledgements ? SHORT_POLLS_AFTER_DELIVERY : 0;
  }

  /**
   * The wait of the next poll.
   *
   * @param messagesInMemory how many messages are in memory
   */
  public Duration nextWait(int messagesInMemory) {
    if (messagesInMemory == 0) {
      return IDLE_WAIT;
    }
    if (shortPollsLeft > 0) {
      shortPollsLeft--;
      return WAIT_AFTER_DELIVERY;
    }
    return BUSY_WAIT;
  }
}
