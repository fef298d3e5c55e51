// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;

/** The shared Kafka broker, with a Bowline and an admin client connected to it. */
public final class KafkaBenchmarkBroker implements AutoCloseable {
  private final BrokerServer server = Servers.kafka();
  public final String address = server.address();
  public final String title = "Kafka, " + server.origin();

  /** The value of {@code bootstrap.servers}. */
  public final String bootstrapServers = bootstrapServers(address);

  public final Bowline bowline = Patience.connect(address);
  public final Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers));
  private @Nullable String lastCreatedTopic;

  /** Creates an empty topic, and deletes the previous one to free the disk. */
  public String replaceTopic(int lanes) throws Exception {
    if (lastCreatedTopic != null) {
      admin.deleteTopics(List.of(lastCreatedTopic)).all().get();
    }
    String fresh = "benchmark-" + Long.toString(System.nanoTime(), 36);
    bowline.admin().ensure(TopicSpec.of(fresh).lanes(lanes));
    lastCreatedTopic = fresh;
    return fresh;
  }

  /** Kafka's own consumer, which begins with the oldest message and commits only when asked. */
  public KafkaConsumer<String, byte[]> openPlainConsumer(String group) {
    return new KafkaConsumer<>(consumerSettings(address, group));
  }

  /**
   * The settings of a plain consumer that begins with the oldest message and commits only when
   * asked.
   */
  public static Map<String, Object> consumerSettings(String address, String group) {
    return Map.of(
        "bootstrap.servers",
        bootstrapServers(address),
        "group.id",
        group,
        "enable.auto.commit",
        false,
        "auto.offset.reset",
        "earliest",
        "key.deserializer",
        StringDeserializer.class,
        "value.deserializer",
        ByteArrayDeserializer.class);
  }

  /** The value of {@code bootstrap.servers} for an address. */
  public static String bootstrapServers(String address) {
    return String.join(",", BrokerAddress.parse(address).hosts(9092));
  }

  /** An address with further properties, such as {@code linger.ms=5}. */
  public static String addressWithProperties(String address, String properties) {
    return address + (address.contains("?") ? "&" : "?") + properties;
  }

  @Override
  public void close() {
    bowline.close();
    admin.close();
  }
}
