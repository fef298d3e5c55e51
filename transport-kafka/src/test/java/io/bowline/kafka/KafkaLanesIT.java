// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lanes without room beside lanes that are read, with backlogs beyond all bounds of memory. */
final class KafkaLanesIT {
  private final String address = Servers.kafka().address();
  private final PlainKafka kafka = new PlainKafka(address);
  private final String topic = PlainKafka.name();

  @AfterEach
  void close() {
    kafka.delete(topic);
    kafka.close();
  }

  private void store(int lanes, int messages, int bytes, String codec, int batchBytes) {
    try (Transport transport = Transports.open(Patience.config(address))) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(lanes));
    }
    byte[] body = new byte[bytes];
    try (KafkaProducer<byte[], byte[]> producer =
        kafka.producer(
            Map.of("compression.type", codec, "batch.size", batchBytes, "linger.ms", 100))) {
      for (int lane = 0; lane < lanes; lane++) {
        for (int i = 0; i < messages; i++) {
          ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, lane, null, body);
          record.headers().add("h", new byte[1]);
          var _ = producer.send(record);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void aLaneWithoutRoomDelaysNoOtherAndContinuesInOrder(String protocol) {
    store(2, 2_500, 10_240, "none", 100_000);
    var config = Patience.config(address).properties(Map.of("group.protocol", protocol));
    try (Transport transport = Transports.open(config);
        Member member = new Member(transport, topic, topic)) {
      new StallingReader(member, 2, 2_500).run();
    }
    for (int lane = 0; lane < 2; lane++) {
      assertEquals(2_500, Objects.requireNonNull(kafka.committed(topic, topic, lane)).offset());
    }
  }

  /** Removes the last byte of each value, and so fails on an empty one, as decrypting would. */
  public static final class Unwrapping implements ConsumerInterceptor<byte[], byte[]> {
    @Override
    @SuppressWarnings({
      "deprecation",
      "removal"
    }) // the other constructor does not exist in clients before 4.0
    public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
      Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> changed = new HashMap<>();
      for (ConsumerRecord<byte[], byte[]> one : records) {
        byte[] value = Arrays.copyOf(one.value(), one.value().length - 1);
        changed
            .computeIfAbsent(
                new TopicPartition(one.topic(), one.partition()), _ -> new ArrayList<>())
            .add(
                new ConsumerRecord<>(one.topic(), one.partition(), one.offset(), one.key(), value));
      }
      return new ConsumerRecords<>(changed);
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public void close() {}
  }

  /** One response unpacks to 40 MB, which is more than a poll may return. */
  @Test
  void anInterceptorSeesEveryValueOfACompressedBacklogWhole() {
    store(2, 200, 100_001, "gzip", 1_000_000);
    Queue<Integer> sizes = new ConcurrentLinkedQueue<>();
    try (Bowline bowline =
        Bowline.at(address)
            .connectTimeout(Patience.connect())
            .property("interceptor.classes", Unwrapping.class.getName())
            .connect()) {
      ReliableConsumer consumer =
          bowline.consumer(topic, topic).start(message -> sizes.add(message.body().length));
      Patience.until("all are handled", () -> sizes.size() >= 400, sizes::size);
      consumer.close();
    }
    assertEquals(Set.of(100_000), Set.copyOf(sizes));
    assertEquals(400, sizes.size());
  }

  @Test
  void stalledLanesOfCompressedBatchesFitIntoASmallHeap(@TempDir Path folder) throws Exception {
    stalledLanesFitIntoASmallHeap("classic", 32, 500, 10_240, "lz4", 100_000, folder);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "classic, 32, 8000, 1024, none, 16384",
    "consumer, 32, 8000, 1024, none, 16384",
    "classic, 64, 20000, 100, none, 16384",
    "classic, 64, 400, 10240, none, 1000000",
    "consumer, 64, 600, 10240, lz4, 100000"
  })
  void stalledLanesFitIntoASmallHeap(
      String protocol,
      int lanes,
      int messages,
      int bytes,
      String codec,
      int batchBytes,
      @TempDir Path folder)
      throws IOException, InterruptedException {
    store(lanes, messages, bytes, codec, batchBytes);
    Programs.run(
        JavaCommand.of(StallingReader.class, address, protocol, topic, "" + lanes, "" + messages)
            .maxHeap("56m"),
        folder);
  }
}
