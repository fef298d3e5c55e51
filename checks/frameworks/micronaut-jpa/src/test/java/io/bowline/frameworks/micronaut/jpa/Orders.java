// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jpa;

import io.bowline.frameworks.Messaging;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.micronaut.core.annotation.Introspected;
import io.micronaut.data.annotation.Repository;
import io.micronaut.data.jpa.repository.JpaRepository;
import jakarta.inject.Singleton;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.sql.SQLException;

@Singleton
class Orders {
  private final Purchases purchases;
  private final Connection connection;
  private final JdbcOutbox outbox;

  @Entity
  @Table(name = "purchase")
  @Introspected(accessKind = Introspected.AccessKind.FIELD)
  static class Purchase {
    @Id String id = "";

    Purchase() {}

    Purchase(String id) {
      this.id = id;
    }
  }

  @Repository
  interface Purchases extends JpaRepository<Purchase, String> {}

  Orders(Purchases purchases, Connection connection, MessagingBean messaging) {
    this.purchases = purchases;
    this.connection = connection;
    this.outbox = messaging.outbox;
  }

  @Transactional
  void place(String order) throws SQLException {
    Message message = Messaging.message(order);
    purchases.save(new Purchase(order));
    purchases.flush();
    outbox.append(connection, message);
  }
}
