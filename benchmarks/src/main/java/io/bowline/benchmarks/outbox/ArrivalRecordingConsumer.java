// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A plain consumer that records when each message arrived. */
final class ArrivalRecordingConsumer implements AutoCloseable {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
  private static final long ARRIVAL_TIMEOUT_SECONDS = Patience.limit().toSeconds();

  private final MessageLatencyRecorder delays;
  private final CountDownLatch ready = new CountDownLatch(1);
  private final Thread thread;
  private volatile boolean closed;

  ArrivalRecordingConsumer(String hosts, String topic, MessageLatencyRecorder delays)
      throws InterruptedException {
    this.delays = delays;
    this.thread = new Thread(() -> pollUntilClosed(hosts, topic), "arrivals");
    thread.setDaemon(true);
    thread.start();
    ready.await();
  }

  private void pollUntilClosed(String hosts, String topic) {
    Map<String, Object> settings = Map.of("bootstrap.servers", hosts);
    try (KafkaConsumer<String, byte[]> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
      List<TopicPartition> lanes =
          IntStream.range(0, OutboxFixture.LANES)
              .mapToObj(lane -> new TopicPartition(topic, lane))
              .toList();
      consumer.assign(lanes);
      consumer.seekToBeginning(lanes);
      consumer.poll(Duration.ZERO);
      ready.countDown();
      while (!closed) {
        consumer.poll(POLL_TIMEOUT).forEach(this::recordArrival);
      }
    }
  }

  private void recordArrival(ConsumerRecord<String, byte[]> message) {
    byte[] number = message.headers().lastHeader("number").value();
    delays.recordArrival(Integer.parseInt(new String(number, UTF_8)));
  }

  /**
   * Waits until all messages have arrived.
   *
   * @throws IllegalStateException if some did not come within a minute
   */
  void awaitAll() throws InterruptedException {
    if (!delays.pendingArrivals().await(ARRIVAL_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          delays.pendingArrivals().getCount() + " messages did not come");
    }
  }

  @Override
  public void close() {
    closed = true;
    try {
      thread.join();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
