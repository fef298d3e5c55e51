// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.replica;

import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;

/** Bills orders with Bowline's listener and inbox. */
class InboxBillingListener {
  private final InvoiceWriter invoices;

  InboxBillingListener(InvoiceWriter invoices) {
    this.invoices = invoices;
  }

  @BowlineListener(
      topic = "${shop.topic}",
      group = "${shop.group}",
      deadLetters = "${shop.topic}.dead",
      inbox = true)
  public void bill(Order order, Received message) throws InterruptedException {
    invoices.write(order, message.origin().position());
  }
}
