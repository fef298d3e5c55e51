// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.engine.admission.WaitQueue.Waiting;
import io.bowline.consumer.engine.held.Call;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import io.bowline.engine.Durations;
import io.bowline.engine.SharedConcurrency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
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
public final class Gate {
  private static final Logger log = LoggerFactory.getLogger(Gate.class);

  /** What an operator can do about an overdue circuit, for the log and for health. */
  public static final String OVERDUE_ADVICE =
      "Trial calls of messages that have failed before now use up their attempts. If a dependency"
          + " is down, pause the consumer to prevent that. If the messages are bad, throw"
          + " Unprocessable for them, or set the breaker's giveUpAfter so that all use up their"
          + " attempts";

  /**
   * The shortest delay of a timer. The burst of the rate limit keeps the tokens that arrive
   * meanwhile.
   */
  private static final long SHORTEST_WAIT = Duration.ofMillis(1).toNanos();

  /** How long a queue that was woken to probe may take, before another one is woken too. */
  private static final long PROBE_START_NANOS = Duration.ofMillis(100).toNanos();

  private final String who;
  private final @Nullable TokenBucket limit;
  private final @Nullable Circuit circuit;
  private final SharedConcurrency.@Nullable Share shared;
  private final LongSupplier nanos;
  private final Later later;
  private final ReentrantLock lock = new ReentrantLock();
  private final WaitQueue waitQueue = new WaitQueue();
  private final RecentFailures failures = new RecentFailures();
  private @Nullable Call probe;

  /**
   * The place that the running probe had in the wait queue; 0 if its message has been tried or
   * delivered before.
   */
  private long placeOfNewProbe;

  private boolean timerSet;
  private long wakesAt;
  private volatile boolean free;
  private volatile boolean calm;
  private volatile State state;

  /** A timer that runs the gate's delayed tasks. */
  public interface Later {
    /** Runs a task after a delay. */
    void after(Duration delay, Runnable task);
  }

  /**
   * Whether calls of the handler may start.
   *
   * @param paused set during a pause
   * @param broken set while the circuit is open
   * @param open when calls were last allowed again; initially the start
   * @param overdue whether the circuit has been open for so long that its probes use attempts
   */
  public record State(
      @Nullable Obstacle paused, @Nullable Obstacle broken, long open, boolean overdue) {
    public State(@Nullable Obstacle paused, @Nullable Obstacle broken, long open) {
      this(paused, broken, open, false);
    }
  }

  /** Why calls may not start, and since when. */
  public record Obstacle(String why, long since) {}

  /**
   * Creates the gate of one consumer.
   *
   * @param who names the consumer in the log
   * @param limit null for no rate limit
   * @param circuit null for no circuit breaker
   * @param shared null if no other consumer shares the limit on running calls
   */
  public Gate(
      String who,
      @Nullable TokenBucket limit,
      @Nullable Circuit circuit,
      @Nullable SharedConcurrency shared,
      LongSupplier nanos,
      Later later) {
    this.who = who;
    this.circuit = circuit;
    this.limit = limit;
    this.nanos = nanos;
    this.later = later;
    this.shared =
        shared == null ? null : shared.join(() -> later.after(Duration.ZERO, this::wakeWaiting));
    this.free = limit == null && shared == null;
    this.state = new State(null, null, nanos.getAsLong());
  }

  private void updateFree() {
    free = !isPaused() && limit == null && shared == null && !isBroken();
  }

  public boolean isBroken() {
    return state.broken() != null;
  }

  /**
   * Whether the call may start now; it must then be followed by {@link #ended} or {@link #cancel}.
   * If not, its queue belongs to the gate until it is passed to {@code wake}.
   */
  public boolean admits(Call call, Consumer<KeyQueue> wake) {
    // Messages of revoked lanes end at once, and use no permit.
    if (!free && call.first.lane.isOpen() && !admitsInTurn(call, wake)) {
      return false;
    }
    call.queue.place = 0;
    call.failuresBefore = failures.count();
    return true;
  }

