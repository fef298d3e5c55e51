// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

final class ConsumerPositionReaderTest {
  private static final TopicPartition READ = new TopicPartition("orders", 0);
  private static final TopicPartition EMPTY = new TopicPartition("orders", 1);

  @Test
  void aClientThatDoesNotTellThemIsAsked() {
    ScriptedConsumer consumer = new ScriptedConsumer();
    consumer.assign(List.of(READ, EMPTY));
    consumer.seek(READ, 0);
    consumer.seek(EMPTY, 7);
    consumer.addRecord(new ConsumerRecord<>("orders", 0, 0, null, new byte[0]));
    consumer.addRecord(new ConsumerRecord<>("orders", 0, 4, null, new byte[0]));
    ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ZERO);
    assertEquals(
        Map.of(READ, 5L, EMPTY, 7L), offsets(ConsumerPositionReader.readFromClient(consumer)));
    assertEquals(5, offsets(ConsumerPositionReader.afterPoll(records, consumer)).get(READ));
  }

  private static Map<TopicPartition, Long> offsets(Map<TopicPartition, OffsetAndMetadata> of) {
    return of.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().offset()));
  }
}
