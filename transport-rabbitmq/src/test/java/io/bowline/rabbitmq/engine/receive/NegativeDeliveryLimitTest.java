// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import io.bowline.rabbitmq.engine.receive.DeliveryLimitLossReporter.RequeuedMessages;
import io.bowline.rabbitmq.engine.topology.QueueTraits;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Before RabbitMQ 4.0, a queue with a negative limit drops a message at its first return. */
final class NegativeDeliveryLimitTest {
  private static final Map<String, Object> ARGUMENTS =
      Map.of("x-queue-type", "quorum", "x-delivery-limit", -1);

  @ParameterizedTest
  @CsvSource({"3, 5", "4, 0"})
  void returnedMessagesCountAsDroppedOnlyBeforeVersion4(int major, long dropped) {
    RabbitVersion server = new RabbitVersion(major, 0, 0);
    QueueTraits traits = QueueTraits.of(ARGUMENTS);
    assertEquals(dropped == 0, traits.keepsMessagesWithoutConsumers(server));

    RequeuedMessages five = new RequeuedMessages(0, Map.of(0, 5), traits.deliveryLimit(server));
    RabbitQueueInfo listed =
        new RabbitQueueInfo("q", "quorum", true, ARGUMENTS, Map.of(), List.of());
    for (List<RabbitQueueInfo> known : List.of(List.<RabbitQueueInfo>of(), List.of(listed))) {
      long limit = DeliveryLimitLossReporter.effectiveLimit("q", known, five.declaredLimit());
      assertEquals(dropped, five.countDroppedBy(limit));
    }
  }
}
