// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.ParallelConsumer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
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
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** One Kafka broker. Turns with the same backlog read the same log, each with a new group. */
final class KafkaUnevenFixture implements UnevenFixture {
  private static final Duration WAIT = Duration.ofMillis(100);

  private final BrokerServer server = Servers.kafka();
  private final String hosts = String.join(",", BrokerAddress.parse(server.address()).hosts(9092));
  private final Bowline bowline = Patience.connect(server.address());
  private final Map<String, String> topics = new HashMap<>();
  private final String run = Long.toString(System.currentTimeMillis(), 36);
  private int turn;

  @Override
  public String title() {
    return "Kafka, " + server.origin();
  }

  @Override
  public Bowline bowline() {
    return bowline;
  }

  @Override
  public List<Peer> peers() {
    return List.of(
        new Peer(PLAIN, this::plain),
        UnevenFixture.bowlineAt(server.address()),
        new Peer(
            "Parallel Consumer, 64",
            (source, handler) ->
                new ParallelConsumer(hosts, source.topic(), source.group(), HANDLERS, handler)));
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
    bowline.admin().ensure(TopicSpec.of(topic).lanes(Traffic.LANES));
    backlog.into(bowline, topic);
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
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            hosts,
            "group.id",
            group,
            "enable.auto.commit",
            false,
            "auto.offset.reset",
            "earliest");
    ByteArrayDeserializer bytes = new ByteArrayDeserializer();
    try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings, bytes, bytes)) {
      consumer.assign(List.of(partition));
      while (!closed.get()) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(WAIT);
        records.forEach(record -> UnevenFixture.handleWithRetries(handler, record.value()));
        if (!records.isEmpty()) {
          consumer.commitSync();
        }
      }
    }
  }

  @Override
  public void close() {
    bowline.close();
  }
}