  private boolean admitsInTurn(Call call, Consumer<KeyQueue> wake) {
    lock.lock();
    try {
      Waiting asking = waitQueue.add(call, wake, failures.isFresh(call.first));
      if (!asking.equals(next())) {
        return false;
      }
      long now = nanos.getAsLong();
      long wait = untilStart(asking, now);
      if (wait > 0) {
        wakeIn(wait);
        return false;
      }
      if (shared != null && !shared.take()) {
        wakeIn(SharedConcurrency.OFFERED_FOR.toNanos());
        return false;
      }
      call.hasPermit = shared != null;
      waitQueue.remove(asking);
      if (limit != null) {
        limit.take(now);
      }
      if (circuit != null && circuit.begin(asking.fresh())) {
        probe = call;
        placeOfNewProbe = asking.fresh() && call.first.delivery.attempt() == 1 ? asking.place() : 0;
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  private @Nullable Waiting next() {
    return circuit == null || circuit.isClosed()
        ? waitQueue.first()
        : waitQueue.probe(circuit.probesNewest());
  }

  /**
   * Takes the first waiting queue whose front can share a call that was admitted.
   *
   * @return null if there is none
   */
  public @Nullable KeyQueue takeWaiting(Predicate<InFlightMessage> shares) {
    lock.lock();
    try {
      Waiting found = waitQueue.find(shares);
      if (found == null) {
        return null;
      }
      waitQueue.remove(found);
      found.call().queue.place = 0;
      return found.call().queue;
    } finally {
      lock.unlock();
    }
  }

  /** The time until the waiting call may start; 0 if it may start now. */
  private long untilStart(Waiting waiting, long now) {
    if (isPaused()) {
      return Circuit.UNKNOWN_WAIT;
    }
    return Math.max(
        limit == null ? 0 : limit.untilNext(now),
        circuit == null ? 0 : circuit.untilNext(now, waiting.fresh()));
  }

  /** Wakes as many queues as could start now. A timer follows, since they may never ask again. */
  private void wakeWaiting() {
    wakeWaiting(false);
  }

  private void wakeWaiting(boolean newestFirst) {
    List<Waiting> woken = new ArrayList<>();
    lock.lock();
    try {
      long now = nanos.getAsLong();
      boolean broken = isBroken();
      int permits = broken ? 1 : limit == null ? Integer.MAX_VALUE : limit.available(now);
      int slots = shared == null ? Integer.MAX_VALUE : shared.available();
      int started = 0;
      for (Waiting next = next(); next != null; next = next()) {
        if (next.call().first.lane.isOpen()) {
          long wait = untilStart(next, now);
          if (wait == 0 && started == permits) {
            wait = broken || limit == null ? PROBE_START_NANOS : limit.untilOneMore();
          } else if (wait == 0 && started == slots && shared != null) {
            shared.await(started);
            wait = SharedConcurrency.OFFERED_FOR.toNanos();
          }
          if (wait > 0) {
            wakeIn(wait);
            break;
          }
          started++;
        }
        woken.add(next);
        waitQueue.remove(next);
      }
    } finally {
      lock.unlock();
    }
    if (newestFirst) {
      Collections.reverse(woken);
    }
    woken.forEach(one -> one.wake().accept(one.call().queue));
  }

  /** A pause and a probe need no timer: their ends wake the wait queue. */
  private void wakeIn(long wait) {
    if (wait == Circuit.UNKNOWN_WAIT) {
      return;
    }
    long delay = Math.max(wait, SHORTEST_WAIT);
    long at = nanos.getAsLong() + delay;
    if (!timerSet || at < wakesAt) {
      timerSet = true;
      wakesAt = at;
      later.after(Duration.ofNanos(delay), () -> timerExpired(at));
    }
  }

  private void timerExpired(long at) {
    lock.lock();
    try {
      if (at != wakesAt) {
        return; // an earlier timer has replaced this one
      }
      timerSet = false;
    } finally {
      lock.unlock();
    }
    wakeWaiting();
  }

  public void pause(String why) {
    lock.lock();
    try {

      Obstacle before = state.paused();
      long since = before == null ? nanos.getAsLong() : before.since();
      state = new State(new Obstacle(why, since), state.broken(), state.open());
      free = false;
    } finally {
      lock.unlock();
    }
  }

  /** Ends a pause, and returns whether there was one. */
  public boolean resume() {
    boolean was;
    lock.lock();
    try {
      was = isPaused();
      if (was) {
        if (circuit != null) {
          circuit.restartWait(nanos.getAsLong());
        }
        state = new State(null, state.broken(), nanos.getAsLong());
        updateFree();
      }
    } finally {
      lock.unlock();
    }
    wakeWaiting();
    return was;
  }

  public boolean isPaused() {
    return state.paused() != null;
  }

  /** Whether the consumer is paused, or its circuit is open. */
  public boolean isHalted() {
    return isPaused() || isBroken();
  }

  /**
   * A call of the handler has ended.
   *
   * @return whether a failure counts against its message: not if an outage may be its cause
   */
  public boolean ended(Call call, @Nullable Throwable failure) {
    releasePermit(call);
    if (call.skipped && limit != null) {
      giveBack(limit);
    }
    if (circuit == null || (failure == null && calm)) {
      return true;
    }
    boolean counts = true;
    boolean changed;
    boolean newestFirst;
    lock.lock();
    try {
      boolean closed = circuit.isClosed();
      // Older messages may be bad, and would open the circuit again before the good ones had run.
      newestFirst = failure == null && probe == call && circuit.probesWithNewest();
      if (failure != null) {
        counts = failed(circuit, call, failure);
      } else if (!call.skipped) {
        failures.succeeded(call);
        circuit.succeeded(probe == call, nanos.getAsLong());
      }
      changed = endProbe(call);
      calm = circuit.isCalm() && failures.isEmpty();
      if (closed != circuit.isClosed()) {
        changed = true;
        circuitChanged(circuit, failure);
        updateFree();
      }
      reportOverdue(circuit);
    } finally {
      lock.unlock();
    }
    if (changed) {
      wakeWaiting(newestFirst);
    }
    return counts;
  }

  /** Releases what an admitted call holds, when it will have no result. */
  public void cancel(Call call) {
    releasePermit(call);
    boolean probed;
    lock.lock();
    try {
      probed = endProbe(call);
    } finally {
      lock.unlock();
    }
    if (probed) {
      wakeWaiting();
    }
  }

  private void giveBack(TokenBucket bucket) {
    lock.lock();
    try {
      bucket.giveBack(nanos.getAsLong());
    } finally {
      lock.unlock();
    }
    wakeWaiting();
  }

  private void releasePermit(Call call) {
    if (shared != null && call.hasPermit) {
      call.hasPermit = false;
      shared.release();
    }
  }

  /** The consumer has stopped, so calls that still run will not report their ends. */
  public void close() {
    if (shared != null) {
      shared.leave();
    }
  }

  /**
   * Ends the probe if this call was it, and returns whether it was. After an inconclusive probe the
   * next one may follow at once.
   */
  private boolean endProbe(Call call) {
    if (circuit == null || probe != call) {
      return false;
    }
    probe = null;
    circuit.wasInconclusive();
    return true;
  }

  private boolean failed(Circuit circuit, Call call, Throwable failure) {
    long now = nanos.getAsLong();
    if (!call.first.lane.isOpen() || !circuit.counts(failure) || circuit.ignoresFailure(now)) {
      return true;
    }
    boolean mayBeOutage = failures.failed(call);
    boolean closed = circuit.isClosed();
    if (closed && !mayBeOutage) {
      return true;
    }
    if (probe == call && placeOfNewProbe > 0) {
      circuit.newMessageFailed(placeOfNewProbe, now);
    }
    boolean counts = circuit.failed(probe == call, failure, now);
    if (closed && circuit.sparesLastAttempt(call, failure)) {
      call.waitIfExcused = circuit.isClosed() ? circuit.waitIfSpared() : Duration.ZERO;
      return false;
    }
    if (!closed && circuit.isClosed()) {
      failures.blameAll();
    } else if (!closed && counts && circuit.probesAgain(call)) {
      waitQueue.reserveFront(call.queue);
    }
    return counts;
  }

  private void reportOverdue(Circuit circuit) {
    if (state.overdue() == circuit.isOverdue()) {
      return;
    }
    state = new State(state.paused(), state.broken(), state.open(), circuit.isOverdue());
    if (state.overdue()) {
      log.warn(
          "{} has had no successful call for {}, and its circuit breaker stays open. {}",
          who,
          Durations.words(circuit.limit()),
          OVERDUE_ADVICE);
    }
  }

  private void circuitChanged(Circuit circuit, @Nullable Throwable failure) {
    long now = nanos.getAsLong();
    if (circuit.isClosed()) {
      state = new State(state.paused(), null, now);
      if (failure == null) {
        log.info("{} continues: a probe was successful", who);
      } else {
        log.warn(
            "{} closed its circuit breaker: no probe has ended the failures with {} within {}, so"
                + " the messages may be bad themselves. They use up their attempts now, as without"
                + " a breaker. If a dependency is down, pause the consumer, and give the breaker a"
                + " longer time before it gives up",
            who,
            failure.getClass().getName(),
            Durations.words(circuit.limit()));
      }
    } else {
      String last = failure == null ? "nothing" : failure.getClass().getName();
      state = new State(state.paused(), new Obstacle(last, now), state.open());
      log.warn(
          "{} opened its circuit breaker after repeated failures of the handler, the last one {}."
              + " Messages wait without using up attempts; the first probe follows in {} ms",
          who,
          last,
          Duration.ofNanos(circuit.untilNext(now, true)).toMillis());
    }
  }

  /** The state for health checks. */
  public State state() {
    return state;
  }
}
