// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.time.Duration;

/**
 * Chooses the prefetch of a lane: as many messages as its handlers finished in the last 2 to 4 s,
 * so that a message waits about that long. It counts, because slow handlers finish in bursts. Only
 * while handlers are idle at the start of a backlog does it extrapolate, from that start. Pure;
 * times are nanoseconds of a monotonic clock.
 */
final class PrefetchRule {
  static final long PERIOD = Duration.ofSeconds(2).toNanos();

  /** Multiplies the prefetch while handlers are idle, since more messages may bring more keys. */
  private static final int IDLE_FACTOR = 3;

  /** Limits the extrapolation, since the first messages may be quicker than the rest. */
  private static final int MOST_EXTRAPOLATION = 4;

  /**
   * Limits one increase of the prefetch, so that a slow link is not filled with more than it
   * carries in time. A rate that was measured within the first moments of a backlog shows that the
   * link is not slow.
   */
  private static final int MOST_GROWTH = 8;

  private final int least;
  private long periodStart;
  private long busySince;
  private int accepted;
  private int acceptedBefore;
  private int fewestHeld;
  private int fewestHeldBefore;
  private boolean idleInPeriod;
  private boolean idleBefore;

  /**
   * The state of a lane.
   *
   * @param prefetch that of the present consumer
   * @param held unsettled messages, including those of earlier consumers
   * @param most the largest prefetch that the limits allow now
   * @param idle whether some handlers have no work
   */
  record Load(int prefetch, int held, int most, boolean idle) {}

  /**
   * @param least the prefetch without a measured rate
   */
  PrefetchRule(int least, long now) {
    this.least = least;
    this.periodStart = now;
    this.busySince = now;
  }

  /** Counts a message that a handler has finished. */
  void accepted() {
    accepted++;
  }

  /** The prefetch that the lane should have: the present one, unless it is far off. */
  int prefetch(Load load, long now) {
    observe(load, now);
    long recent = (long) accepted + acceptedBefore;
    busySince = recent == 0 && load.held == 0 ? now : busySince;
    long scale = Math.max(1, Math.min(MOST_EXTRAPOLATION, PERIOD / Math.max(1, now - busySince)));
    long needed = load.idle ? recent * scale * IDLE_FACTOR : recent;
    long wider = Math.min(load.most, Math.max(least, needed));
    boolean lastStep = wider == load.most && 4 * wider > 5L * load.prefetch;
    if (wider >= 2L * load.prefetch || lastStep) {
      boolean quick = load.idle && scale == MOST_EXTRAPOLATION;
      return (int) (quick ? wider : Math.min(wider, (long) MOST_GROWTH * load.prefetch));
    }
    long narrower = Math.max(least, idleInPeriod || idleBefore ? recent * IDLE_FACTOR : recent);
    // A low count says nothing about the handlers unless they had work for a whole period.
    boolean busy = 2L * Math.min(fewestHeld, fewestHeldBefore) >= load.prefetch;
    return busy && 2 * narrower < load.prefetch && narrower <= load.most
        ? (int) narrower
        : load.prefetch;
  }

  private void observe(Load load, long now) {
    long elapsed = now - periodStart;
    if (elapsed >= PERIOD) {
      boolean adjacent = elapsed < 2 * PERIOD;
      acceptedBefore = adjacent ? accepted : 0;
      fewestHeldBefore = adjacent ? fewestHeld : 0;
      idleBefore = idleInPeriod;
      accepted = 0;
      fewestHeld = load.held;
      idleInPeriod = false;
      periodStart = now;
    }
    fewestHeld = Math.min(fewestHeld, load.held);
    idleInPeriod |= load.idle;
  }
}
