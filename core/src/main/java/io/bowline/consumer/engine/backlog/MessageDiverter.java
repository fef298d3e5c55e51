// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.handling.Diversion;
import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.handling.SafeLogging;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import org.jspecify.annotations.Nullable;

/**
 * Sheds the first message of a key queue by copying it to the parking topic. The queue waits
 * without a thread until the copy is confirmed. If it is not confirmed, the handler processes the
 * original. Thread-safe.
 */
public final class MessageDiverter implements Diversion {
  private final LoadShedder loadShedder;
  private final Gate gate;
  private final QueueSteps steps;

  public MessageDiverter(LoadShedder loadShedder, Gate gate, QueueSteps steps) {
    this.loadShedder = loadShedder;
    this.gate = gate;
    this.steps = steps;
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
      steps.runStepAfterSend(
          queue,
          loadShedder.sendToParkingTopic(inFlight),
          refused -> onCopyCompleted(queue, inFlight, refused));
    } else {
      steps.dropFirstMessage(queue);
    }
  }

  private void onCopyCompleted(
      KeyQueue queue, InFlightMessage inFlight, @Nullable Throwable sendFailure) {
    if (sendFailure == null) {
      inFlight.finish(Ending.SHED);
    } else {
      inFlight.shedDecision = InFlightMessage.Shedding.KEPT;
      inFlight.endWork();
    }
    steps.schedule(queue);
    if (sendFailure != null) {
      SafeLogging.run(() -> loadShedder.logUnconfirmedCopy(inFlight, sendFailure));
    }
  }
}
