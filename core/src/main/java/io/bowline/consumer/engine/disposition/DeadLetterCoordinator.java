// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import static io.bowline.engine.Durations.format;

import io.bowline.consumer.KeyParked;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.engine.Plural;
import io.bowline.engine.ThrottledLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends messages as dead letters, and parks their keys in memory if that is set. A queue waits until
 * its dead letter is confirmed, however often that must be sent. Thread-safe.
 */
public final class DeadLetterCoordinator {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterCoordinator.class);

  private final KeyQueueOperations queueOperations;
  private final FailureHandlingComponents failureComponents;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  public DeadLetterCoordinator(
      KeyQueueOperations queueOperations, FailureHandlingComponents failureComponents) {
    this.queueOperations = queueOperations;
    this.failureComponents = failureComponents;
  }

  /**
   * Dead-letters the first message of a key queue, which has failed permanently. If its key should
   * be parked but the limit is reached, the message is retried later instead.
   */
  void deadLetterUnlessParkLimitReached(KeyQueue queue, InFlightMessage front, Throwable failure) {
    if (tryParkKeyIfEnabled(front)) {
      sendDeadLetter(queue, front, failure);
    } else {
      retryLaterAtParkedKeyLimit(queue, front, failure);
    }
  }

  /**
   * Dead-letters the first message of a key queue without calling the handler, and takes over the
   * queue.
   */
  public void deadLetterWithoutCall(KeyQueue queue, InFlightMessage front, Throwable reason) {
    if (front.tryBeginWork()) {
      front.attempts.blockKey();
      sendDeadLetter(queue, front, reason);
    } else {
      queueOperations.dropFirstMessage(queue);
    }
  }

  /** Whether the message may go to the dead letters, which also parks its key if that is set. */
  private boolean tryParkKeyIfEnabled(InFlightMessage inFlight) {
    ParkedKeys parked = failureComponents.parkedKeys();
    String key = inFlight.delivery.key();
    return parked == null || key == null || parked.tryPark(key, inFlight.message.id());
  }

  private void retryLaterAtParkedKeyLimit(
      KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    Duration delay = failureComponents.policy().permanentFailureRetryDelay();
    queueOperations.pause(queue, inFlight, delay);
    if (throttledLog.allows("parked")) {
      SafeLogging.runInScope(
          inFlight.failureObservation,
          () ->
              log.warn(
                  "{} failed permanently, but the limit of {} parked keys is reached: it is retried"
                      + " every {}, and later messages of its key wait. Fix the cause and unpark"
                      + " keys, or set a higher limit by parkKey(maxKeys)"
                      + ThrottledLog.NOTICE,
                  inFlight.describeForLog(),
                  failureComponents.parkedKeys() == null
                      ? 0
                      : failureComponents.parkedKeys().maxKeys(),
                  format(delay),
                  failure));
    }
  }

  private void sendDeadLetter(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    DeadLetterSender sender = failureComponents.deadLetterSender();
    CompletableFuture<?> copy =
        sender == null ? inFlight.delivery.copyToDeadLetterRoute() : sender.send(inFlight, failure);
    queueOperations.runStepAfterSend(
        queue, copy, refused -> onDeadLetterCompleted(queue, inFlight, failure, refused));
  }

  private void onDeadLetterCompleted(
      KeyQueue queue,
      InFlightMessage inFlight,
      Throwable failure,
      @Nullable Throwable sendFailure) {
    if (sendFailure == null) {
      endAsDeadLetter(
          queue,
          inFlight,
          failure,
          failure instanceof KeyParked
              ? ProcessingOutcome.KEY_PARKED
              : ProcessingOutcome.DEAD_LETTERED);
      return;
    }
    int failedSends = inFlight.attempts.countFailedDeadLetter();
    Duration delay =
        failureComponents.policy().deadLetterResendDelay(failedSends, failureComponents.random());
    queueOperations.pause(queue, inFlight, delay, () -> retryDeadLetter(queue, inFlight, failure));

    if (throttledLog.allows("unconfirmed")) {
      SafeLogging.runInScope(
          inFlight.failureObservation,
          () ->
              log.warn(
                  "{} is not acknowledged, and later messages of its key wait, since its dead"
                      + " letter was not {}; retried in {}"
                      + ThrottledLog.NOTICE,
                  inFlight.describeForLog(),
                  sendFailure instanceof LetterRecorder.NotRecorded
                      ? "recorded by the database of its inbox"
                      : "confirmed by " + describeDestination(),
                  format(delay),
                  sendFailure));
    }
  }

  private void endAsDeadLetter(
      KeyQueue queue, InFlightMessage inFlight, Throwable failure, ProcessingOutcome outcome) {
    failureComponents.forgetAttempts(inFlight);
    inFlight.finish(outcome);
    queueOperations.schedule(queue);
    SafeLogging.runInScope(inFlight.failureObservation, () -> logDeadLetter(inFlight, failure));
  }

  private String describeDestination() {
    DeadLetterSender sender = failureComponents.deadLetterSender();
    return sender == null ? "the dead-letter route of its queue" : sender.topic();
  }

  private void logDeadLetter(InFlightMessage inFlight, Throwable failure) {
    if (!(failure instanceof KeyParked)) {
      log.warn(
          "{} was dead-lettered after {} of its handler, to {}",
          inFlight.describeForLog(),
          Plural.of(inFlight.attempts.failedCalls(), "call"),
          describeDestination(),
          failure);
    } else {
      throttledLog.warn(
          "{} was not handled: {}. {} parked; unpark a key after the cause is fixed",
          inFlight.describeForLog(),
          failure.getMessage(),
          Plural.of(
              failureComponents.parkedKeys() == null
                  ? 0
                  : failureComponents.parkedKeys().keys().size(),
              "key is",
              "keys are"));
    }
  }

  private void retryDeadLetter(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    if (failure instanceof KeyParked) { // its key may have been unparked since
      queueOperations.schedule(queue);
    } else if (inFlight.tryBeginWork()) {
      sendDeadLetter(queue, inFlight, failure);
    } else {
      queueOperations.schedule(queue);
    }
  }
}
