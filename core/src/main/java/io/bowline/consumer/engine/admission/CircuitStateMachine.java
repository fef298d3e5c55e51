// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.failure.FailureKind;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.engine.Backoff;
import io.bowline.engine.CauseChain;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.Set;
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
 * so a long outage costs few dead letters. It gives up instead if the user has set the limit, or if
 * every failure looked like a bug: it closes, and ignores such failures until they stop. Pure; not
 * thread-safe.
 */
public final class CircuitStateMachine {
  private enum State {
    CLOSED,
    OPEN,
    PROBING
  }

  /** The waiting time that is returned when it is unknown when the next call may start. */
  static final long UNKNOWN_WAIT = Long.MAX_VALUE;

  private static final long NEVER = Long.MIN_VALUE;

  private static final Duration DEFAULT_OUTAGE_LIMIT = Duration.ofMinutes(30);

  /**
   * A message is used for consecutive probes of the open circuit only if it has at most this many
   * attempts left. Otherwise it alternates with other messages.
   */
  private static final int MAX_PROBES_BY_SAME_MESSAGE = 30;

  private static final Duration ONE_SECOND = Duration.ofSeconds(1);

  private static final Set<FailureKind> BUG_KINDS =
      Set.of(FailureKind.BUG, FailureKind.ILLEGAL_STATE);

  private final CircuitBreaker breakerSettings;
  private final Retry messageRetry;

  /**
   * After the circuit has given up, failures count again once they have paused for at least this
   * long: the longest wait between probes, but at least a second.
   */
  private final long quietPeriodAfterGiveUpNanos;

  private final long outageLimitNanos;
  private final boolean givesUpAtLimit;
  private final HandlerFailureClassifier failureClasses;
  private final Backoff failedMessageProbeBackoff;
  private final Backoff untriedMessageProbeBackoff;
  private State state = State.CLOSED;
  private int consecutiveFailures;
  private boolean probeUsesUntriedMessage;
  private boolean nextProbeUsesNewestMessage;
  private boolean onlyBugsSinceOpening;

  /** The time from which the limit of an outage is measured. */
  private long outageStartNanos;

  /**
   * The highest position in the admission wait queue of any message that has probed the open
   * circuit. It shows whether a later probe uses a newer message.
   */
  private long newestProbeWaitPosition;

  /** When the circuit opened or its last probe failed. */
  private long lastFailureNanos;

  /**
   * Whether the circuit has stayed open beyond the default outage limit of 30 minutes, and no call
   * has succeeded since.
   */
  private boolean pastOutageLimit;

  /**
   * Until when failures are ignored after the circuit breaker has given up. Each further failure
   * extends this time, but they count again at the latest one outage limit after a success.
   */
  private long ignoreFailuresUntilNanos = NEVER;

  private long ignoreFailuresDeadlineNanos;

  /**
   * Creates a closed circuit.
   *
   * @param giveUpAfter null to give up only on failures that look like bugs
   * @param messageRetry the retries of the consumer's messages
   */
  public CircuitStateMachine(
      CircuitBreaker breakerSettings,
      @Nullable Duration giveUpAfter,
      Retry messageRetry,
      HandlerFailureClassifier failureClasses,
      RandomGenerator random) {
    this.breakerSettings = breakerSettings;
    this.messageRetry = messageRetry;
    Duration longest =
        Duration.ofNanos(
            Math.max(SteadyClock.nanos(breakerSettings.longest()), ONE_SECOND.toNanos()));
    this.quietPeriodAfterGiveUpNanos = longest.toNanos();
    this.outageLimitNanos =
        SteadyClock.nanos(giveUpAfter == null ? DEFAULT_OUTAGE_LIMIT : giveUpAfter);
    this.givesUpAtLimit = giveUpAfter != null;
    this.failureClasses = failureClasses;
    Retry waits = Retry.forever().backoff(breakerSettings.first(), breakerSettings.longest());
    this.failedMessageProbeBackoff = new Backoff(waits, random);
    this.untriedMessageProbeBackoff = new Backoff(waits, random);
  }

