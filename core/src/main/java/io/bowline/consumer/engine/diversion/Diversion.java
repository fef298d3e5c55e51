// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.diversion;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;

/** A feature that takes some messages away before they reach the handler. Thread-safe. */
public interface Diversion {
  /** Whether the message must not go to the handler now. It may be asked several times. */
  boolean shouldDivert(InFlightMessage message);

  /**
   * Takes over a queue whose first message is to be diverted; the queue no longer belongs to the
   * caller.
   */
  void divert(KeyQueue queue, InFlightMessage front);
}
