// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.examples.beans.BeanService;
import io.bowline.examples.beans.TradeService;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.examples.support.Order;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxRelay;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@link BeanService} of the example, unchanged, and a sender with the outbox and the topic of
 * one run.
 */
final class SqlShop implements Shop {
  private final DemoRun run;
  private final HikariDataSource database;
  private final JdbcOutbox outbox;
  private final BeanService beans;

  SqlShop(String address, DemoRun run) throws SQLException {
    this.run = run;
    database =
        BeanDatabase.newPool(address, Math.max(TradeService.CONNECTIONS, BeanService.CONNECTIONS));
    outbox = JdbcOutbox.in(database, run.topic());
    beans = new BeanService(database);
  }

  @Override
  public void openAccounts() throws SQLException {
    for (String user : run.users()) {
      beans.openAccount(user, INITIAL_BEANS);
    }
  }

  @Override
  public void startTradeService(Bowline bowline) {
    OutboxRelay.of(outbox, bowline.producer(TradeService.NAME)).start();
  }

  @Override
  public void placeTrade(Order order) throws Exception {
    outbox.inTransaction(
        connection -> outbox.append(connection, run.toMessage(Shop.toEvent(order))));
  }

  @Override
  public void startBeanService(Bowline bowline) {
    beans.start(bowline, run.spec());
  }

  @Override
  public List<Order> readDeductions() throws SQLException {
    List<Order> orders = new ArrayList<>();
    try (Connection connection = database.getConnection();
        PreparedStatement select =
            connection.prepareStatement(
                "select trade from bean_deductions where user_name like ?")) {
      select.setString(1, "%" + run.userSuffix());
      try (ResultSet row = select.executeQuery()) {
        while (row.next()) {
          orders.add(Order.parse(row.getString(1)));
        }
      }
    }
    return orders;
  }

  @Override
  public int readBalance(String user) throws SQLException {
    return beans.readBalance(user);
  }

  @Override
  public void close() {
    beans.close();
    database.close();
  }
}
