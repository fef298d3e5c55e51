// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.InMemoryGapStore;
import io.bowline.report.InMemorySentLog;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class ConsumerTagsTest {
  private static boolean brokerMayFilter(UnaryOperator<ConsumerBuilder> with)
      throws InterruptedException {
    try (ConsumerFixture fixture = new ConsumerFixture()) {
      with.apply(fixture.builder).tags("order.paid");
      return fixture.start().spec().tags().atBroker();
    }
  }

  @Test
  void theBrokerMayFilterUnlessTheGroupNeedsEveryNumber() throws InterruptedException {
    assertTrue(brokerMayFilter(consumer -> consumer));
    assertFalse(brokerMayFilter(consumer -> consumer.onGap(gap -> {})));
    assertFalse(brokerMayFilter(consumer -> consumer.gapStore(new InMemoryGapStore())));
    assertFalse(brokerMayFilter(consumer -> consumer.sentLog(new InMemorySentLog())));
  }
}
