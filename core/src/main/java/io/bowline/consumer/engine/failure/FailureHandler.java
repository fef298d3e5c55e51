// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import static io.bowline.engine.Durations.words;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.KeyParked;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.failure.FailurePolicy.Next;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.Gate;
import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.handling.SafeLogging;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import io.bowline.consumer.engine.stored.LongRetries;
import io.bowline.engine.Causes;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import java.time.Duration;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out what {@link FailurePolicy} decides about a failed message: a retry after a wait, or a
 * dead letter. No thread waits meanwhile, only the queue of the key. The next step is always
 * arranged before anything is logged, since even logging an exception of user code may fail.
 * Thread-safe.
 */
public final class FailureHandler {
  private static final Logger log = LoggerFactory.getLogger(FailureHandler.class);

  /** How often a message that would go to the dead letters checks whether a pause has ended. */
  private static final Duration PAUSE_CHECK_INTERVAL = Duration.ofMillis(250);

  private final QueueSteps steps;
  private final Rules rules;
  private final Gate gate;
  private final @Nullable LongRetries store;
  private final OncePerMinute warnings = new OncePerMinute();

  /**
   * What decides about failed messages, and where they go.
   *
   * @param deadLetters null without a dead-letter topic
   * @param parked null if keys are never parked
   * @param attempts null if no store counts attempts
   * @param random thread-safe
   */
  public record Rules(
      FailurePolicy policy,
      @Nullable DeadLetterSender deadLetters,
      @Nullable ParkedKeys parked,
      @Nullable AttemptCounter attempts,
      RandomGenerator random) {}

  /**
   * @param store null without a retry store
   */
  public FailureHandler(QueueSteps steps, Rules rules, Gate gate, @Nullable LongRetries store) {
    this.store = store;
    this.steps = steps;
    this.rules = rules;
    this.gate = gate;
  }

  /** Calls the handler again; the failure does not count. */
  public void again(KeyQueue queue, InFlightMessage inFlight) {
    steps.pause(queue, inFlight, Duration.ZERO);
  }

  /**
   * Arranges what follows a failure of the front. After that, the queue no longer belongs to the
   * caller.
   */
  public void failed(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    Next next =
        inFlight.followers.isEmpty()
            ? rules.policy.failed(inFlight.countedCalls(), failure, rules.random)
            : rules.policy.failedTogether(calls(inFlight, failure), failure, rules.random);
    if (next instanceof Next.TryAgain later) {
      retryAfter(queue, inFlight, later.delay(), failure);
      SafeLogging.run(
          () ->
              log.debug(
                  "{} failed and is tried again in {}",
                  inFlight.about(),
                  words(later.delay()),
                  failure));
    } else if (next instanceof Next.Hold later) {
      retryAfter(queue, inFlight, later.delay(), failure);
      SafeLogging.run(
          () ->
              log.warn(
                  "{} failed permanently, and there is no dead-letter topic: it is retried every"
                      + " {}, and later messages of its key wait. Fix the cause, or set"
                      + " deadLetters(topic)",
                  inFlight.about(),
                  words(later.delay()),
                  failure));
    } else if (next instanceof Next.TakeApart) {
      takeApart(queue, inFlight, failure);
    } else if (store != null && store.parks(inFlight)) {
      parkInStore(store, queue, inFlight, failure);
    } else if (parks(inFlight)) {
      deadLetter(queue, inFlight, failure);
    } else {
      holdUnparked(queue, inFlight, failure);
    }
  }

  /** Waits in memory, or in the retry store, where messages wait one by one. */
  private void retryAfter(
      KeyQueue queue, InFlightMessage inFlight, Duration delay, Throwable failure) {
    if (store == null || !store.takes(inFlight, delay)) {
      steps.pause(queue, inFlight, delay);
    } else if (inFlight.followers.isEmpty()) {
      // Without a reason the later messages are loaded too, of which one may be awaited.
      store.retryAfter(queue, inFlight, delay, failure instanceof OutOfTurn ? "" : reason(failure));
    } else {
      inFlight.end();
      steps.takeApart(queue);
    }
  }

