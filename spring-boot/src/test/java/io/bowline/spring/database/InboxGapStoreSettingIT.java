// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.BowlineListener;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A listener with an inbox, in a database that has the inbox's table but no gap store. */
final class InboxGapStoreSettingIT {
  private final String name = "gaps-" + UUID.randomUUID();
  private final String url = "jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1";
  private final DataSource database = new DriverManagerDataSource(url, "sa", "");

  @EnableAutoConfiguration(
      excludeName = {
        "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
        "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
      })
  static class Service {
    final List<String> billed = new CopyOnWriteArrayList<>();

    @BowlineListener(topic = "${topic}", group = "${topic}", inbox = true)
    void bill(String order) {
      billed.add(order);
    }
  }

  private ConfigurableApplicationContext startAndSendOrder(String setting) {
    JdbcSchema.of(database).create();
    new JdbcTemplate(database).execute("drop table bowline_gap_lane");
    SpringApplication application = new SpringApplication(Service.class);
    application.setRegisterShutdownHook(false);
    // Boot would reset the logging of the other tests in this process.
    application.setListeners(
        application.getListeners().stream()
            .filter(listener -> !(listener instanceof LoggingApplicationListener))
            .toList());
    ConfigurableApplicationContext context =
        application.run(
            "--spring.application.name=shop",
            "--spring.datasource.url=" + url,
            "--spring.datasource.username=sa",
            "--bowline.create-tables=never",
            "--bowline.create-topics=always",
            "--bowline.address=" + Servers.kafka().address(),
            "--topic=" + name,
            setting);
    try (ReliableProducer producer = context.getBean(Bowline.class).producer("till").open()) {
      producer.send(Message.to(name).key("anna").text("1")).join();
    }
    return context;
  }

  private static ReadinessState readiness(ConfigurableApplicationContext context) {
    return context.getBean(ApplicationAvailability.class).getReadinessState();
  }

  private static void assertWorks(ConfigurableApplicationContext context) {
    Patience.until("it is ready", () -> readiness(context) == ReadinessState.ACCEPTING_TRAFFIC);
    Patience.until("it is billed", () -> context.getBean(Service.class).billed.contains("1"));
  }

  @Test
  void byDefaultItWaitsForTheTableAndThenSavesItsProgress() {
    try (ConfigurableApplicationContext context = startAndSendOrder("--unrelated=true")) {
      Patience.until(
          "it is not ready", () -> readiness(context) == ReadinessState.REFUSING_TRAFFIC);
      assertThat(context.getBean(Service.class).billed).isEmpty();

      JdbcSchema.of(database).only("gaps").create();

      assertWorks(context);
    }
    assertThat(JdbcGapStore.in(database).read(name, name)).isNotEmpty();
  }

  @Test
  void itNeedsNoTableIfTheStoreIsTurnedOff() {
    try (ConfigurableApplicationContext context =
        startAndSendOrder("--bowline.listener.gap-store=false")) {
      assertWorks(context);
    }
  }
}
