// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.engine.admission.AdmissionWaitQueue.WaitingCall;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.engine.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Every call of a handler passes this gate. While it is closed, queues wait here in order, without
 * a thread; there are no more of them than messages in memory. Thread-safe.
 *
 * <p>A call is admitted only at the moment at which it starts. Waking a queue grants nothing: the
 * queue waits for a free handler and asks again, since the gate may have closed meanwhile.
 */
public final class CallAdmissionGate {
  private static final Logger log = LoggerFactory.getLogger(CallAdmissionGate.class);

  /**
   * What an operator can do about a circuit breaker that has stayed open beyond its outage limit,
   * for the log and for health.
   */
  public static final String LONG_OPEN_CIRCUIT_ADVICE =
      "Trial calls of messages that have failed before now use up their attempts. If a dependency"
          + " is down, pause the consumer to prevent that. If the messages are bad, throw"
          + " Unprocessable for them, name only the exceptions of an outage in the breaker, or set"
          + " its giveUpAfter so that all use up their attempts";

  /**
   * The shortest delay of a timer. The burst of the rate limit keeps the tokens that arrive
   * meanwhile.
   */
  private static final long MIN_TIMER_DELAY_NANOS = Duration.ofMillis(1).toNanos();

  /** How long a queue that was woken to probe may take, before another one is woken too. */
  private static final long PROBE_START_TIMEOUT_NANOS = Duration.ofMillis(100).toNanos();

  private final String consumerName;
  private final CallLimits limits;

  private final @Nullable CircuitStateMachine circuit;
  private final SharedConcurrency.@Nullable ConsumerPermits sharedConcurrency;
  private final LongSupplier nanoClock;
  private final DelayScheduler timer;
  private final AdmissionWaitQueue waitQueue = new AdmissionWaitQueue();
  private final OutageFailureClassifier recentFailures = new OutageFailureClassifier();
  private @Nullable HandlerInvocation runningProbe;

  /**
   * The place that the running probe had in the wait queue; 0 if its message has been tried or
   * delivered before.
   */
  private long untriedProbeWaitPosition;

  private boolean isWakeUpScheduled;
  private long wakeUpDueNanos;
  private volatile @Nullable TokenBucket rateLimit;
  private volatile boolean admitsWithoutLock;

  private volatile long resumedAtNanos = Long.MIN_VALUE;
  private volatile boolean hasNoRecentFailures;
  private volatile State state;
  private volatile @Nullable BlockReason ownPause;
  private volatile @Nullable BlockReason groupPause;

  /** A timer that runs the gate's delayed tasks. */
  public interface DelayScheduler {
    /** Runs a task after a delay. */
    void runAfter(Duration delay, Runnable task);
  }

  /**
   * Whether calls of the handler may start.
   *
   * @param pause set during a pause of this consumer, of its group, or of both
   * @param openCircuit set while the circuit is open
   * @param admittingSinceNanos when calls were last allowed again; initially the start
   * @param isPastOutageLimit whether the circuit has been open for so long that its probes use
   *     attempts
   */
  public record State(
      @Nullable BlockReason pause,
      @Nullable BlockReason openCircuit,
      long admittingSinceNanos,
      boolean isPastOutageLimit) {
    public State(
        @Nullable BlockReason pause, @Nullable BlockReason openCircuit, long admittingSinceNanos) {
      this(pause, openCircuit, admittingSinceNanos, false);
    }
  }

  /** Why calls may not start, and since when. */
  public record BlockReason(String reason, long sinceNanos) {}

  /**
   * Creates the gate of one consumer.
   *
   * @param consumerName names the consumer in the log
   * @param limits has the rate, which only this gate changes
   * @param circuit null for no circuit breaker
   * @param shared null if no other consumer shares the limit on running calls
   */
  public CallAdmissionGate(
      String consumerName,
      CallLimits limits,
      @Nullable CircuitStateMachine circuit,
      @Nullable SharedConcurrency shared,
      LongSupplier nanoClock,
      DelayScheduler timer) {
    this.consumerName = consumerName;
    this.circuit = circuit;
    this.limits = limits;
    this.rateLimit = bucketForCurrentRate(null, nanoClock.getAsLong());
    this.nanoClock = nanoClock;
    this.timer = timer;
    this.sharedConcurrency =
        shared == null
            ? null
            : shared.addConsumer(() -> timer.runAfter(Duration.ZERO, this::wakeWaiting));
    this.admitsWithoutLock = rateLimit == null && shared == null;
    this.state = new State(null, null, nanoClock.getAsLong());
  }