  private static String described(Throwable failure) {
    String text = DeadLetterCopy.reason(failure);
    return failure.getClass().getName() + (text.isEmpty() ? "" : ": " + text);
  }

  private static String withRootCause(Throwable failure) {
    String own = described(failure);
    try {
      String root = described(Causes.root(failure));
      return own.contains(root) ? own : own + ", caused by " + root;
    } catch (RuntimeException | Error unreadable) { // user code
      return own;
    }
  }

  /** At most 1,500 characters, also if all are escaped. */
  private static String reason(Throwable failure) {
    String whole = withRootCause(failure);
    String shown = UserText.shown(whole, 1_000);
    return shown.length() <= 1_500 ? shown : UserText.shown(whole, 240);
  }

  private void parkInStore(
      LongRetries in, KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    if (rules.attempts != null) {
      rules.attempts.done(inFlight); // an operator's retry has all attempts again
    }
    in.park(queue, inFlight, rules.policy.heldFor(), reason(failure));
    SafeLogging.run(
        () ->
            log.warn(
                "{} failed permanently, so its key is to be parked in the retry store. Fix the"
                    + " cause and retry it, or skip or edit the message: see bowline retries",
                inFlight.about(),
                failure));
  }

  /** Dead-letters a stored message that was skipped, and then takes over its queue. */
  public boolean skips(KeyQueue queue, InFlightMessage inFlight) {
    String reason =
        store == null || rules.deadLetters == null ? null : store.skipped(inFlight).orElse(null);
    if (reason == null || !inFlight.begin()) {
      return false;
    }
    inFlight.failedLast = true;
    String last = reason.isEmpty() ? "" : ". Its last failure: " + reason;
    deadLetter(queue, inFlight, new Unprocessable("It was skipped in the retry store" + last));
    return true;
  }

  /** A batch in which one message may have crashed a process is not retried as a batch. */
  private static int calls(InFlightMessage batch, Throwable failure) {
    return failure instanceof AttemptsExhausted ? Integer.MAX_VALUE : batch.calls;
  }

  /** Defers a message without using up an attempt: a store or the handler asked for that. */
  public void defer(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    inFlight.deferrals++;
    if (failure instanceof OutOfTurn) {
      inFlight.end();
      if (steps.scheduler().letPass(queue)) {
        steps.schedule(queue);
        return;
      }
    }
    Duration delay = rules.policy.deferralDelay(steps.scheduler().deferrals(queue), rules.random);
    if (failure instanceof ClaimBusy busy) {
      steps.pause(queue, inFlight, busy.atMost(delay));
      return;
    }
    if (failure instanceof Postponed || (failure instanceof OutOfTurn && inFlight.isFromStore())) {
      retryAfter(queue, inFlight, delay, failure);
    } else {
      steps.pause(queue, inFlight, delay);
    }
    if (warnings.allows(failure.getClass().getName())) {
      SafeLogging.run(
          () ->
              log.warn(
                  "{} is deferred without using up an attempt, and later messages of its key wait:"
                      + " retried in {}. Logged at most once a minute",
                  inFlight.about(),
                  words(delay),
                  failure));
    }
  }

  /** Whether the message must follow an earlier one of its key to the dead letters. */
  public boolean isParked(InFlightMessage inFlight) {
    return first(inFlight) != null;
  }

  private @Nullable String first(InFlightMessage inFlight) {
    ParkedKeys parked = rules.parked;
    String key = inFlight.delivery.key();
    if (parked == null || key == null) {
      return null;
    }
    String first = parked.parkedFor(key);
    return inFlight.message.id().equals(first) ? null : first; // the first one follows no other
  }

