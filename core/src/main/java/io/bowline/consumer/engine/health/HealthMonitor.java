// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.admission.Gate.Obstacle;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.handling.Deferral;
import io.bowline.consumer.engine.health.HealthSnapshot.Fenced;
import io.bowline.consumer.engine.health.HealthSnapshot.Flow;
import io.bowline.consumer.engine.health.HealthSnapshot.Phase;
import io.bowline.consumer.engine.held.Call;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Capabilities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the state of a consumer, evaluates its health, and logs once a minute while it is stuck.
 * Handler threads report calls, the polling thread everything else; any thread may ask.
 */
public final class HealthMonitor {
  private static final Logger log = LoggerFactory.getLogger(HealthMonitor.class);
  private static final long LONGEST_PERIOD = Duration.ofSeconds(1).toNanos();
  private static final long SHORTEST_PERIOD = Duration.ofMillis(5).toNanos();

  private static final long LOSSES_WITHIN = Duration.ofMinutes(10).toNanos();
  private static final int MOST_LOSSES = 100;
  private static final int MOST_FAILURE_CHARS = 500;

  private final String who;
  private final long period;
  private final HealthRules diagnosis;
  private final LongSupplier nanos;
  private final Gate gate;
  private final Supplier<List<String>> outside;
  private final AtomicInteger failures = new AtomicInteger();

  /** Messages of parked keys that were dead-lettered since the last successful call. */
  private final AtomicInteger followers = new AtomicInteger();

  private volatile Failure lastFailure = new Failure("", null);
  private volatile @Nullable Obstacle postponed;
  private final HeldMessageScan sweep = new HeldMessageScan();
  private Supplier<List<InFlightMessage>> ofOtherSources = List::of;
  private BooleanSupplier anyWaitsOutside = () -> false;
  private final WaitingLanes waitingLanes;
  private final OncePerMinute warnings = new OncePerMinute();

  private volatile @Nullable Health otherDeath;

  /** The state of the polling thread. Only that thread writes this field and the following ones. */
  private volatile Phase phase = Phase.WORKING;

  private volatile String trouble = "";
  private volatile long polled;
  private volatile long triedToJoin;
  private volatile long settledAt;
  private volatile HealthSnapshot.Held held = HealthSnapshot.Held.NOTHING;

  private volatile Flow flow = Flow.FREE;

  /** When lanes were lost recently; replaced, never changed. */
  private volatile List<Long> losses = List.of();

  private volatile int heldMessages;
  private volatile long heldBytes;
  private String brokeBy = "";
  private long settled;
  private long heldSince;
  private long sweptAt;

  /** The status at the last {@link #check}, which alone writes it. */
  private Status last = Status.UP;

  private record Failure(String type, @Nullable String store) {}

  /**
   * Creates the monitor of one consumer.
   *
   * @param who names the consumer in the log
   * @param stuckAfter in nanoseconds
   * @param pace the time of two calls under a rate limit, in nanoseconds; otherwise 0
   * @param outside what is wrong with the broker's connections and the stores, a sentence each;
   *     called by any thread
   */
  public HealthMonitor(
      String who,
      long stuckAfter,
      long pace,
      int concurrency,
      LongSupplier nanos,
      Gate gate,
      Supplier<List<String>> outside) {
    this.waitingLanes = new WaitingLanes(concurrency, sweep);
    this.who = who;
    this.nanos = nanos;
    this.gate = gate;
    this.outside = outside;
    diagnosis = new HealthRules(stuckAfter, pace);
    period = Math.max(SHORTEST_PERIOD, Math.min(stuckAfter / 4, LONGEST_PERIOD));
    long now = nanos.getAsLong();
    polled = now;
    settledAt = now;
    heldSince = now;
    sweptAt = now;
  }

  /**
   * Watches messages that do not come from the broker; called before the consumer starts.
   *
   * @param current those that are being handled
   * @param anyWaits whether there are any, also outside this member
   */
  public void watch(Supplier<List<InFlightMessage>> current, BooleanSupplier anyWaits) {
    this.ofOtherSources = current;
    this.anyWaitsOutside = anyWaits;
  }

  /** How long a message may fail before that is reported. */
  public static Duration standstill(long stuckAfterNanos) {
    return Duration.ofNanos(HealthRules.standstill(stuckAfterNanos));
  }

