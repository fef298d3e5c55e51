// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;

/**
 * Marks a transport whose broker gives each batch of a queue to any member, and locks the queue
 * until that batch is settled. A waiting message then stops other keys, and lost numbers are
 * detected only with a gap store.
 */
public interface QueueLocking {
  /** Whether a transport has this capability; false if it cannot be connected. */
  static boolean isKnownOf(Transport transport) {
    try {
      return transport.capability(QueueLocking.class).isPresent();
    } catch (TransportException _) {
      return false;
    }
  }
}
