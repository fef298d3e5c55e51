// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RabbitQueueInfoTest {
  @ParameterizedTest
  @CsvSource({"20, 5, 5", "5, 20, 5", "-1, 5, 5", "5, -1, 5", "-1, -1, -1"})
  void theStricterOfArgumentAndPolicyIsTheLimit(long argument, long policy, long limit) {
    RabbitQueueInfo queue =
        new RabbitQueueInfo(
            "orders",
            "quorum",
            true,
            Map.of("x-delivery-limit", argument),
            Map.of("delivery-limit", policy),
            List.of());
    assertEquals(Optional.of(limit), queue.effectiveSetting("delivery-limit"));
  }
}
