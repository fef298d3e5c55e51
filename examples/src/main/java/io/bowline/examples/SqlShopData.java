// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxStore;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The data of a service in a SQL database. */
final class SqlShopData implements ShopData {
  private final HikariDataSource database;
  private final TradeTable trades;
  private final BeanTables beans;
  private final JdbcOutbox outbox;
  private @Nullable JdbcInbox inbox;

  SqlShopData(String address, String runId) {
    database = BeanDatabase.newPool(address, ConsumerBuilder.DEFAULT_CONCURRENCY + 1);
    trades = new TradeTable(runId);
    beans = new BeanTables(runId);
    outbox = JdbcOutbox.in(database, runId).keySequences(TradeService.SOURCE);
  }

  @Override
  public void createTradeSchema() throws SQLException {
    TradeTable.createTables(database);
  }

  @Override
  public OutboxStore outbox() {
    return outbox;
  }

  @Override
  public void saveTrade(Order order, Message message) throws Exception {
    outbox.inTransaction(
        connection -> {
          trades.insert(order, connection);
          return outbox.append(connection, message);
        });
  }

  @Override
  public void createBeanSchemaAndUsers(int users) throws SQLException {
    beans.createTablesAndUsers(database, users);
  }

  @Override
  public Handler newDeductOnceHandler() {
    inbox = JdbcInbox.in(database, BeanService.GROUP).open();
    return inbox.handler(
        (message, connection) -> beans.deduct(BeanService.parseOrder(message), connection));
  }

  @Override
  public List<Order> readDeductions() throws SQLException {
    return beans.readDeductions(database);
  }

  @Override
  public int countWrongBalances() throws SQLException {
    return beans.countWrongBalances(database);
  }

  @Override
  public void close() {
    if (inbox != null) {
      inbox.close();
    }
    database.close();
  }
}