  private void updateAdmitsWithoutLock() {
    admitsWithoutLock =
        !isPaused() && rateLimit == null && sharedConcurrency == null && !isCircuitOpen();
  }

  public boolean isCircuitOpen() {
    return state.openCircuit() != null;
  }

  /**
   * Whether the call may start now; it must then be followed by {@link #onCallEnded} or {@link
   * #cancelCall}. If not, its queue belongs to the gate until it is passed to {@code wake}.
   */
  public boolean tryAdmit(HandlerInvocation call, Consumer<KeyQueue> wake) {
    // Messages of revoked lanes end at once, and use no permit.
    if (!admitsWithoutLock && call.firstMessage.lane.isOpen() && !tryAdmitInOrder(call, wake)) {
      return false;
    }
    call.queue.admissionWaitPosition = 0;
    call.breakerFailureCountAtAdmission = recentFailures.failureCount();
    return true;
  }

  private synchronized boolean tryAdmitInOrder(HandlerInvocation call, Consumer<KeyQueue> wake) {
    WaitingCall asking =
        waitQueue.add(call, wake, recentFailures.hasNeverFailed(call.firstMessage));
    if (!asking.equals(nextWaiting())) {
      return false;
    }
    long now = nanoClock.getAsLong();
    long wait = nanosUntilStart(asking, now);
    if (wait > 0) {
      scheduleWakeUp(wait);
      return false;
    }
    if (sharedConcurrency != null && !sharedConcurrency.tryAcquire()) {
      scheduleWakeUp(SharedConcurrency.PERMIT_OFFER_TIMEOUT.toNanos());
      return false;
    }
    call.hasSharedConcurrencyPermit = sharedConcurrency != null;
    waitQueue.remove(asking);
    if (rateLimit != null) {
      rateLimit.takeToken(now);
    }
    if (circuit != null && circuit.beginProbeIfOpen(asking.isUntried())) {
      runningProbe = call;
      untriedProbeWaitPosition =
          asking.isUntried() && call.firstMessage.delivery.attempt() == 1 ? asking.position() : 0;
    }
    return true;
  }

  private @Nullable WaitingCall nextWaiting() {
    return circuit == null || circuit.isClosed()
        ? waitQueue.longestWaiting()
        : waitQueue.chooseProbe(circuit.isNextProbeNewest());
  }

  /**
   * Removes and returns the first waiting key queue whose next message can join the batch of an
   * admitted call.
   *
   * @return null if there is none
   */
  public synchronized @Nullable KeyQueue takeWaitingQueueForBatch(
      Predicate<InFlightMessage> fitsInBatch) {
    WaitingCall found = waitQueue.findUntriedCall(fitsInBatch);
    if (found == null) {
      return null;
    }
    waitQueue.remove(found);
    found.call().queue.admissionWaitPosition = 0;
    return found.call().queue;
  }

  /** The time until the waiting call may start; 0 if it may start now. */
  private long nanosUntilStart(WaitingCall waiting, long nowNanos) {
    if (isPaused()) {
      return CircuitStateMachine.UNKNOWN_WAIT;
    }
    return Math.max(
        rateLimit == null ? 0 : rateLimit.nanosUntilAvailable(nowNanos),
        circuit == null ? 0 : circuit.nanosUntilNextCall(nowNanos, waiting.isUntried()));
  }

  /**
   * Wakes as many waiting key queues as could start a handler call now. A timer is set for the
   * rest, since the woken queues may never ask to start.
   */
  private void wakeWaiting() {
    wakeWaiting(false);
  }

