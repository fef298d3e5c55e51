// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.FailureClasses;
import io.bowline.engine.Backoff;
import io.bowline.retry.Retry;
import java.util.random.RandomGenerator;

/**
 * A circuit breaker. After too many failures in a row it opens, and no calls start; after a wait
 * one call probes. If the probe succeeds, the circuit closes; if it fails, the circuit is open
 * again, for longer. A message that has failed before may be bad itself, so its failed probe does
 * not prolong the wait of a fresh message. Pure; not thread-safe.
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

  private final CircuitBreaker rule;
  private final FailureClasses classes;
  private final Backoff ofFailed;
  private final Backoff ofFresh;
  private State state = State.CLOSED;
  private int failures;
  private boolean probeIsFresh;

  public Circuit(CircuitBreaker rule, FailureClasses classes, RandomGenerator random) {
    this.rule = rule;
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
    return true;
  }

  /** A call succeeded. */
  void succeeded(boolean probe) {
    if (probe || state == State.CLOSED) {
      state = State.CLOSED;
      failures = 0;
      ofFailed.reset();
      ofFresh.reset();
    }
  }

  /**
   * A call failed.
   *
   * @return whether that counts against its message: not if it is known that every message would
   *     have failed
   */
  boolean failed(boolean probe, long now) {
    boolean wasClosed = isClosed();
    if (wasClosed) {
      failures++;
    }
    if (probe || (wasClosed && failures >= rule.failures())) {
      state = State.OPEN;
      long wait = ofFailed.failed(now);
      if (!probe || probeIsFresh) {
        ofFresh.failed(now);
        if (ofFresh.failures() == ofFailed.failures()) {
          ofFresh.endAt(now + wait); // the same jitter
        }
      }
    }
    return wasClosed;
  }

  /** The result of the probe says nothing about other messages: the next call may probe at once. */
  void wasInconclusive() {
    if (state == State.PROBING) {
      state = State.OPEN;
    }
  }
}
