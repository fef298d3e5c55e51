// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Delivery;

/** A dead letter during a replay. Confined to the replaying thread. */
final class InFlightDeadLetter {
  final Delivery delivery;
  final Received received;

  /** What the replay has decided to do with this dead letter. */
  Fate fate;

  boolean sendInFlight;

  /** Whether the letter's lane was lost, so that it can no longer be acknowledged. */
  boolean laneLost;

  /**
   * Whether the letter is written back to the dead-letter topic without being counted in the
   * report, because the replay has ended early.
   */
  boolean keptForLaterRun;

  InFlightDeadLetter(Delivery delivery, Received received, Fate fate) {
    this.delivery = delivery;
    this.received = received;
    this.fate = fate;
  }

  boolean goesToOriginalTopic() {
    return fate == Fate.REPLAYED && !keptForLaterRun;
  }
}