  /** Whether a failure counts towards opening the circuit. */
  boolean countsTowardsOpening(Throwable failure) {
    if (failure instanceof ClaimBusy
        || failure instanceof OutOfTurn
        || failureClasses.isFatal(failure)) {
      return false;
    }
    return breakerSettings.on().isEmpty()
        || CauseChain.containsAnyOf(failure, breakerSettings.on().toArray(Class<?>[]::new));
  }

  /**
   * Whether the failure looks like a programming error. Always false if the user has named the
   * classes that show an outage.
   */
  private boolean looksLikeBug(Throwable failure) {
    return breakerSettings.on().isEmpty() && BUG_KINDS.contains(FailureKind.of(failure));
  }

  /**
   * Whether the circuit has given up on such failures, and they have not paused since. If so, this
   * failure extends the time for which they are ignored.
   */
  boolean tryIgnoreFailure(Throwable failure, long nowNanos) {
    boolean ignores =
        nowNanos < Math.min(ignoreFailuresUntilNanos, ignoreFailuresDeadlineNanos)
            && (givesUpAtLimit || looksLikeBug(failure));
    if (ignores) {
      extendIgnorePeriod(nowNanos);
    }
    return ignores;
  }

  /**
   * Keeps ignoring failures for longer than any back-off of a retry, which must not look like their
   * end.
   */
  private void extendIgnorePeriod(long nowNanos) {
    ignoreFailuresUntilNanos =
        nowNanos
            + Math.max(quietPeriodAfterGiveUpNanos, 2 * SteadyClock.nanos(messageRetry.longest()));
  }

  /** How long the circuit waits for a success before failures use up attempts. */
  Duration outageLimit() {
    return Duration.ofNanos(outageLimitNanos);
  }

  /** Measures the limit of an outage from now on. */
  void restartOutageTimer(long nowNanos) {
    outageStartNanos = nowNanos;
    lastFailureNanos = nowNanos;
    pastOutageLimit = false;
  }

  /**
   * Whether the circuit has stayed open beyond its limit, so that repeated probes use up attempts.
   */
  boolean isPastOutageLimit() {
    return pastOutageLimit;
  }

  /**
   * Whether a message whose probe has used an attempt is the next to probe too. If messages took
   * turns, no key would move before nearly all attempts of all keys were used.
   */
  boolean shouldProbeWithSameMessage(HandlerInvocation call) {
    int used = call.firstMessage.attempts.usedAttemptsWithLastCall();
    return messageRetry.allowsAfter(used)
        && !messageRetry.allowsAfter(used + MAX_PROBES_BY_SAME_MESSAGE);
  }

  /**
   * Whether a failure that may show an outage would use up its message's last attempt. That must
   * wait until another call has succeeded, or the circuit has opened.
   */
  boolean shouldSpareLastAttempt(HandlerInvocation call, Throwable failure) {
    return call.size() == 1
        && !Deferral.isDeferral(failure)
        && !(failure instanceof AttemptsExhausted)
        && !messageRetry.allowsAfter(call.firstMessage.attempts.usedAttemptsWithLastCall())
        && !looksLikeBug(failure);
  }

  /**
   * How long a message whose last attempt was spared waits for its next call, while the circuit is
   * closed.
   */
  Duration delayAfterSparedAttempt() {
    return breakerSettings.first().compareTo(ONE_SECOND) < 0 ? breakerSettings.first() : ONE_SECOND;
  }

  /**
   * Whether the next probe takes the newest waiting message. Bad messages often arrive together, so
   * probes alternate between the oldest and the newest.
   */
  boolean isNextProbeNewest() {
    return nextProbeUsesNewestMessage;
  }

