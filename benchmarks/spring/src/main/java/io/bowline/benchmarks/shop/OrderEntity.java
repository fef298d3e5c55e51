// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An order, for the services that use JPA. */
@Entity(name = "orders")
class OrderEntity {
  @Id @Nullable UUID id;
  String customer = "";
  long cents;

  static OrderEntity of(PlacedOrder placed) {
    OrderEntity order = new OrderEntity();
    order.id = placed.id();
    order.customer = placed.customer();
    order.cents = placed.cents();
    return order;
  }
}
