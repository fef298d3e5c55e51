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
import org.jspecify.annotations.Nullable;

/**
 * A circuit breaker. After too many failures in a row it opens, and no calls start; after a wait
 * one call probes. If the probe succeeds, the circuit closes; if it fails, the circuit is open
 * again, for longer. A message that has failed before may be bad itself, so its failed probe does
 * not prolong the wait of a fresh message.
 *
 * <p>An outage and bad messages that fill the memory or block their keys look the same, so the wait
 * has a limit. After the default limit the circuit stays open, and only its probes use up attempts,
 * so a long outage costs few dead letters. After a limit that the user has set, it gives up: it
 * closes, and ignores failures until they stop. Pure; not thread-safe.
 */
public final class Circuit {
  private enum State {
    CLOSED,
    OPEN,
    PROBING
  }

  /** A wait without a known end. */
  static final long UNKNOWN_WAIT = Long.MAX_VALUE;

  private static final long NEVER = Long.MIN_VALUE;

  /** How deep the causes of a failure are followed, since they may form a cycle. */
  private static final int DEEPEST = 16;

  private static final Duration DEFAULT_LIMIT = Duration.ofMinutes(30);

  /** A message with more attempts left than this takes turns with others to probe. */
  private static final int MAX_PROBES_IN_A_ROW = 30;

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

  /**
   * After the circuit has given up, failures count again once they have paused for at least this
   * long: the longest wait between probes, but at least a second.
   */
  private final long lull;

  private final long limit;
  private final boolean givesUp;
  private final FailureClasses classes;
  private final Backoff ofFailed;
  private final Backoff ofFresh;
  private State state = State.CLOSED;
  private int failures;
  private boolean probeIsFresh;
  private boolean probesNewest;

  /** The time from which the limit of an outage is measured. */
  private long waitsSince;

  /** The highest place in the gate's wait queue that a message used as a probe has had. */
  private long newestProbe;

  /** When the circuit opened or its last probe failed. */
  private long lastFailureAt;

  /** Whether the default limit has passed without a success since. */
  private boolean overdue;

  /** After giving up, failures are ignored until they pause, or one limit after a success. */
  private long ignoresUntil = NEVER;

  private long ignoresAtMostUntil;

