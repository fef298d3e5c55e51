// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import static io.bowline.engine.Durations.words;

import io.bowline.consumer.KeyParked;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.handling.Diversion;
import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.handling.SafeLogging;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Plural;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends messages as dead letters, and parks their keys in memory if that is set. A queue waits until
 * its dead letter is confirmed, however often that must be sent. Thread-safe.
 */
public final class DeadLettering {
  private static final Logger log = LoggerFactory.getLogger(DeadLettering.class);

  /** How often a message that would go to the dead letters checks whether a pause has ended. */
  private static final Duration PAUSE_CHECK_INTERVAL = Duration.ofMillis(250);

  private final QueueSteps steps;
  private final FailureRules rules;
  private final Gate gate;
  private final OncePerMinute warnings = new OncePerMinute();

  public DeadLettering(QueueSteps steps, FailureRules rules, Gate gate) {
    this.steps = steps;
    this.rules = rules;
    this.gate = gate;
  }

  /**
   * Diverts the messages of parked keys; empty if no key is ever parked in memory.
   *
   * @param diverted called for each such message
   */
  public Optional<Diversion> ofParkedKeys(Runnable diverted) {
    return Optional.ofNullable(rules.parked())
        .map(keys -> new MessagesOfParkedKeys(keys, diverted));
  }

  /** Takes over a queue whose front has failed for good. */
  void send(KeyQueue queue, InFlightMessage front, Throwable failure) {
    if (parks(front)) {
      deadLetter(queue, front, failure);
    } else {
      holdUnparked(queue, front, failure);
    }
  }

  /** Takes over a queue whose front becomes a dead letter without a call of the handler. */
  public void sendUncalled(KeyQueue queue, InFlightMessage front, Throwable reason) {
    if (front.begin()) {
      front.attempts.blockKey();
      deadLetter(queue, front, reason);
    } else {
      steps.drop(queue);
    }
  }

  /** Whether the message may go to the dead letters, which also parks its key if that is set. */
  private boolean parks(InFlightMessage inFlight) {
    ParkedKeys parked = rules.parked();
    String key = inFlight.delivery.key();
    return parked == null || key == null || parked.park(key, inFlight.message.id());
  }

  private void holdUnparked(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    Duration delay = rules.policy().heldFor();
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
                  rules.parked() == null ? 0 : rules.parked().most(),
                  words(delay),
                  failure));
    }
  }

  private void deadLetter(KeyQueue queue, InFlightMessage inFlight, Throwable failure) {
    DeadLetterSender sender = rules.deadLetters();
    CompletableFuture<?> copy =
        sender == null ? inFlight.delivery.copyToDeadLetterRoute() : sender.send(inFlight, failure);
    steps.whenSent(queue, copy, refused -> deadLettered(queue, inFlight, failure, refused));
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
    int sends = inFlight.attempts.deadLetterFailed();
    Duration delay = rules.policy().deadLetterDelay(sends, rules.random());
    steps.pause(queue, inFlight, delay, () -> deadLetterAgain(queue, inFlight, failure));

    if (warnings.allows("unconfirmed")) {
      SafeLogging.run(
          () ->
              log.warn(
                  "{} is not acknowledged, and later messages of its key wait, since its dead"
                      + " letter was not confirmed by {}; retried in {}. Logged at most once a"
                      + " minute",
                  inFlight.about(),
                  destination(),
                  words(delay),
                  refused));
    }
  }

  private void endAsDeadLetter(
      KeyQueue queue, InFlightMessage inFlight, Throwable failure, Ending ending) {
    rules.forgetAttempts(inFlight);
    inFlight.finish(ending);
    steps.schedule(queue);
    SafeLogging.run(() -> logDeadLetter(inFlight, failure));
  }

  private String destination() {
    DeadLetterSender sender = rules.deadLetters();
    return sender == null ? "the dead-letter route of its queue" : sender.topic();
  }

  private void logDeadLetter(InFlightMessage inFlight, Throwable failure) {
    if (!(failure instanceof KeyParked)) {
      log.warn(
          "{} was dead-lettered after {} of its handler, to {}",
          inFlight.about(),
          Plural.of(inFlight.attempts.failedCalls(), "call"),
          destination(),
          failure);
    } else if (warnings.allows("follows")) {
      log.warn(
          "{} was not handled: {}. {} parked; unpark a key after the cause is fixed."
              + " Logged at most once a minute",
          inFlight.about(),
          failure.getMessage(),
          Plural.of(
              rules.parked() == null ? 0 : rules.parked().keys().size(), "key is", "keys are"));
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

  /** Sends messages to the dead letters behind an earlier one of their key. */
  private final class MessagesOfParkedKeys implements Diversion {
    private final ParkedKeys parked;
    private final Runnable diverted;

    MessagesOfParkedKeys(ParkedKeys parked, Runnable diverted) {
      this.diverted = diverted;
      this.parked = parked;
    }

    @Override
    public boolean wants(InFlightMessage message) {
      return message.source.isBroker() && predecessor(message) != null;
    }

    private @Nullable String predecessor(InFlightMessage inFlight) {
      String key = inFlight.delivery.key();
      String first = key == null ? null : parked.parkedFor(key);
      return inFlight.message.id().equals(first) ? null : first; // it cannot follow itself
    }

    @Override
    public void take(KeyQueue queue, InFlightMessage front) {
      String first = predecessor(front);
      if (first == null) { // the key was unparked meanwhile
        steps.schedule(queue);
      } else if (gate.isPaused() && front.lane.isOpen()) { // a revoked front would not pause
        steps.pause(queue, front, PAUSE_CHECK_INTERVAL);
      } else {
        diverted.run();
        sendUncalled(queue, front, new KeyParked(first));
      }
    }
  }
}
