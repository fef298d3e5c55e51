// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An invoice, for the services that use JPA. */
@Entity(name = "invoices")
class InvoiceEntity {
  @Id @Nullable UUID orderId;
  long cents;

  static InvoiceEntity of(PlacedOrder placed) {
    InvoiceEntity invoice = new InvoiceEntity();
    invoice.orderId = placed.id();
    invoice.cents = placed.cents();
    return invoice;
  }
}
