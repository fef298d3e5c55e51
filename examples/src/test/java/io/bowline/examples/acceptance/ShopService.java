// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Unprocessable;
import io.bowline.examples.beans.BeanService;
import io.bowline.examples.beans.DeductBeans;
import io.bowline.examples.beans.TradeService;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * A process with the example's relay and bean service, and a second group that writes receipts. It
 * answers each line on its standard input with its health, and ends with that input.
 */
final class ShopService {
  static final String RECEIPTS_GROUP = "mail.receipts";
  static final String DEAD_LETTERS = "beans.dead";
  static final TopicSpec TOPIC =
      TopicSpec.of("beans.deduct")
          .groups(BeanService.GROUP, RECEIPTS_GROUP)
          .deadLetters(DEAD_LETTERS);
  static final String CONNECTING = "connecting";

  private ShopService() {}

  /** Arguments: the addresses of the broker and of the database. */
  public static void main(String[] arguments) throws Exception {
    try (HikariDataSource database = BeanDatabase.newPool(arguments[1], 24);
        BeanService beans = new BeanService(database);
        JdbcInbox inbox = JdbcInbox.in(database, RECEIPTS_GROUP).open()) {
      System.out.println(CONNECTING);
      try (Bowline bowline = Bowline.at(arguments[0]).connectTimeout(Patience.limit()).connect()) {
        bowline.admin().ensure(TOPIC);
        beans.start(bowline, TOPIC);
        bowline
            .consumer(TOPIC, RECEIPTS_GROUP)
            .concurrency(4)
            .start(inbox.handler(InboxHandler.typed(DeductBeans.JSON, ShopService::writeReceipt)));
        new TradeService(database).start(bowline);
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
            .lines()
            .forEach(_ -> System.out.println(bowline.health()));
      }
    }
  }

  private static void writeReceipt(DeductBeans order, Received message, Connection connection)
      throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement(
            "insert into receipts (trade, user_name) select ?, user_name from mail_addresses"
                + " where user_name = ?")) {
      insert.setString(1, order.trade());
      insert.setString(2, order.user());
      if (insert.executeUpdate() == 0) {
        throw new Unprocessable(order.user() + " has no mail address");
      }
    }
  }
}
