// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

/**
 * A congestion window in messages and bytes, driven by the delay of confirms. The lowest delay is
 * taken as the latency of the link, and the rest as time in a queue. The limit grows while that is
 * a small part of the time left until the confirm timeout, and shrinks when it is a large one.
 * Times are nanoseconds. Thread-safe.
 */
final class AdaptiveInFlightLimit {
  /**
   * A confirm counts as fast if it takes less than the allowed queueing time divided by this
   * number. It then raises the limit by more than its own size.
   */
  private static final int FAST_CONFIRM_DIVISOR = 4;

  private static final int FAST_CONFIRM_GAIN = 3;

  /** With so few messages in flight, no delay is caused by them. */
  private static final int MESSAGES_WITHOUT_QUEUEING = 2;

  /**
   * The size to which a grown in-flight limit shrinks while it is unused. It lets a burst after an
   * idle time be sent in one round trip. If the link has become slow meanwhile, 20 KiB/s carry that
   * much within the default confirm timeout.
   */
  private static final SendWindowLimits MAX_IDLE_LIMIT = new SendWindowLimits(2_048, 512 << 10);

  private final SendWindowLimits initialLimit;
  private final SendWindowLimits maxLimit;
  private final DelayThresholds delayThresholds;
  private volatile double limitMessages;
  private volatile double limitBytes;
  private long baseLatencyNanos = Long.MAX_VALUE;

  /**
   * The thresholds of queueing, as parts of the confirm timeout without the latency.
   *
   * @param growBelowDivisor the limit grows below one part in so many
   * @param shrinkAboveDivisor it shrinks above one part in so many
   */
  record DelayThresholds(long confirmTimeoutNanos, int growBelowDivisor, int shrinkAboveDivisor) {}

  AdaptiveInFlightLimit(
      SendWindowLimits initialLimit, SendWindowLimits maxLimit, DelayThresholds delayThresholds) {
    this.initialLimit =
        new SendWindowLimits(
            Math.min(initialLimit.messages(), maxLimit.messages()),
            Math.min(initialLimit.bytes(), maxLimit.bytes()));
    this.maxLimit = maxLimit;
    this.delayThresholds = delayThresholds;
    limitMessages = this.initialLimit.messages();
    limitBytes = this.initialLimit.bytes();
  }

  /**
   * Whether one more message of any size may join this {@link PackedMessageLoad}; always if it is
   * empty.
   */
  boolean allowsOneMore(long inFlightLoad) {
    return PackedMessageLoad.messages(inFlightLoad) < limitMessages
        && PackedMessageLoad.bytes(inFlightLoad) < limitBytes;
  }

  /**
   * Whether one more message may be in flight. The exact count, which confirming threads write, is
   * read only near the limit.
   */
  boolean allowsOneMore(MessageLoadCounter inFlight) {
    return allowsOneMore(inFlight.upperBound()) || allowsOneMore(inFlight.get());
  }

