// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.consumer.Unprocessable;
import io.bowline.conventions.guides.BillingListener.OrderPlaced;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Codec;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.BowlineListener;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Runs the samples of {@code dead-letters.md} that mark orders as failed. Two groups share the
 * dead-letter topic, one letter is unreadable, and a replayed order fails again. All messages have
 * one key, so the last mark shows that everything before it was handled.
 */
@Isolated("Spring Boot sets up the logging anew")
final class FailedOrdersIT {
  private static final Codec<OrderPlaced> CODEC = JacksonCodec.of(OrderPlaced.class);

  private static final String[] TOPIC_ENTRY = {
    "bowline.topics[0].name=orders.dead",
    "bowline.topics[0].lanes=1",
    "bowline.topics[0].groups=failed-orders",
    "bowline.topics[0].dead-letters=failed-orders.dead"
  };

  private final Set<String> failuresOfBilling = ConcurrentHashMap.newKeySet();
  private final AtomicInteger unreadableCallsOfBilling = new AtomicInteger();

  @EnableAutoConfiguration
  static final class SpringSample {
    private final Orders orders;

    SpringSample(JdbcTemplate jdbc) {
      orders = new Orders(jdbc);
    }

    @BowlineListener(
        topic = "orders.dead",
        group = "failed-orders",
        filter = "ofBilling",
        inbox = true,
        deadLetters = "failed-orders.dead")
    public void markFailed(OrderPlaced order) {
      orders.markFailed(order);
    }

    @Bean
    Predicate<Received> ofBilling() {
      return letter -> "billing".equals(letter.headers().get(DeadLetterHeaders.GROUP));
    }
  }

  private record Orders(JdbcTemplate jdbc) {
    void markFailed(OrderPlaced order) {
      jdbc.update("insert into effects (body) values (?)", order.id());
    }
  }

  private static void markFailed(OrderPlaced order, Received letter, Connection connection) {
    new Orders(SampleDatabase.sqlOn(connection)).markFailed(order);
  }

  /** Returns the consumer's connection, which closes it. */
  private static Bowline startPlainSample(
      String address, JdbcInbox inbox, InboxHandler markFailed) {
    Bowline bowline = Patience.connect(address);
    TopicSpec letters =
        TopicSpec.of("orders.dead")
            .lanes(1)
            .groups("failed-orders")
            .deadLetters("failed-orders.dead");
    bowline.admin().ensure(letters);
    bowline
        .consumer(letters, "failed-orders")
        .filter(letter -> "billing".equals(letter.headers().get(DeadLetterHeaders.GROUP)))
        .start(inbox.handler(markFailed));
    return bowline;
  }

  @ParameterizedTest(name = "Spring: {0}")
  @CsvSource({"true", "false"})
  void eachFailedOrderIsMarkedOnceOnKafka(boolean spring) throws Exception {
    assertMarksOnce(LocalKafka.startNew(), spring);
  }

  @Tag("long")
  @ParameterizedTest(name = "Spring: {0}")
  @CsvSource({"true", "false"})
  void eachFailedOrderIsMarkedOnceOnRabbitMq(boolean spring) throws Exception {
    assertMarksOnce(LocalRabbit.startNewest(), spring);
  }

  @Tag("long")
  @ParameterizedTest(name = "Spring: {0}")
  @CsvSource({"true", "false"})
  void eachFailedOrderIsMarkedOnceOnRocketMq(boolean spring) throws Exception {
    assertMarksOnce(LocalRocket.startNew(), spring);
  }

  /** The samples name their topics, so each has a broker of its own. */
  private void assertMarksOnce(BrokerServer broker, boolean spring) throws Exception {
    try (broker;
        Bowline bowline = Patience.connect(broker.address())) {
      SampleDatabase database = SampleDatabase.create(SampleDatabase.Kind.POSTGRESQL);
      TopicSpec topic =
          TopicSpec.of("orders").lanes(1).groups("stock", "billing").deadLetters("orders.dead");
      bowline.admin().ensure(topic);
      try (HikariDataSource pool = database.openPool(4);
          JdbcInbox inbox = JdbcInbox.in(pool, "failed-orders").open();
          AutoCloseable _ =
              spring
                  ? BillingListener.application(SpringSample.class, broker.address(), database)
                      .properties(TOPIC_ENTRY)
                      .run()
                  : startPlainSample(
                      broker.address(),
                      inbox,
                      InboxHandler.typed(CODEC, FailedOrdersIT::markFailed));
          ReliableProducer producer = bowline.producer("shop").open()) {
        JdbcTemplate sql = new JdbcTemplate(pool);
        producer.send(order("both")).join();
        producer.send(order("stock")).join();
        producer.send(order("billing-unreadable").text("{broken")).join();
        producer.send(order("billing-1")).join();
        failFirstInStockAndThenInBilling(bowline, topic);
        awaitMark(sql, "billing-1");
        assertEquals(1, countLetters(bowline, "failed-orders.dead", "failed-orders"));

        bowline.replay("orders.dead", "billing").ids(Set.of("both")).run(Patience.limit());
        producer.send(order("billing-2")).join();
        awaitMark(sql, "billing-2");

        assertEquals(Set.of("both", "both again"), failuresOfBilling);
        assertEquals(List.of("both", "billing-1", "billing-2"), readMarks(sql));

        long lettersOfBilling = countLetters(bowline, "orders.dead", "billing");
        bowline.replay("failed-orders.dead", "failed-orders").all().run(Patience.limit());
        Patience.until(
            "it has passed the filter and failed again",
            () -> countLetters(bowline, "failed-orders.dead", "failed-orders") == 1);
        assertEquals(lettersOfBilling, countLetters(bowline, "orders.dead", "billing"));
        assertEquals(1, unreadableCallsOfBilling.get());
      }
    }
  }

  private static long countLetters(Bowline bowline, String topic, String group) {
    return bowline.replay(topic, group).summary(Patience.limit()).letters();
  }

  private static Message order(String id) {
    return Message.of(new OrderPlaced(id, "anna", 1), CODEC).id(id);
  }

  private void failFirstInStockAndThenInBilling(Bowline bowline, TopicSpec topic) {
    Set<String> seenByStock = ConcurrentHashMap.newKeySet();
    bowline
        .consumer(topic, "stock")
        .start(order -> {
          seenByStock.add(order.id());
          if (!order.id().startsWith("billing")) {
            throw new Unprocessable("sold out");
          }
        });
    Patience.until("stock has written its letters", () -> seenByStock.contains("billing-1"));
    bowline
        .consumer(topic, "billing")
        .start(order -> {
          if (order.id().equals("both") && !failuresOfBilling.add("both")) {
            failuresOfBilling.add("both again");
          }
          if (order.id().equals("billing-unreadable")) {
            unreadableCallsOfBilling.incrementAndGet();
          }
          if (!order.id().equals("stock")) {
            throw new Unprocessable("no account");
          }
        });
  }

  private static void awaitMark(JdbcTemplate sql, String order) {
    Patience.until(
        order + " is marked", () -> readMarks(sql).contains(order), () -> readMarks(sql));
  }

  private static List<String> readMarks(JdbcTemplate sql) {
    return sql.queryForList("select body from effects order by id", String.class);
  }
}
