// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.diversion;

import io.bowline.consumer.KeyParked;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.disposition.DeadLetterCoordinator;
import io.bowline.consumer.engine.disposition.ParkedKeys;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to the dead letters behind an earlier one of their key. Thread-safe.
 *
 * @param onDiverted called for each such message
 */
public record ParkedKeyDiversion(
    ParkedKeys parkedKeys,
    DeadLetterCoordinator deadLetters,
    CallAdmissionGate gate,
    KeyQueueOperations queueOperations,
    Runnable onDiverted)
    implements Diversion {
  /** How often a message that would go to the dead letters checks whether a pause has ended. */
  private static final Duration PAUSE_CHECK_INTERVAL = Duration.ofMillis(250);

  @Override
  public boolean shouldDivert(InFlightMessage message) {
    return message.deliverySource.isBroker() && deadLetteredPredecessorId(message) != null;
  }

  private @Nullable String deadLetteredPredecessorId(InFlightMessage inFlight) {
    String key = inFlight.delivery.key();
    String causingId = key == null ? null : parkedKeys.causingMessageId(key);
    // The message that caused its key to be parked is not diverted because of that parking.
    return inFlight.message.id().equals(causingId) ? null : causingId;
  }

  @Override
  public void divert(KeyQueue queue, InFlightMessage front) {
    String predecessorId = deadLetteredPredecessorId(front);
    if (predecessorId == null) { // the key was unparked meanwhile
      queueOperations.schedule(queue);
    } else if (gate.isPaused() && front.lane.isOpen()) { // a revoked lane cannot pause
      queueOperations.pause(queue, front, PAUSE_CHECK_INTERVAL);
    } else {
      onDiverted.run();
      deadLetters.deadLetterWithoutCall(queue, front, new KeyParked(predecessorId));
    }
  }
}
