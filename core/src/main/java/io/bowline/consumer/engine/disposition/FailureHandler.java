// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import static io.bowline.engine.Durations.format;

import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.engine.CauseChain;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.telemetry.engine.Watched;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@link FailureDisposition} that {@link FailurePolicy} chooses for a failed
 * message. No thread waits meanwhile, only the queue of the key. The next step is always arranged
 * before anything is logged, since even logging an exception of user code may fail. Thread-safe.
 */
public final class FailureHandler {
  private static final Logger log = LoggerFactory.getLogger(FailureHandler.class);

  private final KeyQueueOperations queueOperations;
  private final FailureHandlingComponents failureComponents;
  private final DeadLetterCoordinator deadLetters;
  private final OutOfTurnResender outOfTurnResender;
  private final @Nullable RetryStoreOffloader retryStoreOffloader;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * Creates the failure handler of one consumer.
   *
   * @param retryStoreOffloader null if messages wait in memory only
   */
  public FailureHandler(
      KeyQueueOperations queueOperations,
      FailureHandlingComponents failureComponents,
      DeadLetterCoordinator deadLetters,
      OutOfTurnResender outOfTurnResender,
      @Nullable RetryStoreOffloader retryStoreOffloader) {
    this.queueOperations = queueOperations;
    this.failureComponents = failureComponents;
    this.deadLetters = deadLetters;
    this.outOfTurnResender = outOfTurnResender;
    this.retryStoreOffloader = retryStoreOffloader;
  }

  /** The handler is about to be called. */
  public void onCallStarted(HandlerInvocation call) {
    failureComponents.policy().onCallStarted(call);
  }

  /** A call has succeeded, which shows that failures of other messages are no outage. */
  public void onCallSucceeded(HandlerInvocation call) {
    failureComponents.policy().onCallSucceeded(call);
  }

  /**
   * Arranges what follows a failed call of one message. After that, the queue no longer belongs to
   * the caller.
   *
   * @param countsAsAttempt false if every call would have failed, as the circuit breaker knows
   */
  public void onCallFailed(HandlerInvocation call, Throwable failure, boolean countsAsAttempt) {
    InFlightMessage inFlight = call.firstMessage;
    inFlight.messagesBehindAtFailure = call.queue.lengthAtLastTake - 1;
    if (Deferral.isDeferral(failure)) {
      inFlight.attempts.recordDeferral(failure);
    } else {
      inFlight.attempts.recordFailure(failure, countsAsAttempt);
    }
    boolean parks = retryStoreOffloader != null && retryStoreOffloader.wouldPark(inFlight);
    applyDisposition(
        failureComponents
            .policy()
            .chooseDisposition(
                inFlight, failure, countsAsAttempt, parks, failureComponents.random()),
        call,
        failure);
  }

  private void applyDisposition(
      FailureDisposition next, HandlerInvocation call, Throwable failure) {
    KeyQueue queue = call.queue;
    InFlightMessage message = call.firstMessage;
    Watched trace = message.failureObservation;
    message.failureObservation = null;
    switch (next) {
      case FailureDisposition.TryAgain again -> {
        retryAfter(queue, message, again.delay(), failure);
        SafeLogging.runInScope(trace, () -> logRetry(message, again.delay(), failure));
      }
      case FailureDisposition.AwaitEndOfOutage wait -> {
        retryAfter(queue, message, wait.delay(), failure);
        SafeLogging.runInScope(trace, () -> logWait(message, wait.delay(), failure));
      }
      case FailureDisposition.Defer deferred ->
          deferMessage(queue, message, deferred.delay(), failure, trace);
      case FailureDisposition.LetLaterMessagesPass _ ->
          letLaterMessagesPass(queue, message, failure, trace);
      case FailureDisposition.AwaitCircuit _ ->
          // After the pause, the queue waits at the gate.
          queueOperations.pause(queue, message, call.delayAfterUncountedFailure);
      case FailureDisposition.RetryIndefinitely held ->
          keepRetryingPermanentFailure(queue, message, held.delay(), failure, trace);
      case FailureDisposition.Park _ -> {
        failureComponents.forgetAttempts(message); // an operator's retry has all attempts again
        message.failureObservation = trace;
        Objects.requireNonNull(retryStoreOffloader)
            .park(queue, message, failureComponents.policy().permanentFailureRetryDelay(), failure);
      }
      default -> {
        message.failureObservation = trace;
        deadLetters.deadLetterUnlessParkLimitReached(queue, message, failure);
      }
    }
  }

