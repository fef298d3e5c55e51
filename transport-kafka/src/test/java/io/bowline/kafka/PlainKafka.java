// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import io.bowline.testkit.Patience;
import io.bowline.testkit.PlainClient;
import io.bowline.transport.Outgoing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's own clients, beside ours. */
public final class PlainKafka implements PlainClient {
  private final String hosts;
  public final Admin admin;

  /** How many messages of each topic were read. */
  private final Map<String, Long> read = new HashMap<>();

  public PlainKafka(String address) {
    hosts = address.replace("kafka://", "");
    admin = Admin.create(Map.of("bootstrap.servers", hosts));
  }

  /** The settings of a client for this broker. */
  Map<String, Object> settings(Map<String, Object> more) {
    Map<String, Object> settings = new HashMap<>(more);
    settings.put("bootstrap.servers", hosts);
    return settings;
  }

  KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
    return new KafkaProducer<>(
        settings(more), new ByteArraySerializer(), new ByteArraySerializer());
  }

  public KafkaConsumer<byte[], byte[]> consumer() {
    return new KafkaConsumer<>(
        Map.of("bootstrap.servers", hosts, "auto.offset.reset", "earliest"),
        new ByteArrayDeserializer(),
        new ByteArrayDeserializer());
  }

  /** A member of a group that never commits by itself. */
  KafkaConsumer<byte[], byte[]> member(String group) {
    return new KafkaConsumer<>(
        Map.of("bootstrap.servers", hosts, "group.id", group, "enable.auto.commit", false),
        new ByteArrayDeserializer(),
        new ByteArrayDeserializer());
  }

  public @Nullable OffsetAndMetadata committed(String group, String topic, int lane) {
    Map<TopicPartition, OffsetAndMetadata> offsets =
        get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
    return offsets.get(new TopicPartition(topic, lane));
  }

  /** Commits an offset of lane 0. */
  public void commit(String group, String topic, long offset) {
    TopicPartition partition = new TopicPartition(topic, 0);
    get(
        admin
            .alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
            .all());
  }

  public long end(String topic, int lane) {
    TopicPartition partition = new TopicPartition(topic, lane);
    var ends =
        get(
            admin
                .listOffsets(Map.of(partition, org.apache.kafka.clients.admin.OffsetSpec.latest()))
                .all());
    return Objects.requireNonNull(ends.get(partition)).offset();
  }

  /** Stores texts under one key, each in a batch of its own. */
  public void store(String topic, int lane, String... texts) {
    try (KafkaProducer<byte[], byte[]> producer = producer(Map.of("linger.ms", 0))) {
      for (String text : texts) {
        write(producer, new ProducerRecord<>(topic, lane, new byte[] {1}, text.getBytes(UTF_8)));
      }
    }
  }

  /** Stores a text in lane 0, followed by the marker of its transaction. */
  public void storeInTransaction(String topic, String text) {
    long before = end(topic, 0);
    try (KafkaProducer<byte[], byte[]> producer = producer(Map.of("transactional.id", name()))) {
      producer.initTransactions();
      producer.beginTransaction();
      write(producer, new ProducerRecord<>(topic, 0, new byte[] {1}, text.getBytes(UTF_8)));
      producer.commitTransaction();
    }
    await(() -> end(topic, 0) == before + 2);
  }

  /** Changes a setting of a topic, and returns when the broker reports it. */
  public void set(String topic, String name, String value) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    AlterConfigOp change =
        new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    get(admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all());
    await(() ->
        new TopicOrBrokerConfig(get(admin.describeConfigs(List.of(resource)).all()).get(resource))
            .text(name)
            .equals(Optional.of(value)));
  }

  /**
   * Creates a topic, and returns when all nodes know it. Each learns of it by itself after the
   * controller has answered, and a look-up may ask any of them.
   */
  public void create(NewTopic topic) {
    get(admin.createTopics(List.of(topic)).all());
    get(admin.describeCluster().nodes()).forEach(node -> awaitKnownTo(node, topic.name()));
  }

  private void awaitKnownTo(Node node, String topic) {
    // The client repeats this request while the node does not know the topic.
    var options = new DescribeProducersOptions().brokerId(node.id());
    var answer = admin.describeProducers(List.of(new TopicPartition(topic, 0)), options).all();
    try {
      answer.toCompletionStage().toCompletableFuture().join();
    } catch (CompletionException refusal) {
      assertInstanceOf(NotLeaderOrFollowerException.class, refusal.getCause());
    }
  }

  public void delete(String topic) {
    get(admin.deleteTopics(List.of(topic)).all());
    await(() -> !get(admin.listTopics().names()).contains(topic));
  }

  /**
   * All but {@link Feature#PROPERTIES}: a record has only a time beside, and a copy one of its own.
   */
  @Override
  public Set<Feature> features() {
    return EnumSet.complementOf(EnumSet.of(Feature.PROPERTIES));
  }

  @Override
  public void write(String topic, Feature feature) {
    byte[] binary = {0, (byte) 0xff, 7};
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(
            topic,
            0,
            feature == Feature.BINARY_KEY ? binary : null,
            feature == Feature.NO_BODY ? null : "body".getBytes(UTF_8));
    switch (feature) {
      case BINARY_HEADER -> record.headers().add("h", binary);
      case NULL_HEADER -> record.headers().add("h", null);
      case REPEATED_HEADER ->
          record.headers().add("h", "1".getBytes(UTF_8)).add("h", "2".getBytes(UTF_8));
      case ODD_HEADER_NAME -> record.headers().add("größe 1", "x".getBytes(UTF_8));
      default -> {}
    }
    try (KafkaProducer<byte[], byte[]> producer = producer(Map.of())) {
      write(producer, record);
    }
  }

  /** Reads on where it read last, whatever the group. */
  @Override
  public String read(String topic, String group) {
    List<ConsumerRecord<byte[], byte[]>> got = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer = consumer()) {
      TopicPartition partition = new TopicPartition(topic, 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, read.merge(topic, 1L, Long::sum) - 1);
      await(() -> {
        consumer.poll(Duration.ofMillis(100)).forEach(got::add);
        return !got.isEmpty();
      });
    }
    ConsumerRecord<byte[], byte[]> record = got.getFirst();
    StringBuilder text = new StringBuilder(shown(record.key())).append(' ');
    record
        .headers()
        .forEach(header -> {
          if (!header.key().startsWith("bowline-")) {
            text.append(header.key()).append('=').append(shown(header.value())).append(' ');
          }
        });
    return text.append(shown(record.value())).toString();
  }

  private static String shown(byte @Nullable [] bytes) {
    return bytes == null ? "null" : HexFormat.of().formatHex(bytes);
  }

  /**
   * Returns when the record is stored. With several batches in flight to a new partition, the
   * client can lose the first one (KAFKA-15591).
   */
  static void write(KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record) {
    get(producer.send(record));
  }

  public static <T> T get(Future<T> future) {
    try {
      return future.get();
    } catch (ExecutionException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  public static String name() {
    return "plain-" + UUID.randomUUID();
  }

  public static Outgoing message(String topic, int lane, @Nullable String key, String text) {
    return new Outgoing(text, topic, lane, key, Map.of("h", "v"), text.getBytes(UTF_8));
  }

  public static void await(BooleanSupplier holds) {
    Patience.until("the condition in the stack trace holds", holds);
  }

  @Override
  public void close() {
    admin.close();
  }
}
