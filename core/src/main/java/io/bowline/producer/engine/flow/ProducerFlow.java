// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import io.bowline.producer.engine.flow.AdaptiveLimit.Delays;
import io.bowline.retry.SteadyClock;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits what all lanes together have handed to the transport, since they share a link. Lanes that
 * find no room take turns, one message each. Thread-safe.
 */
public final class ProducerFlow {
  /** The limit at the start: a link of 10 KiB/s carries it within the default confirm timeout. */
  private static final Window INITIAL_LIMIT = new Window(128, 256 << 10);

  /** The lanes of a topic share the initial limit, but each starts with at least this. */
  private static final Window MIN_INITIAL_LANE_LIMIT = new Window(16, 32 << 10);

  /** After so many turns the progress thread does its other work. */
  private static final int MAX_TURNS_PER_TASK = 256;

  final SteadyClock clock;
  final Executor progressExecutor;
  private final Window window;
  private final Delays laneDelays;
  private final AdaptiveLimit limit;

  /** The attempts without an answer. */
  private final LoadCounter inFlight = new LoadCounter();

  private final Queue<LaneFlow> lanesAwaitingTurn = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waitingLanes = new AtomicInteger();
  private final AtomicBoolean turnsPlanned = new AtomicBoolean();

  /**
   * The time of the last {@link #takeProgressSinceCheck}: a coarse clock that costs a confirm
   * nothing.
   */
  private volatile long lastCheckNanos;

  private Progress progressSinceCheck = Progress.NONE;

  /**
   * Confirms of attempts that were in flight at a check.
   *
   * @param oldestAttemptNanos when the oldest of these attempts began
   * @param lastConfirmNanos when the last of the confirms arrived
   */
  public record Progress(long oldestAttemptNanos, long lastConfirmNanos) {
    static final Progress NONE = new Progress(Long.MAX_VALUE, 0);
  }

  /**
   * Starts with the initial limit.
   *
   * @param timeout the confirm timeout, in nanoseconds
   * @param progressExecutor runs the turns of lanes, one at a time
   */
  public ProducerFlow(Window window, long timeout, SteadyClock clock, Executor progressExecutor) {
    this.clock = clock;
    this.progressExecutor = progressExecutor;
    this.window = window;
    limit = new AdaptiveLimit(INITIAL_LIMIT, window, new Delays(timeout, 20, 10));
    // A lane's thresholds are more lenient, so that it can gain its share of a link that others
    // keep busy.
    laneDelays = new Delays(timeout, 5, 3);
  }

  public LaneFlow createLaneFlow(WindowShare share, LaneFlow.Sender sender) {
    Window initial =
        new Window(
            Math.max(
                MIN_INITIAL_LANE_LIMIT.messages(), INITIAL_LIMIT.messages() / share.topicLaneCount),
            Math.max(MIN_INITIAL_LANE_LIMIT.bytes(), INITIAL_LIMIT.bytes() / share.topicLaneCount));
    return new LaneFlow(this, new AdaptiveLimit(initial, window, laneDelays), sender);
  }

  /** Whether a lane needs no turn: there is room, and half of the limit is free if others wait. */
  boolean canSendWithoutTurn() {
    return isContended() ? limit.allowsOneMore(2 * inFlight.get()) : hasRoom();
  }

  boolean isContended() {
    return waitingLanes.get() > 0;
  }

  private boolean hasRoom() {
    return limit.allowsOneMore(inFlight);
  }

  void onAttemptStarted(long load) {
    inFlight.add(load);
  }

  void onAttemptEnded(long load) {
    inFlight.subtract(load);
  }

  /** Whether an attempt that began then was in flight at the last check. */
  boolean beganBeforeLastCheck(long began) {
    return began <= lastCheckNanos;
  }

  /** Adapts to the confirm of an attempt that has {@link #onAttemptEnded}. */
  void onAttemptConfirmed(long began, long now, int size, boolean laneWaits) {
    limit.onConfirm(
        now - began, size, inFlight.get() + Load.ofOneMessage(size), laneWaits || isContended());
    if (beganBeforeLastCheck(began)) {
      recordProgress(began, now);
    }
  }

  private synchronized void recordProgress(long began, long now) {
    progressSinceCheck = new Progress(Math.min(progressSinceCheck.oldestAttemptNanos, began), now);
  }

  void onAttemptFailed(int size) {
    limit.onAttemptFailed(size);
  }

  /** Gives this lane one turn, after those that wait already. */
  void queueForTurn(LaneFlow lane) {
    waitingLanes.incrementAndGet();
    lanesAwaitingTurn.add(lane);
    planTurns();
  }

  /**
   * Schedules the turns of waiting lanes if there is room. Called after each change that may have
   * made room.
   */
  void planTurns() {
    if (!lanesAwaitingTurn.isEmpty() && hasRoom() && turnsPlanned.compareAndSet(false, true)) {
      progressExecutor.execute(this::giveTurns);
    }
  }

  private void giveTurns() {
    turnsPlanned.set(false);
    try {
      for (int i = 0; i < MAX_TURNS_PER_TASK && !lanesAwaitingTurn.isEmpty() && hasRoom(); i++) {
        try {
          lanesAwaitingTurn.remove().takeTurn();
        } finally {
          waitingLanes.decrementAndGet();
        }
      }
    } finally {
      planTurns();
    }
  }

  /** Begins a periodic check; returns the progress since the last one. */
  public synchronized Progress takeProgressSinceCheck(long now) {
    Progress made = progressSinceCheck;
    progressSinceCheck = Progress.NONE;
    lastCheckNanos = now;
    return made;
  }

  /** Lowers an unused limit, given the sum of what {@link LaneFlow#decayUnusedLimit} returned. */
  public void decayUnusedLimit(long peak, long periods) {
    limit.decayUnusedLimit(peak, periods);
    planTurns();
  }

  /** Whether idle time no longer changes the limit. */
  public boolean isAtIdleLimit() {
    return limit.isAtIdleLimit();
  }

  public long limitMessages() {
    return limit.limitMessages();
  }

  public long limitBytes() {
    return limit.limitBytes();
  }
}
