// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.kafka.engine.admin.ReleasedGrowthWriter;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Growth;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A growth that a released version began, restored by a plain client, is continued by this one. */
final class ReleasedGrowthIT {
  @AutoClose private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  @AutoClose private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final String topic = PlainKafka.name();

  @Test
  void itIsFinishedAndItsFenceKeepsTheOrderOfKeys() throws IOException {
    restore();
    assertEquals(new Growth(1, 2, Growth.State.MOVING), bowline.admin().planGrowth(topic, 2));
    assertEquals(
        new Growth(1, 2, Growth.State.DONE),
        bowline.admin().grow(topic, 2, Duration.ZERO, (_, _) -> {}));
    ReleasedGrowthWriter.sendToEachKey(bowline, topic, "3");

    Map<String, Integer> attempts = new ConcurrentHashMap<>();
    Map<String, String> handled = new ConcurrentHashMap<>();
    bowline
        .consumer(topic, topic + "-g")
        .retry(Retry.forever())
        .start(message -> {
          String key = message.key().orElseThrow();
          if (message.text().equals("1") && attempts.merge(key, 1, Integer::sum) <= 3) {
            throw new IOException("fails, so that a lane without a fence would overtake it");
          }
          handled.merge(key, message.text(), String::concat);
        });
    int keys = ReleasedGrowthWriter.KEYS.size();
    Patience.until(
        "all are handled",
        () -> String.join("", handled.values()).length() >= 3 * keys,
        () -> handled);
    assertEquals(Collections.nCopies(keys, "123"), List.copyOf(handled.values()));
  }

  private void restore() throws IOException {
    List<String> lines;
    try (InputStream in =
        getClass().getResourceAsStream("/released/" + ReleasedGrowthWriter.FILE)) {
      lines = new String(Objects.requireNonNull(in).readAllBytes(), UTF_8).lines().toList();
    }
    bowline.admin().ensure(TopicSpec.of(topic).lanes(2));
    try (KafkaProducer<byte[], byte[]> producer = kafka.producer(Map.of())) {
      lines.stream().skip(1).forEach(line -> PlainKafka.write(producer, record(line)));
    }
    String state =
        lines
            .getFirst()
            .replace(ReleasedGrowthWriter.TOPIC_ID, ReleasedGrowthWriter.topicId(kafka, topic));
    var commit = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0, state));
    PlainKafka.get(kafka.admin.alterConsumerGroupOffsets("bowline.grow." + topic, commit).all());
  }

  private ProducerRecord<byte[], byte[]> record(String line) {
    String[] words = line.split(" ", -1);
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(topic, Integer.valueOf(words[0]), bytes(words[1]), bytes(words[2]));
    for (int i = 3; i < words.length; i += 2) {
      record.headers().add(words[i], bytes(words[i + 1]));
    }
    return record;
  }

  private static byte @Nullable [] bytes(String word) {
    return word.equals("-") ? null : word.getBytes(UTF_8);
  }
}
