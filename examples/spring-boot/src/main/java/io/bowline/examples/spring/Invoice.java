// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.SequenceGenerator;

/** The invoice for one order of a customer. */
@Entity
class Invoice {
  @Id
  @GeneratedValue(generator = "invoice_id")
  @SequenceGenerator(name = "invoice_id", sequenceName = "invoice_id", allocationSize = 1)
  long id;

  String customer = "";
  int orderNumber;

  Invoice() {}

  Invoice(OrderPlaced order) {
    customer = order.customer();
    orderNumber = order.number();
  }
}
