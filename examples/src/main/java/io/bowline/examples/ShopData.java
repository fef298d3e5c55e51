// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.consumer.Handler;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxStore;
import java.sql.SQLException;
import java.util.List;

/** What a service of the bean example keeps in its database, apart from the data of other runs. */
interface ShopData extends AutoCloseable {
  /**
   * Connects to a SQL database or a MongoDB.
   *
   * @param runId the topic of the orders, which is also the name of the outbox
   */
  static ShopData connect(String address, String runId) {
    return address.startsWith("jdbc:")
        ? new SqlShopData(address, runId)
        : new MongoShopData(address, runId);
  }

  /** Creates what is missing for trades and the outbox. */
  void createTradeSchema() throws SQLException;

  /** The outbox, for a relay whose producer is {@link TradeService#SOURCE}. */
  OutboxStore outbox();

  /** Stores a trade and its message in one transaction. */
  void saveTrade(Order order, Message message) throws Exception;

  /** Creates what is missing for beans and the inbox, and gives each user beans. */
  void createBeanSchemaAndUsers(int users) throws SQLException;

  /** A handler that deducts each order once, in the transaction of an inbox. */
  Handler newDeductOnceHandler();

  /** All deductions; an order that was deducted twice is contained twice. */
  List<Order> readDeductions() throws SQLException;

  /** The number of users whose beans do not match their deductions. */
  int countWrongBalances() throws SQLException;

  @Override
  void close();
}
