// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.plain;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.frameworks.Messaging;
import io.bowline.frameworks.Shop;
import io.bowline.frameworks.Surroundings;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.message.Message;
import java.util.UUID;
import org.jdbi.v3.core.Jdbi;

/** The manual quotes this class. */
final class JdbiShop implements Shop {
  final HikariDataSource dataSource;
  final Jdbi jdbi;
  final ManagedTransactions transactions;
  private final JdbcInbox inbox;
  private final JdbcOutbox outbox;
  private final Bowline bowline;

  JdbiShop(Surroundings surroundings) {
    dataSource = Pool.open(surroundings);
    jdbi = Jdbi.create(dataSource);
    transactions =
        (silence, work) -> jdbi.useTransaction(handle -> work.in(handle.getConnection()));
    inbox = JdbcInbox.in(dataSource, "billing").transactions(transactions).open();
    outbox = JdbcOutbox.in(dataSource, "shop");
    bowline =
        Messaging.start(
            surroundings,
            outbox,
            inbox,
            (message, connection) -> {
              addLine(message.text() + " goods");
              surroundings.askForTax(message.text());
              addLine(message.text() + " tax");
            });
  }

  @Override
  public void place(String order) throws Exception {
    Message message = Messaging.message(order);
    jdbi.useTransaction(handle -> {
      handle.execute("insert into purchase values (?)", order);
      outbox.append(handle.getConnection(), message);
    });
  }

  private void addLine(String description) {
    jdbi.useTransaction(handle ->
        handle.execute("insert into invoice_line values (?, ?)", UUID.randomUUID(), description));
  }

  @Override
  public void close() {
    bowline.close();
    inbox.close();
    dataSource.close();
  }
}
