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
  static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
  static final long COMMIT_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

  /** How a reader commits. Those that commit by hand also check the numbers of each key. */
  enum Commits {
    AUTOMATIC,
    /** Without waiting, and as often as Bowline does. */
    ASYNCHRONOUS,
    /** After each poll, waiting for the answer. */
    BLOCKING
  }

  private final KafkaConsumer<String, byte[]> consumer;
  private final ConsumeBenchmarkTask task;
  private final Commits commits;
  private final CompletableFuture<Void> pollLoopEnded;
  private volatile boolean closed;

  private PlainKafkaConsumerAdapter(
      KafkaConsumer<String, byte[]> consumer, ConsumeBenchmarkTask task, Commits commits) {
    this.commits = commits;
    this.consumer = consumer;
    this.task = task;
    this.pollLoopEnded =
        CompletableFuture.runAsync(this::pollUntilClosed, work -> new Thread(work, "bare").start());
  }

  static Opener opener(String address, Commits commits) {
    return task ->
        new PlainKafkaConsumerAdapter(
            newClient(address, task, commits == Commits.AUTOMATIC), task, commits);
  }

  static KafkaConsumer<String, byte[]> newClient(
      String address, ConsumeBenchmarkTask task, boolean commitsAutomatically) {
    Map<String, Object> settings =
        new HashMap<>(KafkaBenchmarkBroker.consumerSettings(address, task.topicAndGroup.group()));
    settings.put("receive.buffer.bytes", -1);
    settings.put("enable.auto.commit", commitsAutomatically);
    return new KafkaConsumer<>(settings);
  }

  private void pollUntilClosed() {
    consumer.subscribe(List.of(task.topicAndGroup.topic()));
    KeyNumberCheck numbers = new KeyNumberCheck();
    long lastCommitNanos = System.nanoTime();
    while (!closed) {
      ConsumerRecords<String, byte[]> records = consumer.poll(POLL_TIMEOUT);
      for (ConsumerRecord<String, byte[]> record : records) {
        if (commits != Commits.AUTOMATIC) {
          numbers.requireNoGap(record.key(), record.headers().lastHeader("bowline-stamp").value());
        }
        task.handleOneMessage();
      }
      if (!records.isEmpty() && commits == Commits.BLOCKING) {
        consumer.commitSync();
      } else if (commits == Commits.ASYNCHRONOUS
          && System.nanoTime() - lastCommitNanos >= COMMIT_INTERVAL_NANOS) {
        consumer.commitAsync();
        lastCommitNanos = System.nanoTime();
      }
    }
    consumer.commitSync();
    consumer.close();
  }

  @Override
  public void close() {
    closed = true;
    pollLoopEnded.join();
  }
}
