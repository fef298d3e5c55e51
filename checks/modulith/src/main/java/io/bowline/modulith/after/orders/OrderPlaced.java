// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith.after.orders;

import io.bowline.message.BowlineEvent;

/** The shop's event, as it is written for each broker. */
interface OrderPlaced {
  int id();

  @BowlineEvent(topic = "customer-orders", key = "customer", type = "order.placed")
  record OnKafka(int id, String customer) implements OrderPlaced {}

  @BowlineEvent(topic = "shop-events", key = "customer", type = "order.placed", tag = "orders.new")
  record OnRabbit(int id, String customer) implements OrderPlaced {}
}