  private void wakeWaiting(boolean newestFirst) {
    List<WaitingCall> woken = new ArrayList<>();
    synchronized (this) {
      long now = nanoClock.getAsLong();
      boolean broken = isCircuitOpen();
      int permits =
          broken ? 1 : rateLimit == null ? Integer.MAX_VALUE : rateLimit.availableTokens(now);
      int slots =
          sharedConcurrency == null ? Integer.MAX_VALUE : sharedConcurrency.availablePermits();
      int started = 0;
      for (WaitingCall next = nextWaiting(); next != null; next = nextWaiting()) {
        if (next.call().firstMessage.lane.isOpen()) {
          long wait = nanosUntilStart(next, now);
          if (wait == 0 && started == permits) {
            wait =
                broken || rateLimit == null
                    ? PROBE_START_TIMEOUT_NANOS
                    : rateLimit.nanosUntilNextToken();
          } else if (wait == 0 && started == slots && sharedConcurrency != null) {
            sharedConcurrency.wakeWhenPermitAvailable(started);
            wait = SharedConcurrency.PERMIT_OFFER_TIMEOUT.toNanos();
          }
          if (wait > 0) {
            scheduleWakeUp(wait);
            break;
          }
          started++;
        }
        woken.add(next);
        waitQueue.remove(next);
      }
    }
    if (newestFirst) {
      Collections.reverse(woken);
    }
    woken.forEach(one -> one.wakeAction().accept(one.call().queue));
  }

  /**
   * Sets a timer that wakes the waiting key queues after the delay. A pause and a probe of the
   * circuit breaker need no timer, since their ends wake the queues.
   */
  private void scheduleWakeUp(long delayNanos) {
    if (delayNanos == CircuitStateMachine.UNKNOWN_WAIT) {
      return;
    }
    // The upper bound keeps the due time of a tiny rate from overflowing.
    long delay = Math.min(Math.max(delayNanos, MIN_TIMER_DELAY_NANOS), Long.MAX_VALUE / 4);
    long at = nanoClock.getAsLong() + delay;
    if (!isWakeUpScheduled || at < wakeUpDueNanos) {
      isWakeUpScheduled = true;
      wakeUpDueNanos = at;
      timer.runAfter(Duration.ofNanos(delay), () -> onTimerExpired(at));
    }
  }

  private void onTimerExpired(long dueNanos) {
    synchronized (this) {
      if (dueNanos != wakeUpDueNanos) {
        return; // an earlier timer has replaced this one
      }
      isWakeUpScheduled = false;
    }
    wakeWaiting();
  }

  /** Admits calls at another rate from now on; an infinite one removes the limit. */
  public void changeRate(double perSecond) {
    synchronized (this) {
      long now = nanoClock.getAsLong();
      TokenBucket before = rateLimit;
      if (before != null && nextWaiting() != null) {
        // Health must not judge the wait under the old rate by the new one.
        state = new State(state.pause(), state.openCircuit(), now, state.isPastOutageLimit());
      }
      limits.setCallsPerSecond(perSecond);
      rateLimit = bucketForCurrentRate(before, now);
      updateAdmitsWithoutLock();
    }
    wakeWaiting();
  }

  private @Nullable TokenBucket bucketForCurrentRate(@Nullable TokenBucket before, long nowNanos) {
    double perSecond = limits.callsPerSecond();
    if (Double.isInfinite(perSecond)) {
      return null;
    }
    return before == null
        ? new TokenBucket(perSecond, nowNanos)
        : before.withRate(perSecond, nowNanos);
  }

  /** Begins this consumer's own pause, or changes its reason. */
  public synchronized void pause(String why) {
    BlockReason before = ownPause;
    ownPause = new BlockReason(why, before == null ? nanoClock.getAsLong() : before.sinceNanos());
    applyPauses();
  }

  /** Ends this consumer's own pause, and returns whether there was one. */
  public boolean resume() {
    boolean was;
    synchronized (this) {
      was = hasOwnPause();
      ownPause = null;
      applyPauses();
    }
    wakeWaiting();
    return was;
  }

