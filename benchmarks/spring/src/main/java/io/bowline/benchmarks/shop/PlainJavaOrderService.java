// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import tools.jackson.databind.json.JsonMapper;

/** Places and bills orders with Bowline and JDBC alone. Spring only provides pool and mapper. */
final class PlainJavaOrderService implements ShopOrderService, AutoCloseable {
  private final JsonMapper json;
  private final CountingInvoiceWriter invoices;
  private final String topic;
  private final Bowline bowline;
  private final JdbcOutbox outbox;
  private final OutboxRelay relay;
  private final JdbcInbox inbox;
  private final ReliableConsumer consumer;

  PlainJavaOrderService(
      DataSource pool,
      JsonMapper json,
      CountingInvoiceWriter invoices,
      @Value("${shop.address}") String address,
      @Value("${shop.topic}") String topic,
      @Value("${shop.handlers}") int handlers) {
    this.json = json;
    this.invoices = invoices;
    this.topic = topic;
    JdbcSchema.of(pool).create();
    bowline = Bowline.connect(address);
    outbox = JdbcOutbox.in(pool, "shop").keySequences("shop");
    relay = OutboxRelay.of(outbox, bowline.producer("shop")).start();
    inbox = JdbcInbox.in(pool, topic).open();
    consumer =
        bowline
            .consumer(topic, topic)
            .concurrency(handlers)
            .deadLetters(topic + ".dead")
            .start(inbox.handler(this::bill));
  }

  @Override
  public void place(PlacedOrder order) throws Exception {
    outbox.inTransaction(connection -> {
      insert(connection, PlacedOrder.INSERT, order.id(), order.customer(), order.cents());
      return outbox.append(
          connection, Message.to(topic).key(order.customer()).body(json.writeValueAsBytes(order)));
    });
  }

  private void bill(Received message, Connection connection) throws SQLException {
    PlacedOrder order = json.readValue(message.body(), PlacedOrder.class);
    insert(connection, CountingInvoiceWriter.INSERT, order.id(), order.cents());
    invoices.recordCreation();
  }

  private static void insert(Connection connection, String sql, Object... values)
      throws SQLException {
    try (PreparedStatement insert = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        insert.setObject(i + 1, values[i]);
      }
      insert.executeUpdate();
    }
  }

  @Override
  public void close() {
    relay.close();
    consumer.close();
    inbox.close();
    bowline.close();
  }
}