  public Duration period() {
    return Duration.ofNanos(period);
  }

  /** A call of the handler starts on this thread. */
  public void began(Call call) {
    call.step();
  }

  public void ended(Call call, @Nullable Throwable failure) {
    call.step();
    if (failure == null) {
      // A skipped message shows nothing, unless it is one of those that have failed.
      if (call.skipped && call.first.attempts.isFresh()) {
        return;
      }
      if (failures.get() != 0) {
        failures.set(0);
        postponed = null;
      }
      if (followers.get() != 0) {
        followers.set(0);
      }
    } else if (call.first.lane.isOpen() && !(failure instanceof ClaimBusy)) {
      String store = failure instanceof Deferral deferral ? deferral.failedStore() : null;
      Throwable cause = store == null ? null : failure.getCause();
      String type = failure.getClass().getName();
      lastFailure =
          new Failure(cause == null ? type : cause.getClass().getName() + " (" + type + ")", store);
      postponed = failure instanceof Postponed later ? postponed(later) : null;
      failures.incrementAndGet();
    }
  }

  /** A message is dead-lettered without a call, since its key is parked. */
  public void followsParkedKey() {
    followers.incrementAndGet();
  }

  private List<String> otherReasons() {
    List<String> reasons = new ArrayList<>(outside.get());
    int inARow = followers.get();
    if (inARow >= HealthRules.MANY_FAILURES) {
      reasons.add(
          "the last "
              + inARow
              + " messages all became dead letters, because their keys are parked. Fix the cause,"
              + " and unpark the keys");
    }
    return reasons;
  }

  private Obstacle postponed(Postponed failure) {
    Throwable cause = failure.getCause();
    String why = (cause == null ? failure : cause).getClass().getName();
    Obstacle before = postponed;
    return new Obstacle(why, before == null ? nanos.getAsLong() : before.since());
  }

  /**
   * An iteration of the polling thread is done; returns whether the messages in memory were
   * checked.
   */
  public boolean polled(HeldMessages memory, long settledSoFar, Subscription subscription) {
    long now = nanos.getAsLong();
    polled = now;
    boolean fresh = phase != Phase.WORKING;
    phase = Phase.WORKING;
    if (settledSoFar != settled) {
      settled = settledSoFar;
      settledAt = now;
    }
    heldMessages = memory.messages();
    heldBytes = memory.bytes();
    if (fresh || memory.messages() == 0) {
      heldSince = now;
    }
    if (now - sweptAt < period) {
      return false;
    }
    sweptAt = now;
    if (postponed != null && memory.messages() == 0 && !anyWaitsOutside.getAsBoolean()) {
      // Other members have the postponed messages now, so no call here will end the report.
      postponed = null;
      failures.set(0);
    }
    sweep.leaves(memory.takeLeft());
    held = sweep.over(memory, ofOtherSources.get(), heldSince, now);
    flow =
        new Flow(
            waitingLanes.over(
                memory,
                Capabilities.lanePausing(subscription)::laneLimit,
                subscription.capability(Prefetching.class).isPresent(),
                now),
            subscription.readFailure().map(why -> unreadable(why, now)).orElse(null),
            fenced(Capabilities.lanePausing(subscription).fencedLanes(), now));
    return true;
  }

  private Map<Integer, Fenced> fenced(Map<Integer, Integer> parents, long now) {
    Map<Integer, Fenced> fenced = new TreeMap<>();
    parents.forEach(
        (lane, parent) -> {
          Fenced before = flow.fenced().get(lane);
          fenced.put(lane, new Fenced(parent, before == null ? now : before.since()));
        });
    return fenced;
  }

  /** How many lanes waited at a fence at the last check. */
  public int fencedLanes() {
    return flow.fenced().size();
  }

  private Obstacle unreadable(String why, long now) {
    Obstacle before = flow.unreadable();
    return new Obstacle(why, before == null ? now : before.since());
  }

  /** An attempt to join the group again has failed. */
  public void joinFailed(Throwable failure) {
    if (phase == Phase.WORKING) {
      brokeBy = described(failure);
      trouble = brokeBy;
      phase = Phase.JOINING;
    } else {
      trouble = brokeBy + ", the last attempt to join failed by " + described(failure);
    }
    triedToJoin = nanos.getAsLong();
  }

