// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.BrokerEvents;

/** Tracks whether messages reach the broker. Thread-safe. */
final class ConnectionState {
  private static final String CONNECTION_NAME = "publishing";

  private final BrokerEvents events;
  private boolean lost;

  ConnectionState(BrokerEvents events) {
    this.events = events;
  }

  synchronized void markLost(String why) {
    if (!lost) {
      lost = true;
      events.lost(CONNECTION_NAME, why);
    }
  }

  synchronized boolean isLost() {
    return lost;
  }

  /**
   * Reports the connection as restored: a message was stored, or the broker answers and none is
   * left to store.
   */
  synchronized void markRestored() {
    if (lost) {
      lost = false;
      events.restored(CONNECTION_NAME);
    }
  }
}
