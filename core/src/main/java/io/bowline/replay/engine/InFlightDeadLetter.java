// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Delivery;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A dead letter during a replay. Confined to the replaying thread. */
final class InFlightDeadLetter {
  final Delivery delivery;
  final Received received;

  /** What the replay has decided to do with this dead letter. */
  Fate fate;

  /** What the letter shares with its copies; null if those are not looked for. */
  @Nullable UUID fingerprint;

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

  /** Letters for which this is equal are sent one at a time: those of a key, or else copies. */
  @Nullable String queueKey() {
    return delivery.key() != null || fingerprint == null ? delivery.key() : fingerprint.toString();
  }

  boolean goesToOriginalTopic() {
    return fate == Fate.REPLAYED && !keptForLaterRun;
  }
}
