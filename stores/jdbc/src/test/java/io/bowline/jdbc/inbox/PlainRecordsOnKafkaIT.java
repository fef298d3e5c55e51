// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Stamp;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An inbox on PostgreSQL behind records that a plain client wrote to Kafka. */
final class PlainRecordsOnKafkaIT {
  private final String topic = "plain-" + UUID.randomUUID();
  private final Map<String, Object> client =
      Map.of("bootstrap.servers", Servers.kafka().address().replace("kafka://", ""));
  private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final List<String> applied = new CopyOnWriteArrayList<>();
  private final JdbcInbox inbox;

  PlainRecordsOnKafkaIT() {
    DataSource database = TestDatabases.POSTGRESQL.pooled();
    JdbcSchema.of(database).create();
    inbox = JdbcInbox.in(database, "billing").purgeByHand().open();
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
  }

  @AfterEach
  void close() {
    bowline.close();
    inbox.close();
  }

  private void write(List<Header> headers, String... bodies) throws Exception {
    try (var plain = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      for (String body : bodies) {
        plain.send(new ProducerRecord<>(topic, 0, "k", body, headers)).get();
      }
    }
  }

  /** A new group of the broker reads from the start, with the same inbox. */
  private void readUntil(int deliveries) {
    try (ReliableConsumer consumer =
        bowline
            .consumer(topic, "reader-" + UUID.randomUUID())
            .start(inbox.handler((message, _) -> applied.add(message.text())))) {
      Patience.until(
          deliveries + " deliveries to " + consumer.group(),
          () -> applied.size() + inbox.duplicates() >= deliveries);
    }
  }

  @Test
  void theRecordsOfARecreatedTopicAreNoDuplicates() throws Exception {
    write(List.of(), "a", "b");
    readUntil(2);
    try (Admin admin = Admin.create(client)) {
      admin.deleteTopics(List.of(topic)).all().get();
      Patience.until(
          "the topic is gone",
          TestDatabases.holds(() -> !admin.listTopics().names().get().contains(topic)));
    }
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
    write(List.of(), "a", "c");
    readUntil(4);
    readUntil(6);
    assertEquals(List.of("a", "b", "a", "c"), applied);
  }

  @Test
  void recordsWithTheHeadersOfOneMessageTakeEffectOnceEach() throws Exception {
    long digest = new Digest("orders").of("a,a,b".getBytes(UTF_8));
    String stamp = StampCodec.write(new Stamp("order-1", "shop", 1, null, null, digest));
    write(List.of(new RecordHeader(StampCodec.HEADER, stamp.getBytes(UTF_8))), "a", "a", "b");
    readUntil(3);
    readUntil(6);
    assertEquals(List.of("a", "a", "b"), applied);
  }
}
