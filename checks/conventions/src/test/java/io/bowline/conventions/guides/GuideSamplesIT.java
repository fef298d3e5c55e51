// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.transport.TopicSpec;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Runs the samples of the guides to locks, ids, the inbox, the version guard and key sequences in
 * two instances. One is restarted while the other works, and then each message arrives a second
 * time.
 */
@Isolated("Spring Boot sets up the logging anew")
final class GuideSamplesIT {
  private static final int ORDERS_PER_ROUND = 10;

  @AutoClose("shutdownNow")
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** The samples name their topics, so they cannot share a broker. */
  @AutoClose private final LocalKafka kafka = LocalKafka.startNew();

  private final List<String> placed = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @EnumSource
  void eachSampleHasEachEffectOnce(SampleDatabase.Kind kind) throws Exception {
    SampleDatabase database = SampleDatabase.create(kind);
    try (Bowline operator = Patience.connect(kafka.address())) {
      SampleService.TOPICS.forEach(operator.admin()::ensure);
      try (SampleService steady = new SampleService(kafka.address(), database)) {
        Future<?> beside;
        try (SampleService first = new SampleService(kafka.address(), database)) {
          beside = threads.submit(() -> placeOrders(steady, "steady", 2 * ORDERS_PER_ROUND));
          placeOrders(first, "first", ORDERS_PER_ROUND);
        }
        try (SampleService restarted = new SampleService(kafka.address(), database)) {
          placeOrders(restarted, "restarted", ORDERS_PER_ROUND);
          beside.get();
          placed.forEach(restarted::sendWithOwnId);
          Patience.until("the outbox is empty", steady::isOutboxEmpty);
          duplicateAllMessages();
          SampleService.TOPICS.forEach(topic -> awaitHandled(operator, topic));
        }
      }
    }

    assertEquals(List.of(), readAll(List.of("orders.dead", "accounts.dead")));
    try (HikariDataSource pool = database.openPool(1)) {
      assertEffects(new JdbcTemplate(pool));
    }
  }

  private int placeOrders(SampleService service, String name, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      service.placeOrder(name + "-" + i);
      placed.add(name + "-" + i);
    }
    return count;
  }

  private static void awaitHandled(Bowline operator, TopicSpec topic) {
    for (String group : topic.groups()) {
      Patience.until(
          topic.topic() + " is handled",
          () -> operator.admin().backlog(topic.topic(), group).messages() == 0);
    }
  }

  private void duplicateAllMessages() throws Exception {
    try (var producer =
        new KafkaProducer<>(
            clientSettings(), new ByteArraySerializer(), new ByteArraySerializer())) {
      for (var one : readAll(SampleService.TOPICS.stream().map(TopicSpec::topic).toList())) {
        producer
            .send(
                new ProducerRecord<>(
                    one.topic(), one.partition(), one.key(), one.value(), one.headers()))
            .get();
      }
    }
  }

  /** Reads the messages of topics with Kafka's own client, without watermarks. */
  private List<ConsumerRecord<byte[], byte[]>> readAll(List<String> topics) {
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    try (var reader =
        new KafkaConsumer<>(
            clientSettings(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      List<TopicPartition> lanes =
          topics.stream()
              .flatMap(topic -> reader.partitionsFor(topic).stream())
              .map(lane -> new TopicPartition(lane.topic(), lane.partition()))
              .toList();
      reader.assign(lanes);
      reader.seekToBeginning(lanes);
      reader
          .endOffsets(lanes)
          .forEach((lane, end) -> {
            while (reader.position(lane) < end) {
              reader.poll(Duration.ofMillis(100)).forEach(records::add);
            }
          });
    }
    return records.stream().filter(one -> one.key() != null).toList();
  }

  private Map<String, Object> clientSettings() {
    return Map.of("bootstrap.servers", URI.create(kafka.address()).getAuthority());
  }

  private void assertEffects(JdbcTemplate sql) {
    List<String> orders = sorted(placed);
    List<String> sales =
        placed.stream()
            .flatMap(order -> Stream.of(order, "snowflake " + order, "block " + order))
            .sorted()
            .toList();
    List<String> changes =
        IntStream.rangeClosed(1, placed.size()).mapToObj(Integer::toString).toList();
    assertAll(
        () -> assertEquals(2L * placed.size(), SampleDatabase.readBalance(sql, "anna"), "locks"),
        () -> assertEquals(sales, sorted(readEffects(sql, "inbox")), "ids and inbox"),
        () ->
            assertEquals(
                orders,
                sorted(sql.queryForList("select id from invoices", String.class)),
                "Spring"),
        () -> assertEquals(changes, readEffects(sql, "guard"), "outbox and guard"),
        () -> assertEquals(orders, sorted(readEffects(sql, "sequences")), "key sequences"));
  }

  private static List<String> readEffects(JdbcTemplate sql, String sample) {
    return sql.queryForList(
        "select body from effects where sample = ? order by id", String.class, sample);
  }

  private static List<String> sorted(List<String> values) {
    return values.stream().sorted().toList();
  }
}
