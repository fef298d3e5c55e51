// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.mongodb;

import io.bowline.message.BowlineEvent;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Each order gets one invoice. */
@Service
public class Shop {
  /** An order as it is saved. */
  public record Order(String id, String customer) {}

  /** Announces an order. The events of one customer stay in order. */
  @BowlineEvent(topic = "orders", key = "customer", type = "order.placed")
  public record OrderPlaced(String id, String customer) {}

  /** The listener saves one invoice for each order. */
  public record Invoice(String order) {}

  private final MongoTemplate mongo;
  private final TransactionalOutbox outbox;

  Shop(MongoTemplate mongo, TransactionalOutbox outbox) {
    this.mongo = mongo;
    this.outbox = outbox;
  }

  /** The message is sent if and only if the order is committed. */
  @Transactional
  public void place(Order order) {
    mongo.insert(order);
    outbox.append(new OrderPlaced(order.id(), order.customer()));
  }

  /** The invoice is committed once, even if the message arrives twice. */
  @BowlineListener(group = "billing", deadLetters = "orders.dead", inbox = true)
  public void bill(OrderPlaced order) {
    mongo.insert(new Invoice(order.id()));
  }
}
