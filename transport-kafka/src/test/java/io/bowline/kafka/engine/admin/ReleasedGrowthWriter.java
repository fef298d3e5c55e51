// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.kafka.PlainKafka;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Growth;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Writes the sample of a topic that is growing from one lane to two: run by name alone, when a
 * format changes. {@code ReleasedGrowthIT} reads it.
 */
public final class ReleasedGrowthWriter {
  public static final String FILE = "growth-1.txt";
  public static final List<String> KEYS = List.of("a", "b", "c", "d");

  /** Stands in the sample for the id that Kafka gave the topic. */
  public static final String TOPIC_ID = "TOPIC_ID";

  @AutoClose private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  @AutoClose private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final String topic = PlainKafka.name();
  private final List<String> lines = new ArrayList<>();

  @Test
  void write() throws IOException {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
    sendToEachKey(bowline, topic, "1");
    bowline
        .admin()
        .grow(
            topic,
            2,
            Duration.ZERO,
            (growth, _) -> {
              if (growth.state() == Growth.State.MOVING && lines.isEmpty()) {
                sendToEachKey(bowline, topic, "2");
                OffsetAndMetadata state =
                    Objects.requireNonNull(
                        kafka.committed(KafkaTopicGrowth.growthRecordGroupOf(topic), topic, 0));
                lines.add(state.metadata().replace(topicId(kafka, topic), TOPIC_ID));
                copyLane(0);
                copyLane(1);
              }
            });
    Files.write(Files.createDirectories(Path.of("target", "released")).resolve(FILE), lines);
  }

  public static void sendToEachKey(Bowline bowline, String topic, String text) {
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      List<Message> messages =
          KEYS.stream().map(key -> Message.to(topic).key(key).text(text)).toList();
      assertTrue(producer.sendAll(messages).join().allConfirmed());
    }
  }

  public static String topicId(PlainKafka kafka, String topic) {
    var topics = PlainKafka.get(kafka.admin.describeTopics(List.of(topic)).allTopicNames());
    return Objects.requireNonNull(topics.get(topic)).topicId().toString();
  }

  private void copyLane(int lane) {
    TopicPartition partition = new TopicPartition(topic, lane);
    long end = kafka.end(topic, lane);
    try (KafkaConsumer<byte[], byte[]> reader = kafka.consumer()) {
      reader.assign(List.of(partition));
      reader.seek(partition, 0);
      Patience.until(
          "the lane is read",
          () -> {
            reader.poll(Duration.ofMillis(100)).forEach(record -> lines.add(line(record)));
            return reader.position(partition) >= end;
          });
    }
  }

  private static String line(ConsumerRecord<byte[], byte[]> record) {
    StringJoiner line =
        new StringJoiner(" ")
            .add("" + record.partition())
            .add(text(record.key()))
            .add(text(record.value()));
    record.headers().forEach(header -> line.add(header.key()).add(text(header.value())));
    return line.toString();
  }

  private static String text(byte @Nullable [] bytes) {
    return bytes == null ? "-" : new String(bytes, UTF_8);
  }
}
