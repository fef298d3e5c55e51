// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.Deferral;
import io.bowline.consumer.engine.handling.FailureClasses;
import io.bowline.consumer.engine.held.Call;
import io.bowline.engine.Backoff;
import io.bowline.retry.Retry;
import io.bowline.retry.SteadyClock;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.random.RandomGenerator;

/**
 * A circuit breaker. After too many failures in a row it opens, and no calls start; after a wait
 * one call probes. If the probe succeeds, the circuit closes; if it fails, the circuit is open
 * again, for longer. A message that has failed before may be bad itself, so its failed probe does
 * not prolong the wait of a fresh message.
 *
 * <p>Without a fresh message, no probe can distinguish an outage from bad messages that block their
 * keys. So that state is bounded. If the failures {@linkplain #looksLikeBug look like a bug}, the
 * circuit soon closes and ignores such failures. Otherwise it stays open, and after a longer time
 * its probes use up attempts, so that a very long outage costs few dead letters. Pure; not
 * thread-safe.
 */
public final class Circuit {
  private enum State {
    CLOSED,
    OPEN,
    PROBING
  }

  /** A wait without a known end. */
  static final long UNKNOWN_WAIT = Long.MAX_VALUE;

  /** No chain of causes is followed further, since it may be a ring. */
  private static final int DEEPEST = 16;

  /** After so many of the longest waits without a fresh message, probes use up attempts. */
  private static final int WAITS_FOR_OUTAGE = 30;

  /** After so many of them, failures that look like a bug close the circuit. */
  private static final int WAITS_FOR_BUG = 5;

  private static final Duration SECOND = Duration.ofSeconds(1);

  private static final List<Class<? extends Throwable>> BUGS =
      List.of(
          NullPointerException.class,
          IllegalArgumentException.class,
          IllegalStateException.class,
          ClassCastException.class,
          IndexOutOfBoundsException.class,
          ArithmeticException.class,
          UnsupportedOperationException.class,
          NoSuchElementException.class,
          DateTimeException.class,
          AssertionError.class,
          StackOverflowError.class);

  private final CircuitBreaker rule;
  private final Retry attempts;

  /** The longest wait, but at least a second, in nanoseconds. */
  private final long unit;

  private final FailureClasses classes;
  private final Backoff ofFailed;
  private final Backoff ofFresh;
  private State state = State.CLOSED;
  private int failures;
  private boolean probeIsFresh;
  private boolean probesNewest;

  /** When it opened, or when a fresh message last failed as a probe. */
  private long evidenceAt;

  private boolean probesUseAttempts;
  private boolean ignoresBugs;
  private long lastBugAt;

  /**
   * @param attempts the retries of the consumer's messages
   */
  public Circuit(
      CircuitBreaker rule, Retry attempts, FailureClasses classes, RandomGenerator random) {
    this.rule = rule;
    this.attempts = attempts;
    this.unit = Math.max(SteadyClock.nanos(rule.longest()), SECOND.toNanos());
    this.classes = classes;
    Retry waits = Retry.forever().backoff(rule.first(), rule.longest());
    this.ofFailed = new Backoff(waits, random);
    this.ofFresh = new Backoff(waits, random);
  }

  /** Whether a failure counts towards the opening. */
  boolean counts(Throwable failure) {
    if (failure instanceof ClaimBusy || failure instanceof OutOfTurn || classes.isFatal(failure)) {
      return false;
    }
    boolean counts = rule.on().isEmpty();
    Throwable cause = failure;
    for (int depth = 0; !counts && cause != null && depth < DEEPEST; depth++) {
      counts = isNamed(cause);
      cause = cause.getCause();
    }
    return counts;
  }

  private boolean isNamed(Throwable cause) {
    return rule.on().stream().anyMatch(type -> type.isInstance(cause));
  }

  /**
   * Whether it and all its causes are the JDK's exceptions for programming errors. What the user
   * has named as a sign of an outage never is.
   */
  private boolean looksLikeBug(Throwable failure) {
    boolean bug = rule.on().isEmpty();
    Throwable cause = failure;
    for (int depth = 0; bug && cause != null && depth < DEEPEST; depth++) {
      Class<?> type = cause.getClass();
      bug =
          type.getName().startsWith("java.")
              && BUGS.stream().anyMatch(known -> known.isAssignableFrom(type));
      cause = cause.getCause();
    }
    return bug;
  }

