// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Reads from subscriptions, patiently. */
public final class Reading {
  public static final LaneListener ANY_LANE =
      new LaneListener() {
        @Override
        public void assigned(Set<Integer> lanes) {}

        @Override
        public void revoking(Set<Integer> lanes) {}

        @Override
        public void lost(Set<Integer> lanes) {}
      };

  private Reading() {}

  /** Polls and accepts until enough came. */
  public static List<Delivery> receive(Subscription from, Predicate<List<Delivery>> enough) {
    List<Delivery> got = new ArrayList<>();
    Patience.until(
        "enough messages came",
        () -> {
          if (!enough.test(got)) {
            for (Delivery delivery : from.poll(50, Duration.ofMillis(200))) {
              assertTrue(from.accept(delivery));
              got.add(delivery);
            }
          }
          return enough.test(got);
        },
        () -> got);
    return got;
  }

  public static String text(Delivery delivery) {
    return new String(delivery.body(), UTF_8);
  }
}
