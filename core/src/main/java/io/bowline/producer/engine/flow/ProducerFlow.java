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
  private static final Window INITIAL = new Window(128, 256 << 10);

  /** The lanes of a topic share the initial limit, but each starts with at least this. */
  private static final Window LEAST_OF_LANE = new Window(16, 32 << 10);

  /** After so many turns the progress thread does its other work. */
  private static final int TURNS_AT_ONCE = 256;

  final SteadyClock clock;
  final Executor progress;
  private final Window window;
  private final Delays laneDelays;
  private final AdaptiveLimit limit;

  /** The attempts without an answer. */
  private final LoadCounter inFlight = new LoadCounter();

  private final Queue<LaneFlow> turns = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waitingLanes = new AtomicInteger();
  private final AtomicBoolean turnsPlanned = new AtomicBoolean();

  /** The time of the last {@link #check}: a coarse clock that costs a confirm nothing. */
  private volatile long checkedAt;

  private Progress sinceCheck = Progress.NONE;

  /**
   * Confirms of attempts that were in flight at a check.
   *
   * @param oldest when the oldest of these attempts began
   * @param at when the last of the confirms arrived
   */
  public record Progress(long oldest, long at) {
    static final Progress NONE = new Progress(Long.MAX_VALUE, 0);
  }

  /**
   * Starts with the initial limit.
   *
   * @param timeout the confirm timeout, in nanoseconds
   * @param progress runs the turns of lanes, one at a time
   */
  public ProducerFlow(Window window, long timeout, SteadyClock clock, Executor progress) {
    this.clock = clock;
    this.progress = progress;
    this.window = window;
    limit = new AdaptiveLimit(INITIAL, window, new Delays(timeout, 20, 10));
    // A lane's thresholds are more lenient, so that it can gain its share of a link that others
    // keep busy.
    laneDelays = new Delays(timeout, 5, 3);
  }

  public LaneFlow lane(WindowShare share, LaneFlow.Sender sender) {
    Window initial =
        new Window(
            Math.max(LEAST_OF_LANE.messages(), INITIAL.messages() / share.lanes),
            Math.max(LEAST_OF_LANE.bytes(), INITIAL.bytes() / share.lanes));
    return new LaneFlow(this, new AdaptiveLimit(initial, window, laneDelays), sender);
  }

  /** Whether a lane needs no turn: there is room, and half of the limit is free if others wait. */
  boolean isOpen() {
    return isContended() ? limit.allows(2 * inFlight.get()) : hasRoom();
  }

  boolean isContended() {
    return waitingLanes.get() > 0;
  }

  private boolean hasRoom() {
    return limit.allows(inFlight);
  }

  void handedOver(long load) {
    inFlight.add(load);
  }

  void ended(long load) {
    inFlight.subtract(load);
  }

  /** Whether an attempt that began then was in flight at the last check. */
  boolean wasChecked(long began) {
    return began <= checkedAt;
  }

  /** Adapts to the confirm of an attempt that has {@link #ended}. */
  void confirmed(long began, long now, int size, boolean laneWaits) {
    limit.confirmed(now - began, size, inFlight.get() + Load.of(size), laneWaits || isContended());
    if (wasChecked(began)) {
      progressed(began, now);
    }
  }

  private synchronized void progressed(long began, long now) {
    sinceCheck = new Progress(Math.min(sinceCheck.oldest, began), now);
  }

  void failed(int size) {
    limit.failed(size);
  }

  /** Gives this lane one turn, after those that wait already. */
  void awaitTurn(LaneFlow lane) {
    waitingLanes.incrementAndGet();
    turns.add(lane);
    planTurns();
  }

  /**
   * Schedules the turns of waiting lanes if there is room. Called after each change that may have
   * made room.
   */
  void planTurns() {
    if (!turns.isEmpty() && hasRoom() && turnsPlanned.compareAndSet(false, true)) {
      progress.execute(this::giveTurns);
    }
  }

  private void giveTurns() {
    turnsPlanned.set(false);
    try {
      for (int i = 0; i < TURNS_AT_ONCE && !turns.isEmpty() && hasRoom(); i++) {
        try {
          turns.remove().takeTurn();
        } finally {
          waitingLanes.decrementAndGet();
        }
      }
    } finally {
      planTurns();
    }
  }

  /** Begins a periodic check; returns the progress since the last one. */
  public synchronized Progress check(long now) {
    Progress made = sinceCheck;
    sinceCheck = Progress.NONE;
    checkedAt = now;
    return made;
  }

  /** Lowers an unused limit, given the sum of what {@link LaneFlow#age} returned. */
  public void age(long peak, long periods) {
    limit.age(peak, periods);
    planTurns();
  }

  /** Whether idle time no longer changes the limit. */
  public boolean isRested() {
    return limit.isRested();
  }

  public long limitMessages() {
    return limit.messages();
  }

  public long limitBytes() {
    return limit.bytes();
  }
}
