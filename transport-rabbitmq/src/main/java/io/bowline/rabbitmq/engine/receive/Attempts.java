// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.engine.BoundedMap;
import java.util.Map;

/**
 * Counts the deliveries of messages that were released here, so that the count does not decrease
 * when the broker delivers them on another channel, where it counts only one of them. Drops the
 * oldest ones at its limit. Confined to one thread.
 */
final class Attempts {
  private final Map<String, Integer> arrivals;

  Attempts(int most) {
    this.arrivals = new BoundedMap<>(most);
  }

  /** The delivery, with the higher count if one is known here. */
  RabbitDelivery counted(RabbitDelivery fresh) {
    Integer before = arrivals.isEmpty() ? null : arrivals.get(fresh.identity());
    return before == null || before < fresh.attempt() ? fresh : fresh.attempt(before + 1);
  }

  /** A delivery was released and will be redelivered. */
  void remember(RabbitDelivery released) {
    String identity = released.identity();
    if (identity != null) {
      arrivals.remove(identity);
      arrivals.put(identity, released.attempt());
    }
  }

  /** A message will not be redelivered. */
  void forget(RabbitDelivery accepted) {
    if (!arrivals.isEmpty()) {
      arrivals.remove(accepted.identity());
    }
  }
}
