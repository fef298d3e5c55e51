// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Limits what one lane has handed to the transport. Only its own confirms raise its limit, so a
 * dead lane takes no more of the {@link ProducerFlow}. One message may always be in flight, so dead
 * lanes cannot stop this one, and its confirms raise the limit of the producer above what those
 * hold. Guarded by the lock of its lane, except where noted.
 */
public final class LaneFlow {
  private final ProducerFlow producer;
  private final AdaptiveLimit limit;
  private final Sender sender;

  /** The {@link Load} of the attempts without an answer. */
  private final LoadCounter inFlight = new LoadCounter();

  private final AtomicBoolean wakePlanned = new AtomicBoolean();
  private volatile boolean waits;
  private volatile boolean confirmedLately;
  private long lastConfirm;
  private long peak;
  private boolean awaitsTurn;
  private boolean hasTurn;

  /** The lane, as its flow calls it on the progress thread. */
  public interface Sender {
    /** Locks the lane, runs this, and hands over waiting messages as far as they may go. */
    void resume(Runnable first);
  }

  LaneFlow(ProducerFlow producer, AdaptiveLimit limit, Sender sender) {
    this.producer = producer;
    this.limit = limit;
    this.sender = sender;
  }

  /** Whether a message may be handed over now. */
  public boolean isOpen() {
    return limit.allows(inFlight) && (producer.isOpen() || inFlight.get() == 0);
  }

  /** Whether a waiting message may be handed over; if not, the lane is resumed when it may. */
  public boolean claim() {
    if (!limit.allows(inFlight)) {
      return false;
    }
    if (hasTurn || isOpen()) {
      return true;
    }
    if (!awaitsTurn) {
      awaitsTurn = true;
      producer.awaitTurn(this);
    }
    return false;
  }

  void takeTurn() {
    sender.resume(
        () -> {
          awaitsTurn = false;
          hasTurn = true;
        });
  }

  /**
   * Records that messages wait. It must precede {@link #claim}, because the thread of an answer
   * checks in the opposite order.
   */
  public void startWaiting() {
    if (!waits) {
      waits = true;
    }
  }

  /** The lane has handed over what it may; a turn that it did not use is over. */
  public void resumed(boolean stillWaits) {
    hasTurn = false;
    if (waits && !stillWaits) {
      waits = false;
    }
  }

  /** Counts an attempt that begins. */
  public void handedOver(int size) {
    long load = Load.of(size);
    // Fields are written only if they change: the confirming thread reads their cache line.
    if (hasTurn) {
      hasTurn = false;
    }
    inFlight.add(load);
    if (Load.max(peak, inFlight.atMost()) != peak) {
      long highest = Load.max(peak, inFlight.get());
      if (highest != peak) {
        peak = highest;
      }
    }
    producer.handedOver(load);
  }

  /** Notes a confirm of any attempt, for {@link #lastConfirm}. Needs no lock. */
  public void noteConfirm() {
    if (!confirmedLately) {
      confirmedLately = true;
    }
  }

  /** Frees the room of a confirmed attempt, and adapts the limits. Needs no lock. */
  public void confirmed(int size, long began) {
    free(size);
    boolean wanted = waits;
    // A fast confirm changes no limit unless messages wait, so the clock is not read for it.
    if (wanted || producer.isContended() || producer.wasChecked(began)) {
      long now = producer.clock.nanos();
      limit.confirmed(now - began, size, inFlight.get() + Load.of(size), wanted);
      producer.confirmed(began, now, size, wanted);
      roomFreed();
    }
  }

  /** Lowers the limits by the size of a failed attempt. */
  public void failed(int size) {
    limit.failed(size);
    producer.failed(size);
  }

  /** Frees the room of an attempt without a confirm of its own. Needs no lock. */
  public void ended(int size) {
    free(size);
    roomFreed();
  }

  private void free(int size) {
    long load = Load.of(size);
    producer.ended(load);
    inFlight.subtract(load);
  }

  private void roomFreed() {
    producer.planTurns();
    if (waits) {
      wake();
    }
  }

  /** Resumes the lane on the progress thread. Needs no lock. */
  public void wake() {
    if (wakePlanned.compareAndSet(false, true)) {
      producer.progress.execute(() -> sender.resume(() -> wakePlanned.set(false)));
    }
  }

  /** Starts slowly, after a pause. */
  public void restart() {
    limit.restart();
  }

  /** When the last confirm arrived, as exact as the time between two calls; 0 for never. */
  public long lastConfirm(long now) {
    if (confirmedLately) {
      confirmedLately = false;
      lastConfirm = now;
    }
    return lastConfirm;
  }

  /** Lowers an unused limit; returns the highest {@link Load} since the last call. */
  public long age(long periods) {
    long highest = peak;
    peak = inFlight.get();
    limit.age(highest, periods);
    return highest;
  }

  /** Whether idle time no longer changes the limit. Needs no lock. */
  public boolean isRested() {
    return limit.isRested();
  }
}
