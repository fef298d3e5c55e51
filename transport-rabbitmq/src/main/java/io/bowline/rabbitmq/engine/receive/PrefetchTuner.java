// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.time.Duration;

/**
 * Chooses the prefetch of a lane: as many messages as its handlers finished in the last 2 to 4 s,
 * so that a message waits about that long. It uses that count instead of a rate, because slow
 * handlers finish in bursts. It extrapolates only at the start of a backlog, while handlers are
 * idle. Pure; times are nanoseconds of a monotonic clock.
 */
final class PrefetchTuner {
  static final long MEASUREMENT_PERIOD_NANOS = Duration.ofSeconds(2).toNanos();

  /** Multiplies the prefetch while handlers are idle, since more messages may bring more keys. */
  private static final int IDLE_HANDLERS_GROWTH_FACTOR = 3;

  /**
   * At the start of a backlog, the count of finished messages is extrapolated to a whole
   * measurement period by at most this factor, since the first messages may be quicker than the
   * rest.
   */
  private static final int MAX_EXTRAPOLATION_FACTOR = 4;

  /**
   * Limits one increase of the prefetch, so that a slow link is not filled with more than it
   * carries in time. A rate that was measured within the first moments of a backlog shows that the
   * link is not slow.
   */
  private static final int MAX_GROWTH_FACTOR = 8;

  private final int minPrefetch;
  private long periodStartNanos;
  private long busySinceNanos;
  private int acceptedInPeriod;
  private int acceptedInPreviousPeriod;
  private int minUnsettledInPeriod;
  private int minUnsettledInPreviousPeriod;
  private boolean handlersIdleInPeriod;
  private boolean handlersIdleInPreviousPeriod;

  /**
   * The state of a lane.
   *
   * @param prefetch that of the present consumer
   * @param unsettled unsettled messages, including those of earlier consumers
   * @param maxPrefetch the largest prefetch that the limits allow now
   * @param handlersIdle whether some handlers have no work
   */
  record LaneLoad(int prefetch, int unsettled, int maxPrefetch, boolean handlersIdle) {}

  /**
   * @param minPrefetch the prefetch without a measured rate
   */
  PrefetchTuner(int minPrefetch, long now) {
    this.minPrefetch = minPrefetch;
    this.periodStartNanos = now;
    this.busySinceNanos = now;
  }

  /** Counts a message that a handler has finished. */
  void onAccepted() {
    acceptedInPeriod++;
  }

  /** The prefetch that the lane should have: the present one, unless it is far off. */
  int choosePrefetch(LaneLoad load, long now) {
    recordLoad(load, now);
    long recent = (long) acceptedInPeriod + acceptedInPreviousPeriod;
    busySinceNanos = recent == 0 && load.unsettled == 0 ? now : busySinceNanos;
    long scale =
        Math.max(
            1,
            Math.min(
                MAX_EXTRAPOLATION_FACTOR,
                MEASUREMENT_PERIOD_NANOS / Math.max(1, now - busySinceNanos)));
    long needed = load.handlersIdle ? recent * scale * IDLE_HANDLERS_GROWTH_FACTOR : recent;
    long wider = Math.min(load.maxPrefetch, Math.max(minPrefetch, needed));
    boolean lastStep = wider == load.maxPrefetch && 4 * wider > 5L * load.prefetch;
    if (wider >= 2L * load.prefetch || lastStep) {
      boolean quick = load.handlersIdle && scale == MAX_EXTRAPOLATION_FACTOR;
      return (int) (quick ? wider : Math.min(wider, (long) MAX_GROWTH_FACTOR * load.prefetch));
    }
    long narrower =
        Math.max(
            minPrefetch,
            handlersIdleInPeriod || handlersIdleInPreviousPeriod
                ? recent * IDLE_HANDLERS_GROWTH_FACTOR
                : recent);
    // Few finished messages show slow handlers only if the handlers had work for a whole
    // measurement period.
    boolean busy =
        2L * Math.min(minUnsettledInPeriod, minUnsettledInPreviousPeriod) >= load.prefetch;
    return busy && 2 * narrower < load.prefetch && narrower <= load.maxPrefetch
        ? (int) narrower
        : load.prefetch;
  }

  private void recordLoad(LaneLoad load, long now) {
    long elapsed = now - periodStartNanos;
    if (elapsed >= MEASUREMENT_PERIOD_NANOS) {
      boolean adjacent = elapsed < 2 * MEASUREMENT_PERIOD_NANOS;
      acceptedInPreviousPeriod = adjacent ? acceptedInPeriod : 0;
      minUnsettledInPreviousPeriod = adjacent ? minUnsettledInPeriod : 0;
      handlersIdleInPreviousPeriod = handlersIdleInPeriod;
      acceptedInPeriod = 0;
      minUnsettledInPeriod = load.unsettled;
      handlersIdleInPeriod = false;
      periodStartNanos = now;
    }
    minUnsettledInPeriod = Math.min(minUnsettledInPeriod, load.unsettled);
    handlersIdleInPeriod |= load.handlersIdle;
  }
}
