// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** Kafka's own consumer on one thread, with the same socket buffer as Bowline's. */
final class PlainKafkaConsumerAdapter implements ConsumerUnderTest {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final KafkaConsumer<String, byte[]> consumer;
  private final ConsumeBenchmarkTask task;
  private final boolean bare;
  private final CompletableFuture<Void> pollLoopEnded;
  private volatile boolean closed;

  private PlainKafkaConsumerAdapter(
      KafkaConsumer<String, byte[]> consumer, ConsumeBenchmarkTask task, boolean bare) {
    this.bare = bare;
    this.consumer = consumer;
    this.task = task;
    this.pollLoopEnded =
        CompletableFuture.runAsync(this::pollUntilClosed, work -> new Thread(work, "bare").start());
  }

  /** Opens readers that check nothing, and let the client commit automatically. */
  static Opener bare(String address) {
    return opener(address, true);
  }

  /** Opens readers that check the numbers of each key, and commit after each poll. */
  static Opener handWritten(String address) {
    return opener(address, false);
  }

  private static Opener opener(String address, boolean bare) {
    return task -> {
      Map<String, Object> settings =
          new HashMap<>(KafkaBenchmarkBroker.consumerSettings(address, task.topicAndGroup.group()));
      settings.put("receive.buffer.bytes", -1);
      settings.put("enable.auto.commit", bare);
      return new PlainKafkaConsumerAdapter(new KafkaConsumer<>(settings), task, bare);
    };
  }

  private void pollUntilClosed() {
    consumer.subscribe(List.of(task.topicAndGroup.topic()));
    KeyNumberCheck numbers = new KeyNumberCheck();
    while (!closed) {
      ConsumerRecords<String, byte[]> records = consumer.poll(POLL_TIMEOUT);
      for (ConsumerRecord<String, byte[]> record : records) {
        if (!bare) {
          numbers.requireNoGap(record.key(), record.headers().lastHeader("bowline-stamp").value());
        }
        task.handleOneMessage();
      }
      if (!records.isEmpty() && !bare) {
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
