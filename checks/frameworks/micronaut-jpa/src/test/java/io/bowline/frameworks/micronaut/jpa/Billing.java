// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jpa;

import io.bowline.frameworks.Surroundings;
import io.micronaut.core.annotation.Introspected;
import io.micronaut.data.annotation.Query;
import io.micronaut.data.annotation.Repository;
import io.micronaut.data.repository.CrudRepository;
import jakarta.inject.Singleton;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.transaction.Transactional;
import java.util.UUID;

@Singleton
class Billing {
  final InvoiceLines lines;
  private final Surroundings surroundings;

  @Entity
  @Table(name = "invoice_line")
  @Introspected(accessKind = Introspected.AccessKind.FIELD)
  static class InvoiceLine {
    @Id UUID id = UUID.randomUUID();
    String description = "";

    InvoiceLine() {}

    InvoiceLine(String description) {
      this.description = description;
    }
  }

  @Repository
  interface InvoiceLines extends CrudRepository<InvoiceLine, UUID> {
    @Query(value = "insert into bowline_kit_effect values (:effect)", nativeQuery = true)
    void insertEffect(String effect);
  }

  Billing(InvoiceLines lines, Surroundings surroundings) {
    this.lines = lines;
    this.surroundings = surroundings;
  }

  /** Not transactional, so each repository call commits unless it joins the inbox's transaction. */
  void bill(String order) {
    lines.save(new InvoiceLine(order + " goods"));
    surroundings.askForTax(order);
    lines.save(new InvoiceLine(order + " tax"));
  }

  @Transactional
  void fail() {
    throw new IllegalStateException("planned");
  }
}
