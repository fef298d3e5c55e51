// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jdbc;

import io.bowline.Bowline;
import io.bowline.frameworks.Messaging;
import io.bowline.frameworks.Surroundings;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.ManagedTransactions;
import io.micronaut.context.annotation.Context;
import io.micronaut.data.connection.jdbc.advice.DelegatingDataSource;
import io.micronaut.transaction.TransactionOperations;
import jakarta.annotation.PreDestroy;
import java.sql.Connection;
import javax.sql.DataSource;

/** The manual quotes this class. */
@Context
final class MessagingBean {
  final DataSource database;
  final ManagedTransactions transactions;
  final JdbcOutbox outbox;
  private final JdbcInbox inbox;
  private final Bowline bowline;

  MessagingBean(
      DataSource injected,
      TransactionOperations<Connection> operations,
      Billing billing,
      Surroundings surroundings) {
    database = DelegatingDataSource.unwrapDataSource(injected);
    transactions =
        (silence, work) ->
            operations.executeWrite(status -> {
              work.in(status.getConnection());
              if (status.isRollbackOnly()) {
                throw new IllegalStateException("The transaction is marked for rollback");
              }
              return null;
            });
    outbox = JdbcOutbox.in(database, "shop");
    inbox = JdbcInbox.in(database, "billing").transactions(transactions).open();
    bowline =
        Messaging.start(
            surroundings, outbox, inbox, (message, connection) -> billing.bill(message.text()));
  }

  @PreDestroy
  void stop() {
    bowline.close();
    inbox.close();
  }
}
