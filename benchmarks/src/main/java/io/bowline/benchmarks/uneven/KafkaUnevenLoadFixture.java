// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.ParallelConsumerAdapter;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * One Kafka broker. Measurements with the same backlog read the same log, each with a new group.
 */
final class KafkaUnevenLoadFixture implements UnevenLoadFixture {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
  private final Map<String, String> topics = new HashMap<>();
  private final String runId = Long.toString(System.currentTimeMillis(), 36);
  private int measurementNumber;

  @Override
  public String title() {
    return kafka.title;
  }

  @Override
  public Bowline bowline() {
    return kafka.bowline;
  }

  @Override
  public List<NamedConsumer> consumersUnderTest() {
    return List.of(
        new NamedConsumer(PLAIN_CONSUMER_LABEL, this::startPlainConsumers),
        UnevenLoadFixture.bowlineAt(kafka.address),
        new NamedConsumer(
            "Parallel Consumer, 64",
            (source, handler) ->
                new ParallelConsumerAdapter(
                    kafka.bootstrapServers, source.topic(), source.group(), HANDLERS, handler)));
  }

  @Override
  public TopicWithGroup prepareBacklog(BenchmarkTraffic backlog, boolean willSendMore) {
    measurementNumber++;
    String topic =
        willSendMore
            ? createFilledTopic(backlog)
            : topics.computeIfAbsent(
                backlog.name() + backlog.bodyBytes(), any -> createFilledTopic(backlog));
    return new TopicWithGroup(topic, "readers-" + runId + "-" + measurementNumber);
  }

  private String createFilledTopic(BenchmarkTraffic backlog) {
    String topic = "uneven-" + runId + "-" + measurementNumber;
    kafka.bowline.admin().ensure(TopicSpec.of(topic).lanes(BenchmarkTraffic.LANES));
    backlog.sendToTopic(kafka.bowline, topic);
    return topic;
  }

  private AutoCloseable startPlainConsumers(TopicWithGroup source, Consumer<byte[]> handler) {
    AtomicBoolean closed = new AtomicBoolean();
    List<Thread> threads = new ArrayList<>();
    for (int lane = 0; lane < BenchmarkTraffic.LANES; lane++) {
      TopicPartition partition = new TopicPartition(source.topic(), lane);
      threads.add(
          new Thread(() -> pollUntilClosed(partition, source.group(), handler, closed), "plain"));
    }
    threads.forEach(Thread::start);
    return () -> {
      closed.set(true);
      for (Thread thread : threads) {
        thread.join();
      }
    };
  }

  private void pollUntilClosed(
      TopicPartition partition, String group, Consumer<byte[]> handler, AtomicBoolean closed) {
    try (KafkaConsumer<String, byte[]> consumer = kafka.openPlainConsumer(group)) {
      consumer.assign(List.of(partition));
      while (!closed.get()) {
        ConsumerRecords<String, byte[]> records = consumer.poll(POLL_TIMEOUT);
        records.forEach(record -> UnevenLoadFixture.handleWithRetries(handler, record.value()));
        if (!records.isEmpty()) {
          consumer.commitSync();
        }
      }
    }
  }

  @Override
  public void close() {
    kafka.close();
  }
}
