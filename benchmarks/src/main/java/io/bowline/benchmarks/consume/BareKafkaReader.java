// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.servers.Kafka;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/**
 * Kafka's own consumer with the same guarantees as Bowline's: it commits after each handled poll.
 */
final class BareKafkaReader implements Reader {
  private static final Duration WAIT = Duration.ofMillis(100);

  private final KafkaConsumer<String, byte[]> consumer;
  private final Task task;
  private final CompletableFuture<Void> done;
  private volatile boolean closed;

  private BareKafkaReader(KafkaConsumer<String, byte[]> consumer, Task task) {
    this.consumer = consumer;
    this.task = task;
    this.done = CompletableFuture.runAsync(this::read, work -> new Thread(work, "bare").start());
  }

  static Opener opener(Kafka kafka) {
    return task -> new BareKafkaReader(kafka.consumer(task.source.group()), task);
  }

  private void read() {
    consumer.subscribe(List.of(task.source.topic()));
    while (!closed) {
      ConsumerRecords<String, byte[]> records = consumer.poll(WAIT);
      records.forEach(record -> task.handle());
      if (!records.isEmpty()) {
        consumer.commitSync();
      }
    }
    consumer.close();
  }

  @Override
  public void close() {
    closed = true;
    done.join();
  }
}