  /** Begins the pause of the whole group, or ends it with null. The consumer's own one stays. */
  public void setGroupPause(@Nullable BlockReason pause) {
    synchronized (this) {
      groupPause = pause;
      applyPauses();
    }
    wakeWaiting();
  }

  private void applyPauses() {
    BlockReason pause =
        Stream.of(groupPause, ownPause)
            .flatMap(Stream::ofNullable)
            .reduce((group, own) ->
                new BlockReason(
                    group.reason() + ". This instance is also paused by itself: " + own.reason(),
                    Math.min(group.sinceNanos(), own.sinceNanos())))
            .orElse(null);
    if (pause != null) {
      state = new State(pause, state.openCircuit(), state.admittingSinceNanos());
    } else if (isPaused()) {
      restartOutageTimer();
      resumedAtNanos = nanoClock.getAsLong();
      state = new State(null, state.openCircuit(), nanoClock.getAsLong());
    }
    updateAdmitsWithoutLock();
  }

  public boolean hasOwnPause() {
    return ownPause != null;
  }

  /** How long the whole group has been paused, which is at least 1 during a pause, and else 0. */
  public double groupPauseSeconds() {
    BlockReason pause = groupPause;
    return pause == null ? 0 : Math.max(1, (nanoClock.getAsLong() - pause.sinceNanos()) / 1e9);
  }

  /** Starts the circuit breaker's wait again, after a time in which it could not probe. */
  public synchronized void restartOutageTimer() {
    if (circuit != null) {
      circuit.restartOutageTimer(nanoClock.getAsLong());
      updateOutageLimitState(circuit);
    }
  }

  /** When the last pause ended; the smallest number if there was none. */
  public long resumedAtNanos() {
    return resumedAtNanos;
  }

  public boolean isPaused() {
    return state.pause() != null;
  }

  /** Whether the consumer is paused, or its circuit is open. */
  public boolean isPausedOrCircuitOpen() {
    return isPaused() || isCircuitOpen();
  }

  /**
   * A call of the handler has ended.
   *
   * @return whether a failure counts against its message: not if an outage may be its cause
   */
  public boolean onCallEnded(HandlerInvocation call, @Nullable Throwable failure) {
    releaseSharedConcurrencyPermit(call);
    if (call.handlerSkipped && rateLimit != null) {
      returnRateLimitToken();
    }
    if (circuit == null || (failure == null && hasNoRecentFailures)) {
      return true;
    }
    boolean counts = true;
    boolean changed;
    boolean newestFirst;
    synchronized (this) {
      boolean closed = circuit.isClosed();
      // Older messages may be bad, and would open the circuit again before the good ones had run.
      newestFirst = failure == null && runningProbe == call && circuit.isRunningProbeNewest();
      if (failure != null) {
        counts = recordFailure(circuit, call, failure);
      } else if (!call.handlerSkipped) {
        recentFailures.onCallSucceeded(call);
        circuit.onCallSucceeded(runningProbe == call, nanoClock.getAsLong());
      }
      changed = endProbe(call);
      hasNoRecentFailures =
          circuit.isClosedWithoutFailures() && recentFailures.hasSucceededSinceAllFailures();
      if (closed != circuit.isClosed()) {
        changed = true;
        onCircuitChanged(circuit, failure);
        updateAdmitsWithoutLock();
      }
      updateOutageLimitState(circuit);
    }
    if (changed) {
      wakeWaiting(newestFirst);
    }
    return counts;
  }

  /**
   * Releases the permit of an admitted handler call that will have no result, and ends its circuit
   * probe if it was one.
   */
  public void cancelCall(HandlerInvocation call) {
    releaseSharedConcurrencyPermit(call);
    if (endProbe(call)) {
      wakeWaiting();
    }
  }

  private void returnRateLimitToken() {
    synchronized (this) {
      if (rateLimit != null) {
        rateLimit.returnToken(nanoClock.getAsLong());
      }
    }
    wakeWaiting();
  }

