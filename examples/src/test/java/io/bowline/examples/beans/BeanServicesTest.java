// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

import static io.bowline.examples.beans.BeanService.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;

/** Tests the outbox and the inbox of the example without a server. */
final class BeanServicesTest {
  private final TopicSpec topic =
      TopicSpec.of("beans.deduct").groups(GROUP).deadLetters("beans.dead");
  private final JdbcDataSource tradeDatabase = newDatabase();
  private final JdbcDataSource beanDatabase = newDatabase();

  private static JdbcDataSource newDatabase() {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    return database;
  }

  @Test
  void aTradeIsDeductedAndADuplicateIsSkipped() throws Exception {
    try (BeanService beans = new BeanService(beanDatabase);
        Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      bowline.admin().ensure(topic);
      beans.openAccount("anna", 1_000);
      TradeService trades = new TradeService(tradeDatabase);
      trades.start(bowline);
      LongSupplier waiting = () -> bowline.admin().backlog(topic.topic(), GROUP).messages();

      trades.placeTrade("trade-1", "anna", 100);
      Message twice = Message.of(new DeductBeans("trade-2", "anna", 10), DeductBeans.JSON).id("2");
      bowline.producer("test").open().sendAll(List.of(twice, twice)).join();
      Patience.until("the relay has sent the trade", () -> waiting.getAsLong() >= 3);
      beans.start(bowline, topic);
      Patience.until("all three are handled", () -> waiting.getAsLong() == 0);

      assertEquals(890, beans.readBalance("anna"));
    }
  }

  @Test
  void aSecondStartKeepsTheAccount() throws Exception {
    for (int initialBeans : List.of(700, 1_000)) {
      try (BeanService beans = new BeanService(beanDatabase)) {
        beans.openAccount("anna", initialBeans);

        assertEquals(700, beans.readBalance("anna"));
      }
    }
  }
}
