// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * The client's positions after a poll. They may be beyond the last record, since markers of
 * transactions and compacted records use offsets too.
 */
final class ConsumerPositionReader {
  /** Clients from 4.0 on return the positions with the records. */
  private static final boolean POLL_RETURNS_POSITIONS =
      Arrays.stream(ConsumerRecords.class.getMethods())
          .anyMatch(method -> method.getName().equals("nextOffsets"));

  private ConsumerPositionReader() {}

  /** The positions after a poll that returned these records. */
  static Map<TopicPartition, OffsetAndMetadata> afterPoll(
      ConsumerRecords<byte[], byte[]> records, Consumer<byte[], byte[]> consumer) {
    return POLL_RETURNS_POSITIONS ? records.nextOffsets() : readFromClient(consumer);
  }

  /** The position of each partition that has one. The client knows them, so no request is sent. */
  static Map<TopicPartition, OffsetAndMetadata> readFromClient(Consumer<byte[], byte[]> consumer) {
    Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
    for (TopicPartition partition : consumer.assignment()) {
      positionOf(consumer, partition)
          .ifPresent(
              next -> positions.put(partition, new OffsetAndMetadata(next, Optional.empty(), "")));
    }
    return positions;
  }

  private static OptionalLong positionOf(
      Consumer<byte[], byte[]> consumer, TopicPartition partition) {
    try {
      return OptionalLong.of(consumer.position(partition, Duration.ZERO));
    } catch (TimeoutException _) {
      return OptionalLong.empty();
    }
  }
}
