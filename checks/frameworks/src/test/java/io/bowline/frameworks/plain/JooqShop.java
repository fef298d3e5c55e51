// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.plain;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.frameworks.Messaging;
import io.bowline.frameworks.Shop;
import io.bowline.frameworks.Surroundings;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import java.util.UUID;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** The manual quotes this class. */
final class JooqShop implements Shop {
  private static final String ADD_LINE = "insert into invoice_line values (?, ?)";

  private final HikariDataSource dataSource;
  private final DSLContext jooq;
  private final JdbcInbox inbox;
  private final JdbcOutbox outbox;
  private final Bowline bowline;

  JooqShop(Surroundings surroundings) {
    dataSource = Pool.open(surroundings);
    jooq = DSL.using(dataSource, SQLDialect.POSTGRES);
    inbox = JdbcInbox.in(dataSource, "billing").open();
    outbox = JdbcOutbox.in(dataSource, "shop");
    bowline =
        Messaging.start(
            surroundings,
            outbox,
            inbox,
            (message, connection) -> {
              DSLContext sql = DSL.using(connection);
              sql.execute(ADD_LINE, UUID.randomUUID(), message.text() + " goods");
              surroundings.askForTax(message.text());
              sql.execute(ADD_LINE, UUID.randomUUID(), message.text() + " tax");
            });
  }

  @Override
  public void place(String order) {
    Message message = Messaging.message(order);
    jooq.transaction(configuration -> {
      configuration.dsl().execute("insert into purchase values (?)", order);
      configuration.dsl().connection(connection -> outbox.append(connection, message));
    });
  }

  @Override
  public void close() {
    bowline.close();
    inbox.close();
    dataSource.close();
  }
}