  /** Whether such failures have closed the circuit, and have not paused since. */
  boolean ignores(Throwable failure, long now) {
    ignoresBugs &= !isOver(WAITS_FOR_BUG, lastBugAt, now);
    if (ignoresBugs && looksLikeBug(failure)) {
      lastBugAt = now;
      return true;
    }
    return false;
  }

  private boolean isOver(int waits, long since, long now) {
    return (now - since) / waits >= unit;
  }

  /**
   * Whether a failure that may show an outage would use up its message's last attempt. That must
   * wait until another call has succeeded, or the circuit has opened.
   */
  boolean sparesLastAttempt(Call call, Throwable failure) {
    return call.size() == 1
        && !Deferral.isAny(failure)
        && !(failure instanceof AttemptsExhausted)
        && !attempts.allowsAfter(call.first.attempts.countedWithLastCall())
        && !looksLikeBug(failure);
  }

  /** The wait of such a message before its next call, while the circuit is closed. */
  Duration waitIfSpared() {
    return rule.first().compareTo(SECOND) < 0 ? rule.first() : SECOND;
  }

  /**
   * Whether a message whose failed probe has used an attempt is the next to probe too, because it
   * has few left. In turns, no key would move before nearly all attempts of all keys were used, and
   * a redelivery returns them.
   */
  boolean probesAgain(Call call) {
    int used = call.first.attempts.countedWithLastCall();
    return attempts.allowsAfter(used) && !attempts.allowsAfter(used + WAITS_FOR_OUTAGE);
  }

  /** Bad messages often arrive together, so probes take the oldest and the newest in turn. */
  boolean probesNewest() {
    return probesNewest;
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  /** Whether it is closed and has counted no failure. */
  boolean isCalm() {
    return isClosed() && failures == 0;
  }

  /**
   * The time until a call may start, in nanoseconds; 0 if now. During a probe the end is unknown.
   */
  long untilNext(long now, boolean fresh) {
    return switch (state) {
      case CLOSED -> 0;
      case OPEN -> (fresh ? ofFresh : ofFailed).left(now);
      case PROBING -> UNKNOWN_WAIT;
    };
  }

  /** Starts a call, after {@link #untilNext} was 0; whether it is the probe. */
  boolean begin(boolean fresh) {
    if (state == State.CLOSED) {
      return false;
    }
    state = State.PROBING;
    probeIsFresh = fresh;
    probesNewest ^= fresh;
    return true;
  }

  /** A call succeeded. */
  void succeeded(boolean probe) {
    if (probe || state == State.CLOSED) {
      close();
    }
  }

  private void close() {
    state = State.CLOSED;
    failures = 0;
    probesNewest = false;
    probesUseAttempts = false;
    ofFailed.reset();
    ofFresh.reset();
  }

  /**
   * A call failed.
   *
   * @return whether that counts against its message: not while it waits for an outage to end
   */
  boolean failed(boolean probe, Throwable failure, long now) {
    boolean again = probe && !probeIsFresh;
    if (again && looksLikeBug(failure) && isOver(WAITS_FOR_BUG, evidenceAt, now)) {
      close();
      ignoresBugs = true;
      lastBugAt = now;
      return true;
    }
    probesUseAttempts |= again && isOver(WAITS_FOR_OUTAGE, evidenceAt, now);
    boolean wasClosed = isClosed();
    if (wasClosed) {
      failures++;
    }
    if (probe || (wasClosed && failures >= rule.failures())) {
      state = State.OPEN;
      long wait = ofFailed.failed(now);
      if (!probe || probeIsFresh) {
        evidenceAt = now;
        ofFresh.failed(now);
        if (ofFresh.failures() == ofFailed.failures()) {
          ofFresh.endAt(now + wait); // the same jitter
        }
      }
    }
    return wasClosed || (again && probesUseAttempts && !Deferral.isAny(failure));
  }

  /** The result of the probe says nothing about other messages: the next call may probe at once. */
  void wasInconclusive() {
    if (state == State.PROBING) {
      state = State.OPEN;
    }
  }
}
