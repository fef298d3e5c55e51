// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scheduled sends from the transaction to the handler, on each broker. */
final class PaymentRemindersIT {
  @Test
  @Tag("long")
  void onlyTheDueReminderArrivesOnKafka() throws Exception {
    play(Servers.kafka());
  }

  @Test
  @Tag("long")
  void onlyTheDueReminderArrivesOnRabbit() throws Exception {
    play(Servers.rabbitmq());
  }

  @Test
  @Tag("long")
  void onlyTheDueReminderArrivesOnRocket() throws Exception {
    play(Servers.rocketmq());
  }

  private static void play(BrokerServer broker) throws Exception {
    String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    try (HikariDataSource database = BeanDatabase.newPool(url, 8)) {
      assertTrue(new PaymentReminders(broker.address(), database).run());
    }
  }
}
