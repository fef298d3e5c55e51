// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.disposition.DeadLetterCoordinator;
import io.bowline.consumer.engine.diversion.Diversion;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;

/** Dead-letters the stored messages that an operator has skipped. */
record OperatorSkipDiversion(DeadLetterCoordinator deadLetters) implements Diversion {
  @Override
  public boolean shouldDivert(InFlightMessage message) {
    return message.deliverySource instanceof RetryKeyLease lease
        && lease.isSkippedByOperator(message);
  }

  @Override
  public void divert(KeyQueue queue, InFlightMessage front) {
    String reason = ((RetryKeyLease) front.deliverySource).lastFailureReason;
    String last = reason.isEmpty() ? "" : ". Its last failure: " + reason;
    deadLetters.deadLetterWithoutCall(
        queue, front, new Unprocessable("It was skipped in the retry store" + last));
  }
}