  /**
   * Creates a closed circuit.
   *
   * @param giveUpAfter null to stay open until a probe succeeds
   * @param attempts the retries of the consumer's messages
   */
  public Circuit(
      CircuitBreaker rule,
      @Nullable Duration giveUpAfter,
      Retry attempts,
      FailureClasses classes,
      RandomGenerator random) {
    this.rule = rule;
    this.attempts = attempts;
    Duration longest =
        Duration.ofNanos(Math.max(SteadyClock.nanos(rule.longest()), SECOND.toNanos()));
    this.lull = longest.toNanos();
    this.limit = SteadyClock.nanos(giveUpAfter == null ? DEFAULT_LIMIT : giveUpAfter);
    this.givesUp = giveUpAfter != null;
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
   * Whether the failure and all its causes are the JDK's exceptions for programming errors. Always
   * false if the user has named the classes that show an outage.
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

  /**
   * Whether the circuit has given up, and the failures have not paused since. If so, this failure
   * extends the time for which they are ignored.
   */
  boolean ignoresFailure(long now) {
    boolean ignores = now < Math.min(ignoresUntil, ignoresAtMostUntil);
    if (ignores) {
      ignoreFailures(now);
    }
    return ignores;
  }

  /**
   * Keeps ignoring failures for longer than any back-off of a retry, which must not look like their
   * end.
   */
  private void ignoreFailures(long now) {
    ignoresUntil = now + Math.max(lull, 2 * SteadyClock.nanos(attempts.longest()));
  }

  /** How long the circuit waits for a success before failures use up attempts. */
  Duration limit() {
    return Duration.ofNanos(limit);
  }

  /** Measures the limit of an outage from now on. */
  void restartWait(long now) {
    waitsSince = now;
    lastFailureAt = now;
    overdue = false;
  }

  /**
   * Whether the circuit has stayed open beyond its limit, so that repeated probes use up attempts.
   */
  boolean isOverdue() {
    return overdue;
  }

  /**
   * Whether a message whose probe has used an attempt is the next to probe too. If messages took
   * turns, no key would move before nearly all attempts of all keys were used.
   */
  boolean probesAgain(Call call) {
    int used = call.first.attempts.countedWithLastCall();
    return attempts.allowsAfter(used) && !attempts.allowsAfter(used + MAX_PROBES_IN_A_ROW);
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

  /**
   * How long a message whose last attempt was spared waits for its next call, while the circuit is
   * closed.
   */
  Duration waitIfSpared() {
    return rule.first().compareTo(SECOND) < 0 ? rule.first() : SECOND;
  }

  /** Bad messages often arrive together, so probes take the oldest and the newest in turn. */
  boolean probesNewest() {
    return probesNewest;
  }

  /** Whether the running probe was chosen as the newest. */
  boolean probesWithNewest() {
    return probeIsFresh && !probesNewest;
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  /**
   * Whether the circuit is closed without recent failures, so that a success would change nothing.
   */
  boolean isCalm() {
    return isClosed() && failures == 0 && ignoresUntil == NEVER;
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

  /** Starts a call, after {@link #untilNext} was 0, and returns whether it is the probe. */
  boolean begin(boolean fresh) {
    if (state == State.CLOSED) {
      return false;
    }
    state = State.PROBING;
    probeIsFresh = fresh;
    probesNewest ^= fresh;
    return true;
  }

  /**
   * A message that was never delivered before has failed as the probe. If it is newer than all
   * earlier probes, the consumer still reads, so a good message would be found: there is no need to
   * give up yet.
   */
  void newMessageFailed(long place, long now) {
    if (place > newestProbe) {
      newestProbe = place;
      waitsSince = now;
      lastFailureAt = now;
    }
  }

  void succeeded(boolean probe, long now) {
    ignoresAtMostUntil = Math.min(ignoresAtMostUntil, now + limit);
    if (now >= Math.min(ignoresUntil, ignoresAtMostUntil)) {
      ignoresUntil = NEVER;
    }
    restartWait(now);
    if (probe || state == State.CLOSED) {
      close();
    }
  }

  private void close() {
    state = State.CLOSED;
    failures = 0;
    probesNewest = false;
    ofFailed.reset();
    ofFresh.reset();
  }

  /**
   * A call failed.
   *
   * @return whether that counts against its message: not while it waits for an outage to end
   */
  boolean failed(boolean probe, Throwable failure, long now) {
    boolean postponed = Deferral.isAny(failure);
    if (probe && postponed) {
      waitsSince += now - lastFailureAt; // deferrals do not count towards the limit
    } else if (probe && now - waitsSince >= limit) {
      if (givesUp) {
        close();
        ignoresAtMostUntil = Long.MAX_VALUE;
        ignoreFailures(now);
        return true;
      }
      overdue = true;
    }
    boolean wasClosed = isClosed();
    if (wasClosed) {
      failures++;
    }
    if (probe || (wasClosed && failures >= rule.failures())) {
      if (wasClosed) {
        restartWait(now);
      }
      lastFailureAt = now;
      state = State.OPEN;
      long wait = ofFailed.failed(now);
      if (!probe || probeIsFresh) {
        ofFresh.failed(now);
        if (ofFresh.failures() == ofFailed.failures()) {
          ofFresh.endAt(now + wait); // both back-offs get the same jitter
        }
      }
    }
    return wasClosed || (overdue && probe && !probeIsFresh && !postponed);
  }

  /** The result of the probe says nothing about other messages: the next call may probe at once. */
  void wasInconclusive() {
    if (state == State.PROBING) {
      state = State.OPEN;
    }
  }
}
