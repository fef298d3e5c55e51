// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import static io.bowline.engine.Durations.words;

import io.bowline.consumer.KeyParked;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.failure.FailurePolicy.Next;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.Deferral;
import io.bowline.consumer.engine.handling.Diversion;
import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.handling.SafeLogging;
import io.bowline.consumer.engine.held.Call;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import io.bowline.consumer.engine.stored.LongRetries;
import io.bowline.engine.Causes;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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

  /**
   * Arranges what follows a failed call of one message. After that, the queue no longer belongs to
   * the caller.
   *
   * @param counts false if every call would have failed, as the circuit breaker knows
   */
  public void failed(Call call, Throwable failure, boolean counts) {
    InFlightMessage inFlight = call.first;
    inFlight.failedLast = true;
    inFlight.lastFailure = failure.getClass();
    if (Deferral.isAny(failure)) {
      defer(call.queue, inFlight, failure);
    } else if (counts) {
      inFlight.failed();
      attemptFailed(call.queue, inFlight, failure);
    } else {
      steps.pause(call.queue, inFlight, Duration.ZERO); // and then at the gate
    }
  }

  /**
   * The wait after a failure that has been counted; empty if the message would not spend it in
   * memory, or has no attempt left.
   */
  public Optional<Duration> backOffInMemory(InFlightMessage inFlight, Throwable failure) {
    Optional<Duration> delay = Optional.empty();
    if (Deferral.isAny(failure)) {
      delay = Optional.of(deferralDelay(inFlight.deferrals));
    } else if (rules.policy.failed(inFlight.failedCalls, failure, rules.random)
        instanceof Next.TryAgain later) {
      delay = Optional.of(later.delay());
    }
    return delay.filter(wait -> store == null || !store.takes(inFlight, wait, failure));
  }

  /** The wait after so many deferrals in a row. */
  public Duration deferralDelay(int deferrals) {
    return rules.policy.deferralDelay(deferrals, rules.random);
  }

  /** What sends messages to the dead letters without a call of the handler. */
  public List<Diversion> diversions() {
    List<Diversion> all = new ArrayList<>();
    if (store != null && rules.deadLetters != null) {
      all.add(new SkippedMessages(store));
    }
    if (rules.parked != null) {
      all.add(new MessagesOfParkedKeys(rules.parked));
    }
    return all;
  }

  private void attemptFailed(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    Next next = rules.policy.failed(inFlight.countedCalls(), failure, rules.random);
    if (next instanceof Next.TryAgain later) {
      retryAfter(queue, inFlight, later.delay(), failure);
      SafeLogging.run(
          () ->
              log.debug(
                  "{} failed and is tried again in {}",
                  inFlight.about(),
                  words(later.delay()),
                  failure));
    } else if (next instanceof Next.Hold
        && inFlight.delivery.isRejectable()
        && rules.policy.rejects(failure)) {
      endAsDeadLetter(queue, inFlight, failure, Ending.REJECTED);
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

    } else if (store != null && store.parks(inFlight)) {
      parkInStore(store, queue, inFlight, failure);
    } else if (parks(inFlight)) {
      deadLetter(queue, inFlight, failure);
    } else {
      holdUnparked(queue, inFlight, failure);
    }
  }

  private void retryAfter(
      KeyQueue queue, InFlightMessage inFlight, Duration delay, Throwable failure) {
    if (store == null || !store.takes(inFlight, delay, failure)) {
      steps.pause(queue, inFlight, delay);
    } else if (failure instanceof OutOfTurn) {
      store.awaitLaterMessage(queue, inFlight, delay);
    } else {
      store.retryAfter(queue, inFlight, delay, reason(failure));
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

  /** Dead-letters the stored messages that an operator has skipped. */
  private final class SkippedMessages implements Diversion {
    private final LongRetries in;

    SkippedMessages(LongRetries in) {
      this.in = in;
    }

    @Override
    public boolean wants(InFlightMessage message) {
      return in.skipped(message).isPresent();
    }

    @Override
    public void take(KeyQueue queue, InFlightMessage front) {
      String reason = in.skipped(front).orElseThrow();
      String last = reason.isEmpty() ? "" : ". Its last failure: " + reason;
      deadLetterUncalled(
          queue, front, new Unprocessable("It was skipped in the retry store" + last));
    }
  }

  /** Defers a message without using up an attempt: a store or the handler asked for that. */
  private void defer(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    inFlight.deferrals++;
    if (failure instanceof OutOfTurn) {
      inFlight.end();
      if (steps.scheduler().letPass(queue)) {
        steps.schedule(queue);
        return;
      }
    }
    Duration delay = deferralDelay(steps.scheduler().deferrals(queue));
    if (failure instanceof ClaimBusy busy) {
      steps.pause(queue, inFlight, busy.atMost(delay));
      return;
    }
    retryAfter(queue, inFlight, delay, failure);
    if (failure instanceof OutOfTurn
        && inFlight.lane.holdsUpNewLanes(inFlight)
        && (store == null || !store.takes(inFlight, delay, failure))) {
      SafeLogging.run(() -> warnOfNewLanes(inFlight));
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

  /** Sends messages to the dead letters behind an earlier one of their key. */
  private final class MessagesOfParkedKeys implements Diversion {
    private final ParkedKeys parked;

    MessagesOfParkedKeys(ParkedKeys parked) {
      this.parked = parked;
    }

    @Override
    public boolean wants(InFlightMessage message) {
      return message.source.isBroker() && predecessor(message) != null;
    }

    private @Nullable String predecessor(InFlightMessage inFlight) {
      String key = inFlight.delivery.key();
      String first = key == null ? null : parked.parkedFor(key);
      return inFlight.message.id().equals(first) ? null : first; // the first one follows no other
    }

    @Override
    public void take(KeyQueue queue, InFlightMessage front) {
      String first = predecessor(front);
      if (first == null) { // unparked meanwhile
        steps.schedule(queue);
      } else if (gate.isPaused() && front.lane.isOpen()) { // a revoked front would not pause
        steps.pause(queue, front, PAUSE_CHECK_INTERVAL);
      } else {
        deadLetterUncalled(queue, front, new KeyParked(first));
      }
    }
  }

  private void deadLetterUncalled(KeyQueue queue, InFlightMessage front, Throwable reason) {
    if (front.begin()) {
      front.failedLast = true;
      deadLetter(queue, front, reason);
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

  private void deadLetter(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    steps.whenSent(
        queue,
        Objects.requireNonNull(rules.deadLetters).send(inFlight, failure),
        refused -> deadLettered(queue, inFlight, failure, refused));
  }

  private void deadLettered(
      KeyQueue queue, InFlightMessage inFlight, Throwable failure, @Nullable Throwable refused) {
    if (refused == null) {
      endAsDeadLetter(
          queue,
          inFlight,
          failure,
          failure instanceof KeyParked ? Ending.KEY_PARKED : Ending.DEAD_LETTERED);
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

  private void endAsDeadLetter(
      KeyQueue queue, InFlightMessage inFlight, Throwable failure, Ending ending) {
    if (rules.attempts != null) {
      rules.attempts.done(inFlight);
    }
    inFlight.finish(ending);
    steps.schedule(queue);
    SafeLogging.run(() -> logDeadLetter(inFlight, failure));
  }

  private void logDeadLetter(InFlightMessage inFlight, Throwable failure) {
    if (!(failure instanceof KeyParked)) {
      log.warn(
          "{} was dead-lettered after {} calls of its handler",
          inFlight.about(),
          inFlight.failedCalls,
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

  private void warnOfNewLanes(InFlightMessage inFlight) {
    if (warnings.allows("new lanes")) {
      log.warn(
          "{} is out of turn, and new lanes of its topic wait for it. If the message that it awaits"
              + " is in such a lane, neither will be handled: give the consumer a retryStore, or"
              + " let the handler throw Unprocessable and replay the dead letter. Logged at most"
              + " once a minute",
          inFlight.about());
    }
  }
}
