// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.diversion.DiversionChain;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.engine.Plural;
import io.bowline.engine.ThrottledLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Batches of several keys. The queue whose turn it is leads the batch, and waiting queues of its
 * lane join it. Lanes are not mixed, so that a slow or revoked one delays no other.
 *
 * <p>After a failure the queues wait for their turns again, and their messages form batches of half
 * the size, until the bad message is alone. During an outage there is no bad message, so batches
 * stay whole: while the circuit is open, and as {@link PostponedBatchBackoff}. Thread-safe.
 */
public final class MultiKeyBatcher implements HandlerCallBatcher {

  private final int maxBatchSize;
  private final KeyQueueOperations queueOperations;
  private final DiversionChain diversions;
  private final CallAdmissionGate gate;
  private final RedeliveryTracker earlierDeliveries;
  private final PostponedBatchBackoff postponedBatches;
  private final ThrottledLog throttledLog = new ThrottledLog(MultiKeyBatcher.class);

  /**
   * Creates the batching of one consumer.
   *
   * @param backOff gives the wait after a number of deferrals in a row
   */
  public MultiKeyBatcher(
      int maxBatchSize,
      KeyQueueOperations queueOperations,
      DiversionChain diversions,
      CallAdmissionGate gate,
      RedeliveryTracker earlierDeliveries,
      IntFunction<Duration> backOff) {
    this.maxBatchSize = maxBatchSize;
    this.queueOperations = queueOperations;
    this.diversions = diversions;
    this.gate = gate;
    this.earlierDeliveries = earlierDeliveries;
    this.postponedBatches = new PostponedBatchBackoff(queueOperations, backOff);
  }

  /**
   * The largest batch that the message may be in. A message that was processed before its lane was
   * lost stays alone, and is then skipped.
   */
  private int batchLimitOf(InFlightMessage message) {
    if (message.attempts.failedCalls() > 0
        || message.attempts.consecutiveDeferrals() > 0
        || earlierDeliveries.wasHandled(message.delivery)) {
      return 1;
    }
    return message.attempts.batchSizeLimit() > 0 ? message.attempts.batchSizeLimit() : maxBatchSize;
  }

  @Override
  public void fillBatch(HandlerInvocation call) {
    int limit = batchLimitOf(call.firstMessage);
    if (limit == 1) {
      return;
    }
    List<InFlightMessage> own = messagesThatFit(call, call.queue, limit);
    call.add(call.queue, own.subList(1, own.size()));
    // Diverting a message may block, and this call is already admitted. So queues that are to
    // be diverted are put back, and run next.
    List<KeyQueue> diverted = new ArrayList<>();
    try {
      addOtherQueues(call, limit, diverted);
    } finally {
      for (int i = diverted.size() - 1; i >= 0; i--) {
        queueOperations.readyKeys().putBack(diverted.get(i), call.firstMessage.lane);
      }
    }
  }

  private void addOtherQueues(
      HandlerInvocation call, int batchLimit, List<KeyQueue> queuesToDivert) {
    AssignedLaneState lane = call.firstMessage.lane;
    boolean more = true;
    // Keys that wait at the gate have waited longest, and need no permit of their own.
    while (more && call.size() < batchLimit && lane.keysAwaitingAdmission.get() > 0) {
      KeyQueue next = gate.takeWaitingQueueForBatch(front -> fitsInCall(call, front));
      more = next != null && offerQueueToCall(call, next, batchLimit, true, queuesToDivert);
    }
    more = true;
    while (more && call.size() < batchLimit) {
      KeyQueue next =
          queueOperations.readyKeys().takeQueueForBatch(lane, call.queue.usesFailingKeySlot);
      more = next != null && offerQueueToCall(call, next, batchLimit, false, queuesToDivert);
    }
  }

