// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.Billing.Noting;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** PostgreSQL ends the transaction of a listener that leaves it idle for too long. */
final class ListenerTimeoutIT {
  private static final String DEAD = "beans.dead";

  static class Slow extends Noting {
    private final JdbcTemplate jdbc;
    private final JdbcTemplate beside;

    Slow(JdbcTemplate jdbc, Environment environment) {
      this.jdbc = jdbc;
      this.beside =
          new JdbcTemplate(
              new DriverManagerDataSource(
                  environment.getRequiredProperty("spring.datasource.url")));
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", deadLetters = DEAD, inbox = true)
    void on(String text) {
      seen().add(text);
      Integer pid = jdbc.queryForObject("select pg_backend_pid()", Integer.class);
      String session = "select pid from pg_stat_activity where pid = " + pid;
      Patience.until("the server ends it", () -> beside.queryForList(session).isEmpty());
    }
  }

  @Test
  void aListenerThatIsCutOffUsesUpItsAttempts() {
    Shop shop =
        new Shop(true)
            .with(Slow.class)
            .property("spring.datasource.url", Servers.postgres().address())
            .property("spring.jpa.hibernate.ddl-auto", "none")
            .property("bowline.create-tables", "always")
            .property("bowline.outbox.name", "false")
            .property("bowline.topics[0].dead-letters", DEAD)
            .property("bowline.listener.retry.attempts", "2")
            .property("bowline.inbox.timeout", "2s");
    shop.run(context -> {
      try (ReliableProducer producer = context.getBean(Bowline.class).producer("test").open()) {
        producer.send(Message.to(Shop.TOPIC).key("user-7").text("slow")).join();
      }
      Patience.until("it is a dead letter", () -> shop.broker.stored(DEAD).size() == 1);
      assertEquals(List.of("slow", "slow"), context.getBean(Slow.class).seen());
    });
  }
}