  /** Whether the running probe uses the newest of the waiting messages, instead of the oldest. */
  boolean isRunningProbeNewest() {
    return probeUsesUntriedMessage && !nextProbeUsesNewestMessage;
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  /**
   * Whether the circuit is closed without recent failures, so that a success would change nothing.
   */
  boolean isClosedWithoutFailures() {
    return isClosed() && consecutiveFailures == 0 && ignoreFailuresUntilNanos == NEVER;
  }

  /**
   * The time until a call may start, in nanoseconds; 0 if now. During a probe the end is unknown.
   */
  long nanosUntilNextCall(long nowNanos, boolean isUntriedMessage) {
    return switch (state) {
      case CLOSED -> 0;
      case OPEN ->
          (isUntriedMessage ? untriedMessageProbeBackoff : failedMessageProbeBackoff)
              .remainingNanos(nowNanos);
      case PROBING -> UNKNOWN_WAIT;
    };
  }

  /**
   * Starts a call, after {@link #nanosUntilNextCall} was 0, and returns whether it is the probe.
   */
  boolean beginProbeIfOpen(boolean isUntriedMessage) {
    if (state == State.CLOSED) {
      return false;
    }
    state = State.PROBING;
    probeUsesUntriedMessage = isUntriedMessage;
    nextProbeUsesNewestMessage ^= isUntriedMessage;
    return true;
  }

  /**
   * A message that was never delivered before has failed as the probe. If it is newer than all
   * earlier probes, the consumer still reads, so a good message would be found: there is no need to
   * give up yet.
   */
  void onNewMessageProbeFailed(long waitPosition, long nowNanos) {
    if (waitPosition > newestProbeWaitPosition) {
      newestProbeWaitPosition = waitPosition;
      outageStartNanos = nowNanos;
      lastFailureNanos = nowNanos;
    }
  }

  void onCallSucceeded(boolean wasProbe, long nowNanos) {
    ignoreFailuresDeadlineNanos =
        Math.min(ignoreFailuresDeadlineNanos, nowNanos + outageLimitNanos);
    if (nowNanos >= Math.min(ignoreFailuresUntilNanos, ignoreFailuresDeadlineNanos)) {
      ignoreFailuresUntilNanos = NEVER;
    }
    restartOutageTimer(nowNanos);
    if (wasProbe || state == State.CLOSED) {
      closeCircuit();
    }
  }

  private void closeCircuit() {
    state = State.CLOSED;
    consecutiveFailures = 0;
    nextProbeUsesNewestMessage = false;
    failedMessageProbeBackoff.reset();
    untriedMessageProbeBackoff.reset();
  }

  /**
   * A call failed.
   *
   * @return whether that counts against its message: not while it waits for an outage to end
   */
  boolean onCallFailed(boolean wasProbe, Throwable failure, long nowNanos) {
    boolean postponed = Deferral.isDeferral(failure);
    boolean wasClosed = isClosed();
    onlyBugsSinceOpening =
        (wasClosed || onlyBugsSinceOpening) && (postponed || looksLikeBug(failure));
    if (wasProbe && postponed) {
      outageStartNanos += nowNanos - lastFailureNanos; // deferrals do not count towards the limit
    } else if (wasProbe && nowNanos - outageStartNanos >= outageLimitNanos) {
      if (givesUpAtLimit || onlyBugsSinceOpening) {
        closeCircuit();
        ignoreFailuresDeadlineNanos = Long.MAX_VALUE;
        extendIgnorePeriod(nowNanos);
        return true;
      }
      pastOutageLimit = true;
    }
    if (wasClosed) {
      consecutiveFailures++;
    }
    if (wasProbe || (wasClosed && consecutiveFailures >= breakerSettings.failures())) {
      if (wasClosed) {
        restartOutageTimer(nowNanos);
      }
      lastFailureNanos = nowNanos;
      state = State.OPEN;
      long wait = failedMessageProbeBackoff.recordFailure(nowNanos);
      if (!wasProbe || probeUsesUntriedMessage) {
        untriedMessageProbeBackoff.recordFailure(nowNanos);
        if (untriedMessageProbeBackoff.failureCount() == failedMessageProbeBackoff.failureCount()) {
          // Both back-offs get the same jitter.
          untriedMessageProbeBackoff.endWaitAt(nowNanos + wait);
        }
      }
    }
    return wasClosed || (pastOutageLimit && wasProbe && !probeUsesUntriedMessage && !postponed);
  }

  /** The result of the probe says nothing about other messages: the next call may probe at once. */
  void onInconclusiveProbe() {
    if (state == State.PROBING) {
      state = State.OPEN;
    }
  }
}
