// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static io.bowline.rabbitmq.engine.receive.PrefetchTuner.MEASUREMENT_PERIOD_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.rabbitmq.engine.receive.PrefetchTuner.LaneLoad;
import org.junit.jupiter.api.Test;

final class PrefetchTunerTest {
  private final PrefetchTuner rule = new PrefetchTuner(8, 0);

  @Test
  void aBurstOfSlowHandlersIsNotExtrapolated() {
    accept(16);
    assertEquals(16, rule.choosePrefetch(new LaneLoad(8, 8, 1_000, false), 1));
  }

  @Test
  void idleHandlersGetMoreKeys() {
    accept(16);
    assertEquals(
        48, rule.choosePrefetch(new LaneLoad(8, 8, 1_000, true), MEASUREMENT_PERIOD_NANOS - 1));
  }

  @Test
  void idleHandlersAtTheStartOfABacklogGetWhatTheirRateSoFarNeeds() {
    rule.choosePrefetch(new LaneLoad(8, 0, 1_000, true), 10 * MEASUREMENT_PERIOD_NANOS);
    accept(50);
    assertEquals(
        600,
        rule.choosePrefetch(
            new LaneLoad(128, 128, 1_000, true), 10 * MEASUREMENT_PERIOD_NANOS + 1));
    assertEquals(
        300,
        rule.choosePrefetch(
            new LaneLoad(128, 128, 1_000, true),
            10 * MEASUREMENT_PERIOD_NANOS + MEASUREMENT_PERIOD_NANOS / 2));
  }

  @Test
  void fastHandlersReachTheLimitInAFewSteps() {
    accept(5_000);
    assertEquals(64, rule.choosePrefetch(new LaneLoad(8, 8, 1_000, false), 1));
    assertEquals(1_000, rule.choosePrefetch(new LaneLoad(512, 8, 1_000, false), 2));
  }

  @Test
  void onlyALinkThatWasQuickGetsTheLimitInOneStep() {
    accept(100);
    assertEquals(1_000, rule.choosePrefetch(new LaneLoad(8, 8, 1_000, true), 1));
    assertEquals(
        64, rule.choosePrefetch(new LaneLoad(8, 8, 1_000, true), MEASUREMENT_PERIOD_NANOS / 2));
  }

  @Test
  void handlersThatBecameSlowGetLess() {
    LaneLoad full = new LaneLoad(1_000, 1_000, 1_000, false);
    accept(5_000);
    assertEquals(1_000, rule.choosePrefetch(full, MEASUREMENT_PERIOD_NANOS));
    accept(30);
    assertEquals(30, rule.choosePrefetch(full, 2 * MEASUREMENT_PERIOD_NANOS));
  }

  @Test
  void aBurstAfterAQuietTimeKeepsThePrefetch() {
    rule.choosePrefetch(new LaneLoad(1_000, 0, 1_000, true), MEASUREMENT_PERIOD_NANOS);
    rule.choosePrefetch(new LaneLoad(1_000, 0, 1_000, true), 2 * MEASUREMENT_PERIOD_NANOS);
    assertEquals(
        1_000,
        rule.choosePrefetch(
            new LaneLoad(1_000, 1_000, 1_000, false), 3 * MEASUREMENT_PERIOD_NANOS));
  }

  private void accept(int messages) {
    for (int i = 0; i < messages; i++) {
      rule.onAccepted();
    }
  }
}