  /**
   * Adds a key queue's messages to the batch, or puts the queue back or aside if they must not
   * join. Returns whether to look for further queues.
   */
  private boolean offerQueueToCall(
      HandlerInvocation call,
      KeyQueue next,
      int batchLimit,
      boolean fromGate,
      List<KeyQueue> queuesToDivert) {
    try {
      InFlightMessage front = queueOperations.scheduler().front(next);
      if (front != null && front.isDone()) {
        front = queueOperations.scheduler().advanceToNextMessage(next);
      }
      if (front == null) {
        return true;
      }
      // A key queue that does not fit into this batch, or fills a batch by itself, is put back
      // to begin the next batch of its lane.
      if (!fromGate && (!fitsInCall(call, front) || next.lengthAtLastTake >= maxBatchSize)) {
        queueOperations.readyKeys().putBack(next, call.firstMessage.lane);
        return false;
      }
      if (diversions.mustStayOutOfBatch(front)) {
        queuesToDivert.add(next);
      } else {
        call.add(next, messagesThatFit(call, next, batchLimit - call.size()));
      }
      return true;
    } catch (Throwable broken) {
      if (queueOperations.recoverFromEngineFailure(next, broken)) {
        queueOperations.schedule(next);
      }
      return false;
    }
  }

  private boolean fitsInCall(HandlerInvocation call, InFlightMessage message) {
    return message.lane == call.firstMessage.lane
        && message.attempts.batchSizeLimit() == call.firstMessage.attempts.batchSizeLimit()
        && batchLimitOf(message) > 1;
  }

  /**
   * Returns the first message of a key queue, and the messages behind it that may join the same
   * batch.
   */
  private List<InFlightMessage> messagesThatFit(
      HandlerInvocation call, KeyQueue queue, int maxMessages) {
    List<InFlightMessage> first =
        queueOperations.scheduler().peekFirstMessages(queue, maxMessages, Long.MAX_VALUE);
    int size = 1;
    while (size < first.size()
        && fitsInCall(call, first.get(size))
        && !diversions.mustStayOutOfBatch(first.get(size))) {
      size++;
    }
    return first.subList(0, size);
  }

  @Override
  public void onCallSucceeded() {
    postponedBatches.onAnyCallSucceeded();
  }

  @Override
  public boolean tryHandleFailure(
      HandlerInvocation call, Throwable failure, boolean countsAsAttempt) {
    boolean mayWait =
        (failure instanceof Postponed || failure instanceof Deferral)
            && countsAsAttempt
            && call.firstMessage.deliverySource.isBroker()
            && batchLimitOf(call.firstMessage) > 1;
    boolean waits = mayWait && postponedBatches.countAndCheckForOutage();
    if (call.size() == 1 && !waits) {
      return false;
    }
    List<KeyQueue> queues = new ArrayList<>(call.otherQueuesInBatch());
    queues.addFirst(call.queue);
    queues.forEach(queue -> queue.onCallEnded(false));
    call.firstMessage.endWork();
    if (waits) {
      postponedBatches.addBatch(queues);
    } else {
      // A batch in which one message may have crashed a process is not tried in halves.
      int half = failure instanceof AttemptsExhausted ? 1 : (call.size() + 1) / 2;
      if (countsAsAttempt) {
        call.messages().forEach(message -> message.attempts.limitBatchSizeTo(half));
      }
      queueOperations.readyKeys().add(queues);
    }
    if (queues.size() > 1) {
      call.otherQueuesInBatch().clear();
    }
    if (countsAsAttempt) {
      SafeLogging.runInScope(
          call.firstMessage.failureObservation,
          () -> logBatchFailure(call, waits ? "after a back-off" : "in smaller batches", failure));
    }
    return true;
  }

  private void logBatchFailure(HandlerInvocation call, String retryDescription, Throwable failure) {
    throttledLog.warnFor(
        retryDescription + failure.getClass().getName(),
        "A batch of {}, the first one {}, failed: they are handled again {}, without"
            + " using up attempts",
        Plural.of(call.size(), "message"),
        call.firstMessage.describeForLog(),
        retryDescription,
        failure);
  }
}
