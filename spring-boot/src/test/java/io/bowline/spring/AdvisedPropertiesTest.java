// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Watermark;
import io.bowline.outbox.OutboxRelay;
import io.bowline.spring.engine.lifecycle.ServiceTopicCreator;
import io.bowline.spring.engine.listener.IgnoredPropertyWarnings;
import io.bowline.testkit.Patience;
import io.bowline.transport.engine.Connected;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** The settings that the manual advises need no bean. */
final class AdvisedPropertiesTest {
  record Sending(BowlineSender sender) {}

  static class Beans {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    void on(String order) {
      if (order.equals("bad")) {
        throw new IllegalStateException(order);
      }
    }
  }

  private static void append(ApplicationContext context) {
    context
        .getBean(TransactionTemplate.class)
        .executeWithoutResult(
            _ -> context.getBean(TransactionalOutbox.class).append(Shop.TOPIC, "anna", "1"));
  }

  private static void awaitRow(ApplicationContext context, String table) {
    Patience.until(
        "a row in " + table,
        () ->
            !context.getBean(JdbcTemplate.class).queryForList("select 1 from " + table).isEmpty());
  }

  private static void awaitWatermark(Shop shop) {
    Patience.until(
        "a watermark",
        () ->
            shop.broker.stored(Shop.TOPIC).stream()
                .anyMatch(one -> one.headers().containsKey(Watermark.HEADER)));
  }

  private static void assertRefused(Shop shop, String words) {
    assertThat(assertThrows(AssertionError.class, () -> shop.run(_ -> {})))
        .hasStackTraceContaining(words);
  }

  private static void awaitHealth(
      ApplicationContext context, ServiceHealthAggregator.HealthLevel level) {
    MessagingComponents parts = context.getBean(MessagingComponents.class);
    Patience.until("health " + level, () -> ServiceHealthAggregator.of(parts).level() == level);
  }

  @Test
  void anInstanceWithoutARelayIsDegradedUntilAnotherRelaySends() {
    Shop shop =
        new Shop(false)
            .property("bowline.outbox.relay.enabled", "false")
            .property("bowline.outbox.relay.warn-after", "200ms");
    shop.run(context -> {
      awaitHealth(context, ServiceHealthAggregator.HealthLevel.UP);
      append(context);
      awaitHealth(context, ServiceHealthAggregator.HealthLevel.DEGRADED);
      assertThat(
              ServiceHealthAggregator.of(context.getBean(MessagingComponents.class))
                  .details()
                  .toString())
          .contains("RELAY OFF", "bowline.outbox.relay.enabled=true");
      assertThat(shop.broker.stored(Shop.TOPIC)).isEmpty();

      OutboxRelay other =
          OutboxRelay.of(
                  context.getBean(JdbcOutbox.class),
                  context.getBean(Bowline.class).producer("shop"))
              .start();
      try (other) {
        awaitHealth(context, ServiceHealthAggregator.HealthLevel.UP);
        assertThat(shop.broker.stored(Shop.TOPIC)).isNotEmpty();
      }
    });
  }

  @Test
  void anOutboxKeepsSentMessagesAndWritesWatermarksWithOnlyItsOwnTables() {
    Shop shop =
        new Shop(false)
            .property("bowline.database.tables", "outbox")
            .property("bowline.outbox.keep-sent", "7d")
            .property("bowline.producer.watermarks", "10ms");
    shop.run(context -> {
      append(context);
      awaitRow(context, "bowline_outbox_sent");
      awaitWatermark(shop);
      assertThat(
              context
                  .getBean(JdbcTemplate.class)
                  .queryForList(
                      "select 1 from information_schema.tables where table_name like"
                          + " 'BOWLINE%'"))
          .hasSize(8);
    });
  }

  @Test
  void theSenderAndTheListenersGetTheirStores() {
    new Shop(false)
        .with(Beans.class)
        .property("bowline.producer.sent-log", "10ms")
        .property("bowline.listener.gap-store", "true")
        .property("bowline.listener.attempt-store", "true")
        .property("bowline.listener.retry.attempts", "1000")
        .property("bowline.listener.dead-letters", "dead")
        .property("bowline.topics[0].dead-letters", "dead")
        .run(context -> {
          context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "1").join();
          context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "bad").join();
          List.of("bowline_sent_mark", "bowline_gap_chain", "bowline_attempt")
              .forEach(table -> awaitRow(context, table));
        });
  }

  @Test
  void wrongValuesEndTheStart() {
    assertRefused(new Shop(false).property("bowline.outbox.relay.threads", "99"), "it was 99");
    assertRefused(new Shop(false).property("bowline.outbox.max-pending", "0"), "maxPending");
    assertRefused(new Shop(false).property("bowline.database.tables", "outbx"), "version-guard");
    new Billing(Sending.class)
        .with("bowline.source=a", "bowline.producer.watermarks=1")
        .isRefused("Watermarks are");
    new Billing().with("bowline.producer.deadline=1s").isRefused("bowline.confirm-timeout");
    new Billing().with("bowline.topics[0].retention=7").isRefused("check its unit");
    new Billing(Beans.class).with("bowline.listener.gap-store=true").isRefused("DataSource");
  }

  @Test
  void anExistingTopicNeedsNoNumberOfLanes() {
    Billing service = new Billing();
    service.with("bowline.topics[0].lanes=3").run(_ -> {});
    new Billing().with("bowline.address=" + service.broker.address()).run(_ -> {});
  }

  @Test
  void aRetentionThatTheBrokerCannotSetIsReported() {
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing().with("bowline.topics[0].dead-letter-retention=30d").run(_ -> {});
      assertThat(log.warnings(ServiceTopicCreator.class))
          .contains("retention of topic orders.dead");
    }
  }

  @Test
  void aPortedServiceMustAcceptTheOrderOfItsOutbox() {
    Shop shop =
        new Shop(false).property("bowline.ported", "true").property("bowline.ported-from", "kafka");
    assertRefused(shop, "bowline.outbox.parallel-keys=true");
    new Shop(false)
        .property("bowline.ported", "true")
        .property("bowline.ported-from", "kafka")
        .property("bowline.outbox.parallel-keys", "true")
        .run(context -> {
          append(context);
          var relay =
              OutboxRelay.of(
                  context.getBean(JdbcOutbox.class),
                  context.getBean(Bowline.class).producer("shop").orderPerLane());
          assertThat(assertThrows(IllegalStateException.class, relay::start))
              .hasMessageContaining("orderPerLane");
        });
  }

  @Test
  void storageThatTheBrokerCannotApplyIsReported() {
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing()
          .with("bowline.topics[0].retention=7d", "bowline.topics[0].replicas=2")
          .run(_ -> {});
      assertThat(log.warnings(ServiceTopicCreator.class))
          .contains("retention of topic", "replication factor of topic");
      assertThat(log.warnings(IgnoredPropertyWarnings.class)).doesNotContain("bowline.topics");
    }
  }

  @Test
  void aChangeOfTheBrokerIsAcceptedOnlyByItsProperty() {
    new Shop(false).run(context -> assertThat(acceptsChange(context)).isFalse());
    new Shop(false)
        .property("bowline.accept-broker-change", "true")
        .run(context -> assertThat(acceptsChange(context)).isTrue());
  }

  private static boolean acceptsChange(ApplicationContext context) {
    return Connected.of(context.getBean(Bowline.class)).state().acceptsChange();
  }
}