  private void releaseSharedConcurrencyPermit(HandlerInvocation call) {
    if (sharedConcurrency != null && call.hasSharedConcurrencyPermit) {
      call.hasSharedConcurrencyPermit = false;
      sharedConcurrency.release();
    }
  }

  /**
   * Releases all shared concurrency permits when the consumer has stopped, since calls that still
   * run will not report their ends.
   */
  public void close() {
    if (sharedConcurrency != null) {
      sharedConcurrency.releaseAllAndLeave();
    }
  }

  /**
   * Ends the probe if this call was it, and returns whether it was. After an inconclusive probe the
   * next one may follow at once.
   */
  private synchronized boolean endProbe(HandlerInvocation call) {
    if (circuit == null || runningProbe != call) {
      return false;
    }
    runningProbe = null;
    circuit.onInconclusiveProbe();
    return true;
  }

  private boolean recordFailure(
      CircuitStateMachine circuit, HandlerInvocation call, Throwable failure) {
    long now = nanoClock.getAsLong();
    if (!call.firstMessage.lane.isOpen()
        || !circuit.countsTowardsOpening(failure)
        || circuit.tryIgnoreFailure(failure, now)) {
      return true;
    }
    boolean mayBeOutage = recentFailures.onCallFailed(call);
    boolean closed = circuit.isClosed();
    if (closed && !mayBeOutage) {
      return true;
    }
    if (runningProbe == call && untriedProbeWaitPosition > 0) {
      circuit.onNewMessageProbeFailed(untriedProbeWaitPosition, now);
    }
    boolean counts = circuit.onCallFailed(runningProbe == call, failure, now);
    if (closed && circuit.shouldSpareLastAttempt(call, failure)) {
      call.delayAfterUncountedFailure =
          circuit.isClosed() ? circuit.delayAfterSparedAttempt() : Duration.ZERO;
      return false;
    }
    if (!closed && circuit.isClosed()) {
      recentFailures.treatAllAsBadMessages();
    } else if (!closed && counts && circuit.shouldProbeWithSameMessage(call)) {
      waitQueue.reserveFront(call.queue);
    }
    return counts;
  }

  private void updateOutageLimitState(CircuitStateMachine circuit) {
    if (state.isPastOutageLimit() == circuit.isPastOutageLimit()) {
      return;
    }
    state =
        new State(
            state.pause(),
            state.openCircuit(),
            state.admittingSinceNanos(),
            circuit.isPastOutageLimit());
    if (state.isPastOutageLimit()) {
      log.warn(
          "{} has had no successful call for {}, and its circuit breaker stays open. {}",
          consumerName,
          Durations.format(circuit.outageLimit()),
          LONG_OPEN_CIRCUIT_ADVICE);
    }
  }

  private void onCircuitChanged(CircuitStateMachine circuit, @Nullable Throwable failure) {
    long now = nanoClock.getAsLong();
    if (circuit.isClosed()) {
      state = new State(state.pause(), null, now);
      if (failure == null) {
        log.info("{} continues: a probe was successful", consumerName);
      } else {
        log.warn(
            "{} closed its circuit breaker: no probe has ended the failures with {} within {}, so"
                + " the messages may be bad themselves. They use up their attempts now, as without"
                + " a breaker. If a dependency is down, pause the consumer. To wait longer next"
                + " time, name the outage's exceptions in the breaker, and raise or remove its"
                + " giveUpAfter",
            consumerName,
            failure.getClass().getName(),
            Durations.format(circuit.outageLimit()));
      }
    } else {
      String last = failure == null ? "nothing" : failure.getClass().getName();
      state = new State(state.pause(), new BlockReason(last, now), state.admittingSinceNanos());
      log.warn(
          "{} opened its circuit breaker after repeated failures of the handler, the last one {}."
              + " Messages wait without using up attempts; the first probe follows in {} ms",
          consumerName,
          last,
          Duration.ofNanos(circuit.nanosUntilNextCall(now, true)).toMillis());
    }
  }

  /** Whether a pause or an open circuit blocks handler calls, for health checks. */
  public State state() {
    return state;
  }
}
