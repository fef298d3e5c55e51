// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import io.bowline.message.Message;
import jakarta.persistence.EntityManager;
import jakarta.transaction.Transactional;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;

/** Takes orders. */
@Path("/orders")
public class Orders {
  private final EntityManager entities;
  private final Messaging messaging;

  Orders(EntityManager entities, Messaging messaging) {
    this.entities = entities;
    this.messaging = messaging;
  }

  /** Saves the order and its message in one transaction. */
  @POST
  @Path("/{item}")
  @Transactional
  public void place(String item) {
    entities.persist(Purchase.of(item));
    entities.flush();
    messaging.outbox.append(Message.to("orders").key(item).text(item));
  }
}
