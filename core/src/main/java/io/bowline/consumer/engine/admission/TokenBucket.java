// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import java.util.concurrent.TimeUnit;

/**
 * A rate limit: tokens arrive at a steady rate, and unused ones are kept up to the burst. Any
 * period has at most its share of the rate plus one burst. Pure; not thread-safe.
 */
public final class TokenBucket {
  private static final double SECOND = TimeUnit.SECONDS.toNanos(1);

  /** The burst is the tokens that arrive in this many seconds, but at least 1. */
  private static final double BURST_SHARE = 0.1;

  private final double perNano;
  private final double burst;
  private double tokens;
  private long filledAt;

  /** Creates a bucket that is full at the given time, in nanoseconds. */
  public TokenBucket(double perSecond, long now) {
    perNano = perSecond / SECOND;
    burst = Math.max(1, perSecond * BURST_SHARE);
    tokens = burst;
    filledAt = now;
  }

  double burst() {
    return burst;
  }

  /** The time until a call may start, in nanoseconds; 0 if now. */
  long untilNext(long now) {
    fill(now);
    return tokens >= 1 ? 0 : Math.max(1, (long) Math.ceil((1 - tokens) / perNano));
  }

  /** How many calls may start now. */
  int available(long now) {
    fill(now);
    return (int) tokens;
  }

  /** The time until one more token has arrived, in nanoseconds. */
  long untilOneMore() {
    return (long) Math.ceil((1 - tokens % 1) / perNano);
  }

  /** Takes a token, after {@link #untilNext} was 0. */
  void take(long now) {
    fill(now);
    tokens -= 1;
  }

  /** Returns the token of a call that did not reach the handler. */
  void giveBack(long now) {
    fill(now);
    tokens = Math.min(burst, tokens + 1);
  }

  private void fill(long now) {
    long passed = now - filledAt;
    if (passed > 0) {
      tokens = Math.min(burst, tokens + passed * perNano);
      filledAt = now;
    }
  }
}
