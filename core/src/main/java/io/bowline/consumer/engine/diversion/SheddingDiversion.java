// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.diversion;

import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import org.jspecify.annotations.Nullable;

/**
 * Sheds the first message of a key queue by copying it to the parking topic. The queue waits
 * without a thread until the copy is confirmed. If it is not confirmed, the handler processes the
 * original. Thread-safe.
 */
public final class SheddingDiversion implements Diversion {
  private final LoadShedder loadShedder;
  private final CallAdmissionGate gate;
  private final KeyQueueOperations queueOperations;

  public SheddingDiversion(
      LoadShedder loadShedder, CallAdmissionGate gate, KeyQueueOperations queueOperations) {
    this.loadShedder = loadShedder;
    this.gate = gate;
    this.queueOperations = queueOperations;
  }

  /**
   * Whether the first message of a queue is diverted now. Nothing is diverted while the consumer is
   * paused.
   */
  @Override
  public boolean shouldDivert(InFlightMessage front) {
    return front.deliverySource.isBroker() && !gate.isPaused() && loadShedder.shouldShed(front);
  }

  @Override
  public void divert(KeyQueue queue, InFlightMessage inFlight) {
    if (inFlight.tryBeginWork()) {
      queueOperations.runStepAfterSend(
          queue,
          loadShedder.sendToParkingTopic(inFlight),
          refused -> onParkingSendCompleted(queue, inFlight, refused));
    } else {
      queueOperations.dropFirstMessage(queue);
    }
  }

  private void onParkingSendCompleted(
      KeyQueue queue, InFlightMessage inFlight, @Nullable Throwable sendFailure) {
    if (sendFailure == null) {
      inFlight.finish(ProcessingOutcome.SHED);
    } else {
      inFlight.shedDecision = InFlightMessage.ShedDecision.KEPT;
      inFlight.endWork();
    }
    queueOperations.schedule(queue);
    if (sendFailure != null) {
      SafeLogging.run(() -> loadShedder.logUnconfirmedCopy(inFlight, sendFailure));
    }
  }
}
