// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.Bowline;
import io.bowline.examples.beans.DeductBeans;
import io.bowline.examples.support.Order;
import java.sql.SQLException;
import java.util.List;

/** The two services of the demo on one kind of database. A process starts one of them. */
interface Shop extends AutoCloseable {
  int INITIAL_BEANS = 1_000_000;

  /** Connects to a SQL database or a MongoDB, and creates the tables that are missing. */
  static Shop connect(String database, DemoRun run) throws SQLException {
    return database.startsWith("jdbc:") ? new SqlShop(database, run) : new MongoShop(database, run);
  }

  /** The event for an order. The id of its trade is the order's text, which the ledger reads. */
  static DeductBeans toEvent(Order order) {
    return new DeductBeans(order.text(), order.user(), order.beans());
  }

  void openAccounts() throws SQLException;

  /** Starts the relay, which runs until the connection is closed. */
  void startTradeService(Bowline bowline);

  /** Stores a trade and its message in one transaction. */
  void placeTrade(Order order) throws Exception;

  /** Starts the consumer, which runs until the connection is closed. */
  void startBeanService(Bowline bowline);

  /** All deductions of this run; an order that was deducted twice is contained twice. */
  List<Order> readDeductions() throws SQLException;

  int readBalance(String user) throws SQLException;

  @Override
  void close();
}