  /**
   * The wait after a failure that has been counted; empty if the message would not spend it in
   * memory, or has no attempt left.
   */
  public Optional<Duration> inMemoryRetryDelay(InFlightMessage inFlight, Throwable failure) {
    Optional<Duration> delay = Optional.empty();
    if (Deferral.isDeferral(failure)) {
      delay = Optional.of(deferralDelay(inFlight.attempts.consecutiveDeferrals()));
    } else if (failureComponents
            .policy()
            .dispositionAfterFailures(
                inFlight.attempts.failedCalls(), failure, failureComponents.random())
        instanceof FailureDisposition.TryAgain later) {
      delay = Optional.of(later.delay());
    }
    return delay.filter(wait -> waitsInMemory(inFlight, wait, failure));
  }

  /** The wait after so many deferrals in a row. */
  public Duration deferralDelay(int deferrals) {
    return failureComponents.policy().deferralDelay(deferrals, failureComponents.random());
  }

  private void logRetry(InFlightMessage inFlight, Duration delay, Throwable failure) {
    long failures = throttledLog.countOccurrencesToLog(rootCauseSignature(failure));
    if (failures > 0) {
      log.warn(
          "{} failed and is tried again in {}. {}" + ThrottledLog.NOTICE,
          inFlight.describeForLog(),
          format(delay),
          failures == 1 ? "" : failures + " calls have failed like this since the last such line. ",
          failure);
    } else if (log.isDebugEnabled()) {
      log.debug(
          "{} failed and is tried again in {}", inFlight.describeForLog(), format(delay), failure);
    }
  }

  private void logWait(InFlightMessage inFlight, Duration delay, Throwable failure) {
    logRetry(inFlight, delay, failure);
    if (throttledLog.allows(OutageDetector.class.getName())) {
      log.warn(
          "{} has failed {} times by {}, and waits with its key, because this may be an outage. {}."
              + " {}"
              + ThrottledLog.NOTICE,
          inFlight.describeForLog(),
          inFlight.attempts.failedCalls(),
          CauseChain.root(failure).getClass().getName(),
          OutageDetector.describeWait(failure),
          OutageAlarm.ADVICE);
    }
  }

  /** Failures count as one cause if they have the same root, thrown at the same place. */
  private static String rootCauseSignature(Throwable failure) {
    Throwable root = CauseChain.root(failure);
    StackTraceElement[] frames = root.getStackTrace();
    return root.getClass().getName() + " at " + (frames.length == 0 ? "" : frames[0]);
  }

  private void keepRetryingPermanentFailure(
      KeyQueue queue,
      InFlightMessage inFlight,
      Duration delay,
      Throwable failure,
      @Nullable Watched trace) {
    retryAfter(queue, inFlight, delay, failure);
    SafeLogging.runInScope(
        trace,
        () ->
            log.warn(
                "{} failed permanently, and there is no dead-letter topic: it is retried every {},"
                    + " and later messages of its key, or of its ordered lane, wait. Fix the cause,"
                    + " or set deadLetters(topic)",
                inFlight.describeForLog(),
                format(delay),
                failure));
  }

  private boolean waitsInMemory(InFlightMessage inFlight, Duration delay, Throwable failure) {
    return retryStoreOffloader == null || !retryStoreOffloader.wouldStore(inFlight, delay, failure);
  }

  private void retryAfter(
      KeyQueue queue, InFlightMessage inFlight, Duration delay, Throwable failure) {
    if (waitsInMemory(inFlight, delay, failure)) {
      queueOperations.pause(queue, inFlight, delay);
    } else {
      Objects.requireNonNull(retryStoreOffloader).retryAfter(queue, inFlight, delay, failure);
    }
  }

  private void letLaterMessagesPass(
      KeyQueue queue, InFlightMessage inFlight, Throwable failure, @Nullable Watched trace) {
    inFlight.endWork();
    if (queueOperations.scheduler().tryDeferFront(queue)) {
      queueOperations.schedule(queue);
      return;
    }
    // All messages of the queue are out of turn. The oldest is first again, and decides where
    // the queue waits.
    InFlightMessage front = Objects.requireNonNull(queueOperations.scheduler().front(queue));
    Duration delay = deferralDelay(front.attempts.consecutiveDeferrals());
    if (!waitsInMemory(front, delay, failure)
        || !outOfTurnResender.resendIfBlockingNewLanes(queue, delay)) {
      deferMessage(queue, front, delay, failure, front == inFlight ? trace : null);
    }
  }

  private void deferMessage(
      KeyQueue queue,
      InFlightMessage inFlight,
      Duration delay,
      Throwable failure,
      @Nullable Watched trace) {
    retryAfter(queue, inFlight, delay, failure);
    if (!(failure instanceof ClaimBusy) && throttledLog.allows(failure.getClass().getName())) {
      SafeLogging.runInScope(
          trace,
          () ->
              log.warn(
                  "{} is deferred without using up an attempt, and later messages of its key wait:"
                      + " retried in {}. {}"
                      + ThrottledLog.NOTICE,
                  inFlight.describeForLog(),
                  format(delay),
                  LogSafeText.formatText(failure.getMessage()),
                  failure));
    }
  }
}
