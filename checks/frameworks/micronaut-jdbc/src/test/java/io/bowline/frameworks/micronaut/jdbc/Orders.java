// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jdbc;

import io.bowline.frameworks.Messaging;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;
import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import java.sql.Connection;
import java.sql.SQLException;

@Singleton
class Orders {
  private final Purchases purchases;
  private final Connection connection;
  private final JdbcOutbox outbox;

  @MappedEntity("purchase")
  record Purchase(@Id String id) {}

  @JdbcRepository(dialect = Dialect.POSTGRES)
  interface Purchases extends CrudRepository<Purchase, String> {}

  Orders(Purchases purchases, Connection connection, MessagingBean messaging) {
    this.purchases = purchases;
    this.connection = connection;
    this.outbox = messaging.outbox;
  }

  @Transactional
  void place(String order) throws SQLException {
    Message message = Messaging.message(order);
    purchases.save(new Purchase(order));
    outbox.append(connection, message);
  }
}
