// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import java.time.Duration;
import java.util.Optional;

/**
 * How long after it was processed a message may be delivered again.
 *
 * @param redelivered by the broker or its producer
 * @param replayed from the dead letters or the parking topic
 * @param audited whether the first value was read from the broker, not set by the user
 */
public record RedeliveryWindow(Duration redelivered, Duration replayed, boolean audited) {
  /** Creates a window from the times that the user has set. */
  public RedeliveryWindow(Duration redelivered, Duration replayed) {
    this(redelivered, replayed, false);
  }

  /**
   * Returns a window with the retention of the topic, if that is known and longer than the user's
   * value.
   */
  RedeliveryWindow kept(Optional<Duration> retention) {
    return retention
        .filter(kept -> kept.compareTo(redelivered) > 0)
        .map(kept -> new RedeliveryWindow(kept, replayed, true))
        .orElse(this);
  }
}
