// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import io.bowline.Bowline;
import io.bowline.jdbc.JakartaTransactions;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.outbox.OutboxRelay;
import io.bowline.transport.TopicSpec;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.Startup;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import jakarta.transaction.TransactionManager;
import javax.sql.DataSource;
import org.eclipse.microprofile.config.inject.ConfigProperty;

/** Connects the service to the broker. */
@Startup
@Singleton
public final class Messaging {
  final JdbcOutbox outbox;
  final Bowline bowline;
  private final JdbcInbox inbox;

  Messaging(
      @ConfigProperty(name = "broker.address") String address,
      DataSource database,
      TransactionManager manager,
      Billing billing) {
    JdbcSchema.of(database).create(); // in production, use a migration
    JakartaTransactions transactions = JakartaTransactions.of(manager, database);
    outbox = JdbcOutbox.in(database, "shop").transactions(transactions);
    inbox = JdbcInbox.in(database, "billing").transactions(transactions).open();

    bowline = Bowline.connect(address);
    bowline.admin().ensure(TopicSpec.of("orders").groups("billing").deadLetters("orders.dead"));
    OutboxRelay.of(outbox, bowline.producer("shop")).start();
    bowline
        .consumer("orders", "billing")
        .deadLetters("orders.dead")
        .concurrency(8) // each handler takes one of the pool's connections
        .start(inbox.handler((message, connection) -> billing.bill(message.text())));
  }

  /** Runs before Quarkus closes the data source and the beans that running handlers need. */
  void stop(@Observes ShutdownEvent event) {
    bowline.close();
    inbox.close();
  }
}
