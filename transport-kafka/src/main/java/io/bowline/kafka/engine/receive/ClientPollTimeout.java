// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.concurrent.TimeUnit;

/**
 * The longest timeout of one poll of Kafka's client. A poll does not return early when lanes are
 * assigned, so it delays their first messages by what is left of it. Each poll costs processor
 * time, so an idle member, which has few messages to delay, polls for longer. Pure; confined to the
 * polling thread.
 */
final class ClientPollTimeout {
  static final long USUAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A member with lanes is idle after this time without a record or a rebalance. */
  static final long IDLE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private long lastActivityNanos;

  ClientPollTimeout(long now) {
    lastActivityNanos = now;
  }

  /** Records arrived, or the member took part in a rebalance. */
  void recordActivity(long now) {
    lastActivityNanos = now;
  }

  long longestNanos(boolean hasLanes, long now) {
    return hasLanes && now - lastActivityNanos >= IDLE_AFTER_NANOS ? IDLE_NANOS : USUAL_NANOS;
  }
}
