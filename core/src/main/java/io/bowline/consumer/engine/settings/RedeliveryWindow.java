// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import java.time.Duration;

/**
 * How long after it was processed a message may be delivered again, by the consumer's settings.
 *
 * @param redeliveredFor by the broker or its producer
 * @param replayedFor from the dead letters, the parking topic or the retry store; zero without them
 */
public record RedeliveryWindow(Duration redeliveredFor, Duration replayedFor) {
  /** Longer times count as this one, the longest that a store remembers: 10 years. */
  private static final Duration MAX_DURATION = Duration.ofDays(3_650);

  public Duration total() {
    return cap(cap(redeliveredFor).plus(cap(replayedFor)));
  }

  private static Duration cap(Duration time) {
    return time.compareTo(MAX_DURATION) < 0 ? time : MAX_DURATION;
  }
}
