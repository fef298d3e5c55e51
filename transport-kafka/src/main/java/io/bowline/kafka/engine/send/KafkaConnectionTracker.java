// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.BrokerEvents;

/** Tracks whether messages reach the broker. Thread-safe. */
final class KafkaConnectionTracker {
  private static final String CONNECTION_LABEL_IN_EVENTS = "publishing";

  private final BrokerEvents events;
  private boolean lost;

  KafkaConnectionTracker(BrokerEvents events) {
    this.events = events;
  }

  synchronized void reportLostOnce(String why) {
    if (!lost) {
      lost = true;
      events.lost(CONNECTION_LABEL_IN_EVENTS, why);
    }
  }

  synchronized boolean isLost() {
    return lost;
  }

  /**
   * Reports the connection as restored: a message was stored, or the broker answers and none is
   * left to store.
   */
  synchronized void reportRestoredIfLost() {
    if (lost) {
      lost = false;
      events.restored(CONNECTION_LABEL_IN_EVENTS);
    }
  }
}