  /** Messages in memory after the last iteration. */
  public int heldMessages() {
    return heldMessages;
  }

  /** The bytes of the messages in memory, with keys and headers. */
  public long heldBytes() {
    return heldBytes;
  }

  public void lostLanes() {
    List<Long> all = new ArrayList<>(losses);
    all.add(nanos.getAsLong());
    losses = List.copyOf(all.subList(Math.max(0, all.size() - MOST_LOSSES), all.size()));
  }

  /** The subscription failed; its messages were dropped. */
  public void broke(Throwable failure, HeldMessages memory) {
    brokeBy = described(failure);
    trouble = brokeBy;
    triedToJoin = nanos.getAsLong();
    phase = Phase.JOINING;
    sweep.leaves(memory.takeLeft());
    holdsNothing();
  }

  /** The polling thread is alive, and stays out of the group on purpose. */
  public void standsBy() {
    polled = nanos.getAsLong();
    phase = Phase.WORKING;
    holdsNothing();
  }

  private void holdsNothing() {
    flow = Flow.FREE;
    held = HealthSnapshot.Held.NOTHING;
    heldMessages = 0;
    heldBytes = 0;
    settled = 0;
  }

  /**
   * Names the class of a failure. Only a transport's message is added, since only that is known to
   * contain no secret.
   */
  private static String described(Throwable failure) {
    String type = failure.getClass().getName();
    return failure instanceof TransportException
        ? type
            + " ("
            + UserText.shown(String.valueOf(failure.getMessage()), MOST_FAILURE_CHARS)
            + ")"
        : type;
  }

  public void closing() {
    if (phase != Phase.DIED) {
      phase = Phase.CLOSING;
    }
  }

  /** The consumer is closed; if its thread had died, that stays visible. */
  public void closed() {
    if (phase != Phase.DIED) {
      phase = Phase.CLOSED;
    }
  }

  /** The polling thread was terminated by an unexpected exception. */
  public void died(Throwable failure) {
    trouble = failure.getClass().getName();
    phase = Phase.DIED;
  }

  /** Another thread that the consumer needs was terminated by an unexpected exception. */
  public void otherThreadDied(String thread, Throwable failure) {
    otherDeath = HealthRules.died(thread, failure.getClass().getName());
  }

  public Health health() {
    Health death = otherDeath;
    if (death != null && phase != Phase.CLOSED) {
      return death;
    }
    long now = nanos.getAsLong();
    long recent = losses.stream().filter(at -> now - at <= LOSSES_WITHIN).count();
    Failure latest = lastFailure;
    HealthSnapshot snapshot =
        new HealthSnapshot(
            new HealthSnapshot.Loop(phase, polled, triedToJoin, settledAt, trouble),
            held,
            new HealthSnapshot.Calls(failures.get(), latest.type, latest.store, postponed),
            gateState(),
            otherReasons(),
            flow,
            (int) recent);
    return diagnosis.of(snapshot, now);
  }

  /** A circuit stays open without messages to probe with, but then it holds nothing back. */
  private Gate.State gateState() {
    Gate.State state = gate.state();
    boolean idle = failures.get() == 0 && heldMessages == 0 && !anyWaitsOutside.getAsBoolean();
    return idle ? new Gate.State(state.paused(), null, state.open()) : state;
  }

  private boolean isNews(Status status) {
    return status != last && (last == Status.STUCK || warnings.allows(status.name()));
  }

  /** Logs changes of the status, and once a minute that it is STUCK. */
  public synchronized void check() {
    Health now = health();
    if (now.status() == Status.STUCK && warnings.allows("stuck")) {
      log.warn("{} is STUCK: {}", who, now.reason());
    } else if (now.status() == Status.DEGRADED && !flow.lanes().isEmpty()) {
      if (warnings.allows("lanes")) {
        log.warn("{} is DEGRADED: {}. Logged at most once a minute", who, now.reason());
      }
    } else if (now.status() != Status.STUCK && isNews(now.status())) {
      log.info("{} is {} {}", who, now.status(), now.reason());
    }
    last = now.status();
  }
}
