// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.message.RawMessage;
import io.bowline.rabbitmq.engine.receive.RabbitDelivery.MessageContent;
import io.bowline.rabbitmq.engine.receive.RabbitDelivery.ReturnCounts;
import java.util.Map;

/** Deliveries to try things with. */
final class Deliveries {
  private Deliveries() {}

  /** The identity of a delivery. */
  record Sample(long tag, String id, int attempt) {}

  static RabbitDelivery of(Sample sample) {
    MessageContent content =
        new MessageContent(
            "orders",
            0,
            null,
            Map.of(),
            new byte[0],
            sample.id,
            null,
            () -> RawMessage.ofText(null, Map.of()));
    int returns = sample.attempt - 1;
    return new RabbitDelivery("channel", sample.tag, content, new ReturnCounts(returns, returns));
  }
}
