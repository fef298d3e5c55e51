// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static io.bowline.rabbitmq.engine.receive.PrefetchRule.PERIOD;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.rabbitmq.engine.receive.PrefetchRule.Load;
import org.junit.jupiter.api.Test;

final class PrefetchRuleTest {
  private final PrefetchRule rule = new PrefetchRule(8, 0);

  @Test
  void aBurstOfSlowHandlersIsNotExtrapolated() {
    accept(16);
    assertEquals(16, rule.prefetch(new Load(8, 8, 1_000, false), 1));
  }

  @Test
  void idleHandlersGetMoreKeys() {
    accept(16);
    assertEquals(48, rule.prefetch(new Load(8, 8, 1_000, true), PERIOD - 1));
  }

  @Test
  void idleHandlersAtTheStartOfABacklogGetWhatTheirRateSoFarNeeds() {
    rule.prefetch(new Load(8, 0, 1_000, true), 10 * PERIOD);
    accept(50);
    assertEquals(600, rule.prefetch(new Load(128, 128, 1_000, true), 10 * PERIOD + 1));
    assertEquals(300, rule.prefetch(new Load(128, 128, 1_000, true), 10 * PERIOD + PERIOD / 2));
  }

  @Test
  void fastHandlersReachTheLimitInAFewSteps() {
    accept(5_000);
    assertEquals(64, rule.prefetch(new Load(8, 8, 1_000, false), 1));
    assertEquals(1_000, rule.prefetch(new Load(512, 8, 1_000, false), 2));
  }

  @Test
  void onlyALinkThatWasQuickGetsTheLimitInOneStep() {
    accept(100);
    assertEquals(1_000, rule.prefetch(new Load(8, 8, 1_000, true), 1));
    assertEquals(64, rule.prefetch(new Load(8, 8, 1_000, true), PERIOD / 2));
  }

  @Test
  void handlersThatBecameSlowGetLess() {
    Load full = new Load(1_000, 1_000, 1_000, false);
    accept(5_000);
    assertEquals(1_000, rule.prefetch(full, PERIOD));
    accept(30);
    assertEquals(30, rule.prefetch(full, 2 * PERIOD));
  }

  @Test
  void aBurstAfterAQuietTimeKeepsThePrefetch() {
    rule.prefetch(new Load(1_000, 0, 1_000, true), PERIOD);
    rule.prefetch(new Load(1_000, 0, 1_000, true), 2 * PERIOD);
    assertEquals(1_000, rule.prefetch(new Load(1_000, 1_000, 1_000, false), 3 * PERIOD));
  }

  private void accept(int messages) {
    for (int i = 0; i < messages; i++) {
      rule.accepted();
    }
  }
}
