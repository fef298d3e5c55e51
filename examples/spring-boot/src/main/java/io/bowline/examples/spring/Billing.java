// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.consumer.Unprocessable;
import io.bowline.spring.BowlineListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Service;

/** Bills each order once, and the orders of a customer in their order. */
@Service
class Billing {
  private static final Logger log = LoggerFactory.getLogger(Billing.class);

  private final Products products;
  private final Invoices invoices;

  Billing(Products products, Invoices invoices) {
    this.products = products;
    this.invoices = invoices;
  }

  /** Runs in the transaction of the inbox, which is repeated if the product's version changes. */
  @BowlineListener(group = "billing", deadLetters = "orders.dead", inbox = true)
  void bill(OrderPlaced order) {
    Product product =
        products
            .findById(order.product())
            .orElseThrow(() -> new Unprocessable("There is no product " + order.product()));
    product.sold++;
    invoices.save(new Invoice(order));
    log.debug("Billing order {} of {}", order.number(), order.customer());
  }

  /** Shares the consumer of the orders, so it is called in order with them. */
  @BowlineListener(group = "billing", deadLetters = "orders.dead", inbox = true)
  void onAddressChanged(AddressChanged change) {
    log.debug("Later invoices of {} go to a new address", change.customer());
  }
}
