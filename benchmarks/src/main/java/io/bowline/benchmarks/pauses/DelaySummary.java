// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import io.bowline.benchmarks.pauses.OrderLedger.Effect;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;

/**
 * The delays of one event, in seconds.
 *
 * @param behindSlowCall those of the slow order, and of those that keep their order with it
 */
record DelaySummary(List<Double> healthy, List<Double> behindSlowCall) {
  private static final double LATE_SECONDS = 2;

  /** Orders wait for a slow one of their customer, and on RocketMQ for one of their queue. */
  static DelaySummary of(List<Effect> effects, OptionalInt slowOrder, String broker) {
    Function<Effect, String> orderedBy =
        broker.equals("rocketmq") ? DelaySummary::rocketQueueOf : Effect::customer;
    int slowId = slowOrder.orElse(-1);
    Optional<String> blocked =
        effects.stream().filter(each -> each.order() == slowId).findAny().map(orderedBy);
    DelaySummary summary = new DelaySummary(new ArrayList<>(), new ArrayList<>());
    for (Effect each : effects) {
      boolean behind = blocked.filter(orderedBy.apply(each)::equals).isPresent();
      (behind ? summary.behindSlowCall : summary.healthy).add(each.delaySeconds());
    }
    return summary;
  }

  private static String rocketQueueOf(Effect effect) {
    return effect.position().replaceFirst("@.*", "");
  }

  /** The cells for the number of orders, the longest delay, the late share and the rest. */
  String toCells() {
    long late = healthy.stream().filter(delay -> delay > LATE_SECONDS).count();
    return String.format(
        Locale.ROOT,
        "%d | %s | %.1f %% | %s",
        healthy.size(),
        formatLongest(healthy),
        100.0 * late / healthy.size(),
        behindSlowCall.isEmpty()
            ? "none"
            : behindSlowCall.size() + ", up to " + formatLongest(behindSlowCall));
  }

  private static String formatLongest(List<Double> delays) {
    return String.format(
        Locale.ROOT, "%.1f s", delays.stream().max(Double::compare).orElse(Double.NaN));
  }
}
