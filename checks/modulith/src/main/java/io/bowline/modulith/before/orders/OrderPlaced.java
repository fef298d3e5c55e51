// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith.before.orders;

import org.springframework.modulith.events.Externalized;

/** The shop's event, as it is written for each broker. */
interface OrderPlaced {
  int id();

  @Externalized("customer-orders::#{#this.customer()}")
  record OnKafka(int id, String customer) implements OrderPlaced {}

  @Externalized("shop-events::orders.new")
  record OnRabbit(int id, String customer) implements OrderPlaced {}
}
