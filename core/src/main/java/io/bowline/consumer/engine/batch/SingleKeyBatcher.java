// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.engine.disposition.FailureHandler;
import io.bowline.consumer.engine.diversion.DiversionChain;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.engine.Durations;
import io.bowline.engine.LevelLog;
import io.bowline.engine.ThrottledLog;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Batches of one queue: the messages of a key, or those of a lane without a key. A failed batch is
 * retried as it is. If it has no attempt left or would go to the retry store, its messages continue
 * one by one, each with all its attempts. Thread-safe.
 */
public final class SingleKeyBatcher implements HandlerCallBatcher {
  private static final Logger log = LoggerFactory.getLogger(SingleKeyBatcher.class);

  private final int maxBatchSize;
  private final KeyQueueOperations queueOperations;
  private final DiversionChain diversions;
  private final FailureHandler failureHandler;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  public SingleKeyBatcher(
      int maxBatchSize,
      KeyQueueOperations queueOperations,
      DiversionChain diversions,
      FailureHandler failureHandler) {
    this.maxBatchSize = maxBatchSize;
    this.queueOperations = queueOperations;
    this.diversions = diversions;
    this.failureHandler = failureHandler;
  }

  @Override
  public void fillBatch(HandlerInvocation call) {
    call.add(
        call.queue,
        queueOperations
            .scheduler()
            .peekFirstMessages(call.queue, batchLimitOf(call.firstMessage), Long.MAX_VALUE)
            .stream()
            .skip(1)
            .takeWhile(next ->
                Objects.equals(next.delivery.orderKey(), call.firstMessage.delivery.orderKey())
                    && next.attempts.batchSizeLimit() == call.firstMessage.attempts.batchSizeLimit()
                    && batchLimitOf(next) > 1
                    && !diversions.mustStayOutOfBatch(next))
            .toList());
  }

  /**
   * The largest batch that the message may be in. A message that has failed alone is retried alone.
   */
  private int batchLimitOf(InFlightMessage message) {
    return message.attempts.batchSizeLimit() > 0
        ? message.attempts.batchSizeLimit()
        : message.attempts.failedCalls() > 0 ? 1 : maxBatchSize;
  }

  @Override
  public boolean tryHandleFailure(
      HandlerInvocation call, Throwable failure, boolean countsAsAttempt) {
    if (call.size() == 1) {
      return false;
    }
    boolean deferred = Deferral.isDeferral(failure);
    for (InFlightMessage message : call.messages()) {
      message.attempts.limitBatchSizeTo(call.size());
      if (message != call.firstMessage) {
        message.attempts.recordFailedCall(countsAsAttempt && !deferred);
      } else if (deferred) {
        message.attempts.recordDeferral(failure);
      } else {
        message.attempts.recordFailure(failure, countsAsAttempt);
      }
    }
    Optional<Duration> delay =
        countsAsAttempt || deferred
            ? failureHandler.inMemoryRetryDelay(call.firstMessage, failure)
            : Optional.of(Duration.ZERO);
    // A batch in which one message may have crashed a process is not retried as a batch.
    if (delay.isEmpty() || failure instanceof AttemptsExhausted) {
      call.messages().forEach(message -> message.attempts.excludeFromBatches());
      call.firstMessage.endWork();
      queueOperations.schedule(call.queue);
      SafeLogging.runInScope(
          call.firstMessage.failureObservation,
          () -> logBatchFailure(true, call, "its messages are processed one by one", failure));
    } else {
      queueOperations.pause(call.queue, call.firstMessage, delay.get());
      SafeLogging.runInScope(
          call.firstMessage.failureObservation,
          () ->
              logBatchFailure(
                  deferred,
                  call,
                  "it is tried again in " + Durations.format(delay.get()),
                  failure));
    }
    return true;
  }

  private void logBatchFailure(
      boolean deservesWarning,
      HandlerInvocation call,
      String nextStepDescription,
      Throwable failure) {
    boolean warns = deservesWarning && throttledLog.allows(failure.getClass().getName());
    LevelLog.log(
        log,
        warns ? Level.WARN : Level.DEBUG,
        "A batch of {} messages, the first one {}, failed: {}{}",
        call.size(),
        call.firstMessage.describeForLog(),
        nextStepDescription,
        warns ? ThrottledLog.NOTICE : "",
        failure);
  }
}
