// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** Kafka's own consumer with the same guarantees as Bowline's: it commits only handled polls. */
final class PlainKafkaConsumerAdapter implements ConsumerUnderTest {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final KafkaConsumer<String, byte[]> consumer;
  private final ConsumeBenchmarkTask task;
  private final boolean autoCommit;
  private final CompletableFuture<Void> pollLoopEnded;
  private volatile boolean closed;

  private PlainKafkaConsumerAdapter(
      KafkaConsumer<String, byte[]> consumer, ConsumeBenchmarkTask task, boolean autoCommit) {
    this.autoCommit = autoCommit;
    this.consumer = consumer;
    this.task = task;
    this.pollLoopEnded =
        CompletableFuture.runAsync(this::pollUntilClosed, work -> new Thread(work, "bare").start());
  }

  /**
   * Opens readers with the same socket buffer as Bowline's. They commit after each poll, unless the
   * client commits automatically.
   */
  static Opener opener(String address, boolean autoCommit) {
    return task -> {
      Map<String, Object> settings =
          new HashMap<>(KafkaBenchmarkBroker.consumerSettings(address, task.topicAndGroup.group()));
      settings.put("receive.buffer.bytes", -1);
      settings.put("enable.auto.commit", autoCommit);
      return new PlainKafkaConsumerAdapter(new KafkaConsumer<>(settings), task, autoCommit);
    };
  }

  private void pollUntilClosed() {
    consumer.subscribe(List.of(task.topicAndGroup.topic()));
    while (!closed) {
      ConsumerRecords<String, byte[]> records = consumer.poll(POLL_TIMEOUT);
      records.forEach(record -> task.handleOneMessage());
      if (!records.isEmpty() && !autoCommit) {
        consumer.commitSync();
      }
    }
    consumer.close();
  }

  @Override
  public void close() {
    closed = true;
    pollLoopEnded.join();
  }
}
