// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import java.util.concurrent.TimeUnit;

/**
 * A rate limit: tokens arrive at a steady rate, and unused ones are kept up to the burst. Any
 * period has at most its share of the rate plus one burst. Pure; not thread-safe.
 */
final class TokenBucket {
  private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

  /** The burst is the tokens that arrive in this many seconds, but at least 1. */
  private static final double BURST_SECONDS = 0.1;

  private final double tokensPerNano;
  private final double burstTokens;
  private double tokens;
  private long lastRefillNanos;

  /** Creates a bucket that is full at the given time, in nanoseconds. */
  TokenBucket(double perSecond, long nowNanos) {
    tokensPerNano = perSecond / NANOS_PER_SECOND;
    burstTokens = Math.max(1, perSecond * BURST_SECONDS);
    tokens = burstTokens;
    lastRefillNanos = nowNanos;
  }

  /** A bucket of another rate with the tokens of this one, so that a change grants no burst. */
  TokenBucket withRate(double perSecond, long nowNanos) {
    refillTokens(nowNanos);
    TokenBucket changed = new TokenBucket(perSecond, nowNanos);
    changed.tokens = Math.min(tokens, changed.burstTokens);
    return changed;
  }

  double burstTokens() {
    return burstTokens;
  }

  /** The time until a call may start, in nanoseconds; 0 if now. */
  long nanosUntilAvailable(long nowNanos) {
    refillTokens(nowNanos);
    return tokens >= 1 ? 0 : Math.max(1, (long) Math.ceil((1 - tokens) / tokensPerNano));
  }

  /** How many calls may start now. */
  int availableTokens(long nowNanos) {
    refillTokens(nowNanos);
    return (int) tokens;
  }

  /** The time until one more token has arrived, in nanoseconds. */
  long nanosUntilNextToken() {
    return (long) Math.ceil((1 - tokens % 1) / tokensPerNano);
  }

  /** Takes a token, after {@link #nanosUntilAvailable} was 0. */
  void takeToken(long nowNanos) {
    refillTokens(nowNanos);
    tokens -= 1;
  }

  /** Returns the token of a call that did not reach the handler. */
  void returnToken(long nowNanos) {
    refillTokens(nowNanos);
    tokens = Math.min(burstTokens, tokens + 1);
  }

  private void refillTokens(long nowNanos) {
    long passed = nowNanos - lastRefillNanos;
    if (passed > 0) {
      tokens = Math.min(burstTokens, tokens + passed * tokensPerNano);
      lastRefillNanos = nowNanos;
    }
  }
}
