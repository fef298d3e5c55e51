// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.ParallelConsumer;
import io.bowline.benchmarks.servers.Kafka;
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

/** One Kafka broker. Turns with the same backlog read the same log, each with a new group. */
final class KafkaUnevenFixture implements UnevenFixture {
  private static final Duration WAIT = Duration.ofMillis(100);

  private final Kafka kafka = new Kafka();
  private final Map<String, String> topics = new HashMap<>();
  private final String run = Long.toString(System.currentTimeMillis(), 36);
  private int turn;

  @Override
  public String title() {
    return kafka.title;
  }

  @Override
  public Bowline bowline() {
    return kafka.bowline;
  }

  @Override
  public List<Peer> peers() {
    return List.of(
        new Peer(PLAIN, this::plain),
        UnevenFixture.bowlineAt(kafka.address),
        new Peer(
            "Parallel Consumer, 64",
            (source, handler) ->
                new ParallelConsumer(
                    kafka.hosts, source.topic(), source.group(), HANDLERS, handler)));
  }

  @Override
  public Source source(Traffic backlog, boolean written) {
    turn++;
    String topic =
        written
            ? filled(backlog)
            : topics.computeIfAbsent(backlog.name() + backlog.size(), any -> filled(backlog));
    return new Source(topic, "readers-" + run + "-" + turn);
  }

  private String filled(Traffic backlog) {
    String topic = "uneven-" + run + "-" + turn;
    kafka.bowline.admin().ensure(TopicSpec.of(topic).lanes(Traffic.LANES));
    backlog.into(kafka.bowline, topic);
    return topic;
  }

  private AutoCloseable plain(Source source, Consumer<byte[]> handler) {
    AtomicBoolean closed = new AtomicBoolean();
    List<Thread> threads = new ArrayList<>();
    for (int lane = 0; lane < Traffic.LANES; lane++) {
      TopicPartition partition = new TopicPartition(source.topic(), lane);
      threads.add(new Thread(() -> read(partition, source.group(), handler, closed), "plain"));
    }
    threads.forEach(Thread::start);
    return () -> {
      closed.set(true);
      for (Thread thread : threads) {
        thread.join();
      }
    };
  }

  private void read(
      TopicPartition partition, String group, Consumer<byte[]> handler, AtomicBoolean closed) {
    try (KafkaConsumer<String, byte[]> consumer = kafka.consumer(group)) {
      consumer.assign(List.of(partition));
      while (!closed.get()) {
        ConsumerRecords<String, byte[]> records = consumer.poll(WAIT);
        records.forEach(record -> UnevenFixture.handleWithRetries(handler, record.value()));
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
