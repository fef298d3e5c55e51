// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.engine.access.ServiceConnectionFinderTest.KafkaConnectionDetails;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.annotation.Transactional;

/**
 * A service of {@link SpringProcessesIT}: trades until it is stopped, and deducts what is traded.
 * Arguments are properties; {@code --shop.trades=false} has it deduct only.
 */
public final class ShopProcess {
  static final String GROUP = "beans";

  private static final int USERS = 20;
  private static final long PAUSE_NANOS = 10_000_000;

  private ShopProcess() {}

  /** Runs until SIGTERM. */
  public static void main(String[] arguments) {
    ConfigurableApplicationContext context = SpringApplication.run(Beans.class, arguments);
    if (context.getEnvironment().getProperty("shop.trades", Boolean.class, true)) {
      TradeService trades = context.getBean(TradeService.class);
      for (int i = 0; context.isActive(); i++) {
        try {
          trades.buy("user-" + i % USERS);
        } catch (DataAccessException | TransactionException _) {
          LockSupport.parkNanos(PAUSE_NANOS); // the database is away; the next customer comes
        }
      }
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Beans {
    /** As Testcontainers gives it to Boot. */
    @Bean
    KafkaConnectionDetails kafka(@Value("${shop.kafka}") String hosts) {
      return () -> List.of(hosts.split(","));
    }

    @Bean
    TradeService trades(
        JdbcTemplate jdbc, TransactionalOutbox outbox, @Value("${shop.topic}") String topic) {
      return new TradeService(jdbc, outbox, topic);
    }

    @Bean
    BeanService beans(JdbcTemplate jdbc) {
      return new BeanService(jdbc);
    }
  }

  static class TradeService {
    private final JdbcTemplate jdbc;
    private final TransactionalOutbox outbox;
    private final String topic;

    TradeService(JdbcTemplate jdbc, TransactionalOutbox outbox, String topic) {
      this.jdbc = jdbc;
      this.outbox = outbox;
      this.topic = topic;
    }

    @Transactional
    public void buy(String user) {
      String id = outbox.append(Message.to(topic).key(user).text("100"));
      jdbc.update("insert into trade values (?)", id);
    }
  }

  static class BeanService {
    private final JdbcTemplate jdbc;

    BeanService(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @BowlineListener(topic = "${shop.topic}", group = GROUP, inbox = true)
    void deduct(Received message) {
      jdbc.update("insert into deduction values (?)", message.id());
    }
  }
}
