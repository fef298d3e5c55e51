// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.function.LongSupplier;

/**
 * Notices that the system's clock was set back. Kafka's client then sends no heartbeat until the
 * clock has caught up. It misses rebalances and its own eviction, so its lanes stay unread while it
 * looks healthy. Only a new client recovers from that. Confined to the polling thread.
 */
public final class ClockWatch {
  /** A shorter step delays a heartbeat by less than the shortest session that brokers allow. */
  private static final long HARMLESS_MILLIS = 2_000;

  private final LongSupplier clockMillis;
  private long latest;

  public ClockWatch(LongSupplier clockMillis) {
    this.clockMillis = clockMillis;
    latest = clockMillis.getAsLong();
  }

  /**
   * @throws TransportException if the clock is behind a time that the client may have seen
   */
  void requireNotSetBack() {
    long now = clockMillis.getAsLong();
    latest = Math.max(latest, now);
    if (latest - now > HARMLESS_MILLIS) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "The system's clock was set back by %d s, which stops the heartbeats of Kafka's client"
              .formatted((latest - now) / 1_000));
    }
  }
}
