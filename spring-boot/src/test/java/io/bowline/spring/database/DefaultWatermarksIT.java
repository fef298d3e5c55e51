// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.Bowline;
import io.bowline.gap.Gap;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.message.Message;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** Two services with a database each, and no setting for watermarks, gaps or intervals. */
@Tag("long")
final class DefaultWatermarksIT {
  private final String topic = "orders-" + UUID.randomUUID();
  private final String address = Servers.kafka().address();

  @EnableAutoConfiguration(
      excludeName = {
        "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
        "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
      })
  static class Service {}

  /** Its pattern also matches the name of the watermarks' topic. */
  static class Billing {
    final List<String> billed = new CopyOnWriteArrayList<>();

    @BowlineListener(topicPattern = ".*${topic}", group = "${topic}", inbox = true)
    void bill(String order) {
      billed.add(order);
    }
  }

  private ConfigurableApplicationContext start(String name, String setting, Class<?>... sources) {
    SpringApplication application = new SpringApplication(sources);
    application.setRegisterShutdownHook(false);
    // Boot would reset the logging of the other tests in this process.
    application.setListeners(
        application.getListeners().stream()
            .filter(listener -> !(listener instanceof LoggingApplicationListener))
            .toList());
    return application.run(
        "--spring.application.name=" + name,
        "--spring.datasource.url=jdbc:h2:mem:" + name + topic + ";DB_CLOSE_DELAY=-1",
        "--bowline.address=" + address,
        setting);
  }

  private ConfigurableApplicationContext startBilling() {
    return start("billing", "--topic=" + topic, Service.class, Billing.class);
  }

  private void order(ConfigurableApplicationContext shop, String text) {
    shop.getBean(TransactionTemplate.class)
        .executeWithoutResult(_ ->
            shop.getBean(TransactionalOutbox.class)
                .append(Message.to(topic).key("anna").text(text)));
  }

  @Test
  void theLossOfTheLastOrderIsReportedWithinMinutes() throws Exception {
    try (Bowline owner = Patience.connect(address);
        Admin kafka = Admin.create(Map.of("bootstrap.servers", address.replace("kafka://", "")));
        var shop = start("shop", "--bowline.outbox.name=shop", Service.class)) {
      owner.admin().ensure(TopicSpec.of(topic).lanes(1));
      try (var billing = startBilling()) {
        order(shop, "first");
        Patience.until("it is billed", () -> !billing.getBean(Billing.class).billed.isEmpty());
      }
      order(shop, "last");
      Patience.until("it is stored", () -> owner.admin().backlog(topic, topic).messages() == 1);
      kafka
          .alterConsumerGroupOffsets(
              topic, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(2)))
          .all()
          .get();

      try (var billing = startBilling()) {
        JdbcGapStore store = JdbcGapStore.in(billing.getBean(DataSource.class));
        Patience.holdsWithin(
            Duration.ofMinutes(8),
            () -> store.gaps(topic, topic).stream().anyMatch(gap -> gap.state() == Gap.State.GAP));

        assertThat(store.gaps(topic, topic))
            .map(gap -> gap.from() + "-" + gap.to() + " " + gap.state())
            .containsExactly("2-2 GAP");
        assertThat(billing.getBean(Billing.class).billed).isEmpty();
        assertThat(owner.admin().groups("bowline-watermarks-" + topic))
            .containsExactly("bowline-watermarks-" + topic);
      }
    }
  }
}
