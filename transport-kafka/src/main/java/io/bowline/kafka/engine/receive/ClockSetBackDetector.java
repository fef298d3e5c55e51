// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Notices that the system's clock was set back. Kafka's client then sends no heartbeat until the
 * clock has caught up. It misses rebalances and its own eviction, so its lanes stay unread while it
 * looks healthy. Only a new client recovers from that. Confined to the polling thread.
 */
public final class ClockSetBackDetector {
  /**
   * The most that the system clock may ever be set back without ending the subscription. A larger
   * step would delay the group's rebalances too much, whatever the session timeout.
   */
  private static final long MAX_BACKWARD_STEP_MILLIS = 15_000;

  private final LongSupplier clockMillis;
  private final long toleratedBackwardStepMillis;
  private long latestSeenMillis;

  /**
   * Tolerates a clock that is set back by up to a third of the session timeout, which only delays a
   * heartbeat.
   */
  public ClockSetBackDetector(LongSupplier clockMillis, Duration sessionTimeout) {
    toleratedBackwardStepMillis = Math.min(MAX_BACKWARD_STEP_MILLIS, sessionTimeout.toMillis() / 3);
    this.clockMillis = clockMillis;
    latestSeenMillis = clockMillis.getAsLong();
  }

  /**
   * @throws TransportException if the clock is behind a time that the client may have seen
   */
  void requireNotSetBack() {
    long now = clockMillis.getAsLong();
    latestSeenMillis = Math.max(latestSeenMillis, now);
    if (latestSeenMillis - now > toleratedBackwardStepMillis) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "The system's clock was set back by %d s, which stops the heartbeats of Kafka's client"
              .formatted((latestSeenMillis - now) / 1_000));
    }
  }
}