  /**
   * Sends the front to the dead letters, behind those of its key, without a call of its handler.
   */
  public void follow(KeyQueue queue, InFlightMessage inFlight) {
    String first = first(inFlight);
    if (first == null || !inFlight.followers.isEmpty()) { // unparked meanwhile, or part of a batch
      steps.takeApart(queue);
    } else if (gate.isPaused() && inFlight.lane.isOpen()) { // a revoked front would not pause
      steps.pause(queue, inFlight, PAUSE_CHECK_INTERVAL);
    } else if (inFlight.begin()) {
      inFlight.failedLast = true; // it counts among the dead letters
      deadLetter(queue, inFlight, new KeyParked(first));
    } else {
      steps.drop(queue);
    }
  }

  /** Whether the message may go to the dead letters, which also parks its key if that is set. */
  private boolean parks(InFlightMessage inFlight) {
    ParkedKeys parked = rules.parked;
    String key = inFlight.delivery.key();
    return parked == null || key == null || parked.park(key, inFlight.message.id());
  }

  private void holdUnparked(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    Duration delay = rules.policy.heldFor();
    steps.pause(queue, inFlight, delay);
    if (warnings.allows("parked")) {
      SafeLogging.run(
          () ->
              log.warn(
                  "{} failed permanently, but the limit of {} parked keys is reached: it is retried"
                      + " every {}, and later messages of its key wait. Fix the cause and unpark"
                      + " keys, or set a higher limit by parkKey(most). Logged at most once a"
                      + " minute",
                  inFlight.about(),
                  rules.parked == null ? 0 : rules.parked.most(),
                  words(delay),
                  failure));
    }
  }

  private void takeApart(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    int size = 1 + inFlight.followers.size();
    inFlight.end();
    steps.takeApart(queue);
    SafeLogging.run(
        () ->
            log.warn(
                "A batch of {} messages, the first one {}, failed after {} calls: its messages are"
                    + " processed one by one",
                size,
                inFlight.about(),
                inFlight.calls,
                failure));
  }

  private void deadLetter(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    steps.whenSent(
        queue,
        Objects.requireNonNull(rules.deadLetters).send(inFlight, failure),
        refused -> deadLettered(queue, inFlight, failure, refused));
  }

  private void deadLettered(
      KeyQueue queue, InFlightMessage inFlight, Throwable failure, @Nullable Throwable refused) {
    if (refused == null) {
      inFlight.followed = failure instanceof KeyParked;
      if (rules.attempts != null) {
        rules.attempts.done(inFlight);
      }
      inFlight.finish();
      steps.schedule(queue);
      SafeLogging.run(() -> logDeadLetter(inFlight, failure));
      return;
    }
    inFlight.deadLetterSends++;
    Duration delay = rules.policy.deadLetterDelay(inFlight.deadLetterSends, rules.random);
    steps.pause(queue, inFlight, delay, () -> deadLetterAgain(queue, inFlight, failure));
    DeadLetterSender deadLetters = rules.deadLetters;
    if (deadLetters != null && deadLetters.mayWarnUnconfirmed()) {
      SafeLogging.run(
          () ->
              log.warn(
                  "{} is not acknowledged, and later messages of its key wait, since its dead"
                      + " letter was not confirmed by {}; retried in {}. Logged at most once a"
                      + " minute",
                  inFlight.about(),
                  deadLetters.topic(),
                  words(delay),
                  refused));
    }
  }

  private void logDeadLetter(InFlightMessage inFlight, Throwable failure) {
    if (!(failure instanceof KeyParked)) {
      log.warn(
          "{} was dead-lettered after {} calls of its handler",
          inFlight.about(),
          inFlight.calls,
          failure);
    } else if (warnings.allows("follows")) {
      log.warn(
          "{} was not handled: {}. {} keys are parked; unpark a key after the cause is fixed."
              + " Logged at most once a minute",
          inFlight.about(),
          failure.getMessage(),
          rules.parked == null ? 0 : rules.parked.keys().size());
    }
  }

  private void deadLetterAgain(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    if (failure instanceof KeyParked) { // its key may have been unparked since
      steps.schedule(queue);
    } else if (inFlight.begin()) {
      deadLetter(queue, inFlight, failure);
    } else {
      steps.schedule(queue);
    }
  }
}
