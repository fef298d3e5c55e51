// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import java.time.Duration;
import java.util.Optional;

/**
 * How long after it was processed a message may be delivered again.
 *
 * @param redeliveredFor by the broker or its producer
 * @param replayedFor from the dead letters or the parking topic
 * @param isFromAudit whether the first value was read from the broker, not set by the user
 */
public record RedeliveryWindow(Duration redeliveredFor, Duration replayedFor, boolean isFromAudit) {
  /** Creates a window from the times that the user has set. */
  public RedeliveryWindow(Duration redeliveredFor, Duration replayedFor) {
    this(redeliveredFor, replayedFor, false);
  }

  /**
   * Returns a window with the retention of the topic, if that is known and longer than the user's
   * value.
   */
  public RedeliveryWindow extendedToRetention(Optional<Duration> retention) {
    return retention
        .filter(kept -> kept.compareTo(redeliveredFor) > 0)
        .map(kept -> new RedeliveryWindow(kept, replayedFor, true))
        .orElse(this);
  }
}