  /**
   * Raises or lowers the in-flight limit according to how long a confirm took.
   *
   * @param inFlightLoad the {@link PackedMessageLoad} before the confirm
   * @param messagesWait whether messages wait: a limit that is not used proves nothing, and does
   *     not grow
   */
  synchronized void onConfirm(
      long confirmDelayNanos, int bodyBytes, long inFlightLoad, boolean messagesWait) {
    boolean isTooSmallToQueue =
        limitMessages <= MESSAGES_WITHOUT_QUEUEING
            || limitBytes <= (double) MESSAGES_WITHOUT_QUEUEING * bodyBytes;
    baseLatencyNanos =
        Math.min(
            isTooSmallToQueue ? confirmDelayNanos : Math.min(baseLatencyNanos, confirmDelayNanos),
            delayThresholds.confirmTimeoutNanos / 2);
    long timeLeftForQueueingNanos = delayThresholds.confirmTimeoutNanos - baseLatencyNanos;
    long growBelowQueueingNanos = timeLeftForQueueingNanos / delayThresholds.growBelowDivisor;
    long shrinkAboveDelayNanos =
        baseLatencyNanos + timeLeftForQueueingNanos / delayThresholds.shrinkAboveDivisor;
    if (confirmDelayNanos > shrinkAboveDelayNanos) {
      // The ratio is squared, since what is sent now waits behind all that is late already.
      double decreaseInMessages =
          1 - Math.pow((double) shrinkAboveDelayNanos / confirmDelayNanos, 2);
      setLimit(
          Math.min(limitMessages, (double) PackedMessageLoad.messages(inFlightLoad))
              - decreaseInMessages,
          Math.min(limitBytes, (double) PackedMessageLoad.bytes(inFlightLoad))
              - decreaseInMessages * bodyBytes);
    } else if (messagesWait && confirmDelayNanos < baseLatencyNanos + growBelowQueueingNanos) {
      double increaseInMessages =
          confirmDelayNanos < growBelowQueueingNanos / FAST_CONFIRM_DIVISOR ? FAST_CONFIRM_GAIN : 1;
      // Lanes that get no confirms may have more in flight than the limit. This timely confirm
      // shows that they do not congest the link, so the limit is raised above all that is in
      // flight.
      setLimit(
          Math.max(limitMessages, (double) PackedMessageLoad.messages(inFlightLoad))
              + increaseInMessages,
          Math.max(limitBytes, (double) PackedMessageLoad.bytes(inFlightLoad))
              + increaseInMessages * bodyBytes);
    }
  }

  /**
   * Lowers the in-flight limit by the size of a failed attempt, but not below the initial limit. A
   * failure does not show that the link can carry another message.
   */
  synchronized void onAttemptFailed(int bodyBytes) {
    setLimit(
        Math.max(Math.min(limitMessages, initialLimit.messages()), limitMessages - 1),
        Math.max(Math.min(limitBytes, (double) initialLimit.bytes()), limitBytes - bodyBytes));
  }

  /** Starts again with the smallest limit. */
  synchronized void resetToSmallestLimit() {
    setLimit(Math.min(limitMessages, MESSAGES_WITHOUT_QUEUEING), limitBytes);
  }

  /**
   * Halves what was not used, down to {@link #MAX_IDLE_LIMIT}, since the link may have changed.
   * After an idle time a limit below the initial one returns to that.
   *
   * @param peakLoad the highest {@link PackedMessageLoad} since the last call
   * @param periods how often to halve
   */
  synchronized void decayUnusedLimit(long peakLoad, long periods) {
    double keptFraction = Math.pow(0.5, (double) periods);
    double keptMessages = Math.max(idleLimitMessages(), limitMessages * keptFraction);
    double keptBytes = Math.max(idleLimitBytes(), limitBytes * keptFraction);
    if (peakLoad == 0) {
      setLimit(keptMessages, keptBytes);
    } else {
      setLimit(
          Math.min(
              limitMessages, Math.max(keptMessages, 2.0 * PackedMessageLoad.messages(peakLoad))),
          Math.min(limitBytes, Math.max(keptBytes, 2.0 * PackedMessageLoad.bytes(peakLoad))));
    }
  }

  private void setLimit(double newMessages, double newBytes) {
    limitMessages = Math.max(1, Math.min(maxLimit.messages(), newMessages));
    limitBytes = Math.max(1, Math.min((double) maxLimit.bytes(), newBytes));
  }

  /** Whether {@link #decayUnusedLimit} has nothing left to change in an idle time. */
  boolean isAtIdleLimit() {
    return limitMessages == idleLimitMessages() && limitBytes == idleLimitBytes();
  }

  private double idleLimitMessages() {
    return Math.max(initialLimit.messages(), Math.min(limitMessages, MAX_IDLE_LIMIT.messages()));
  }

  private double idleLimitBytes() {
    return Math.max(
        (double) initialLimit.bytes(), Math.min(limitBytes, (double) MAX_IDLE_LIMIT.bytes()));
  }

  long limitMessages() {
    return (long) Math.ceil(limitMessages);
  }

  long limitBytes() {
    return (long) Math.ceil(limitBytes);
  }
}
