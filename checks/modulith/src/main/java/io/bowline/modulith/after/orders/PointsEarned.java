// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith.after.orders;

import io.bowline.message.Message;
import io.bowline.spring.TransactionalOutbox;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** An event for RabbitMQ whose routing key is computed. */
public record PointsEarned(int order, String customer) {
  @Component
  record Appender(TransactionalOutbox outbox) {
    @EventListener
    void append(PointsEarned event) {
      String routingKey = "points." + event.customer();
      outbox.append(Message.to("shop-points").key(event.customer()).tag(routingKey), event);
    }
  }
}
