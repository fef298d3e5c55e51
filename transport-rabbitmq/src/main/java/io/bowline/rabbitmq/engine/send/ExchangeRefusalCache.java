// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges that refused a message recently, and are not tried for a while: each attempt costs a
 * channel and an error in the broker's log. Stores at most 1000. Thread-safe.
 */
final class ExchangeRefusalCache {
  private static final long VALIDITY_NANOS = Duration.ofSeconds(10).toNanos();
  private static final int MAX_EXCHANGES = 1000;

  private final Map<String, ExchangeRefusal> refusalsByExchange = new ConcurrentHashMap<>();

  private record ExchangeRefusal(String answer, long atNanos) {}

  void recordRefusal(String exchange, String answer, long now) {
    if (refusalsByExchange.size() >= MAX_EXCHANGES) {
      refusalsByExchange.clear();
    }
    refusalsByExchange.put(exchange, new ExchangeRefusal(answer, now));
  }

  /** The broker's refusal within the last 10 s, or null. */
  @Nullable String recentRefusal(String exchange) {
    if (refusalsByExchange.isEmpty()) {
      return null;
    }
    ExchangeRefusal refusal = refusalsByExchange.get(exchange);
    return refusal != null && System.nanoTime() - refusal.atNanos < VALIDITY_NANOS
        ? refusal.answer
        : null;
  }
}
