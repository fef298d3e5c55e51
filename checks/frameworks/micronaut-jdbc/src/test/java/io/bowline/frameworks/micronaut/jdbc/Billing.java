// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jdbc;

import io.bowline.frameworks.Surroundings;
import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;
import io.micronaut.data.annotation.Query;
import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import java.util.UUID;

@Singleton
class Billing {
  final InvoiceLines lines;
  private final Surroundings surroundings;

  @MappedEntity("invoice_line")
  record InvoiceLine(@Id UUID id, String description) {}

  @JdbcRepository(dialect = Dialect.POSTGRES)
  interface InvoiceLines extends CrudRepository<InvoiceLine, UUID> {
    @Query("insert into bowline_kit_effect values (:effect)")
    void insertEffect(String effect);
  }

  Billing(InvoiceLines lines, Surroundings surroundings) {
    this.lines = lines;
    this.surroundings = surroundings;
  }

  /** Not transactional, so each repository call commits unless it joins the inbox's transaction. */
  void bill(String order) {
    lines.save(new InvoiceLine(UUID.randomUUID(), order + " goods"));
    surroundings.askForTax(order);
    lines.save(new InvoiceLine(UUID.randomUUID(), order + " tax"));
  }

  @Transactional
  void fail() {
    throw new IllegalStateException("planned");
  }
}
