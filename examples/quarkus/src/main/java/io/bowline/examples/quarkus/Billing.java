// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.context.control.ActivateRequestContext;
import jakarta.persistence.EntityManager;
import jakarta.transaction.Transactional;

/** Writes an invoice for each order. */
@ApplicationScoped
public class Billing {
  private final EntityManager entities;

  Billing(EntityManager entities) {
    this.entities = entities;
  }

  /** Joins the transaction of the inbox. */
  @ActivateRequestContext
  @Transactional
  public void bill(String item) {
    entities.persist(Invoice.of(item));
  }
}
