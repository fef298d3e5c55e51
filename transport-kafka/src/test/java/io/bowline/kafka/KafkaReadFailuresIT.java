// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.kafka.engine.connect.SharedAdminClient;
import io.bowline.kafka.engine.receive.SubscriptionAdminRequests;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalKafkaCluster;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What cannot be read is reported with its lane and cause, and stops no other lane. */
final class KafkaReadFailuresIT {
  /** The position of the format version in a batch. */
  private static final int MAGIC = 16;

  /** A position that the checksum of a batch covers. */
  private static final int TIMESTAMP = 30;

  private final BrokerServer server = Servers.kafka();
  private final PlainKafka kafka = new PlainKafka(server.address());
  private final String topic = PlainKafka.name();

  @AfterEach
  void close() {
    kafka.close();
  }

  private Transport open(String address, String protocol) {
    Transport transport =
        Transports.open(Patience.config(address).properties(Map.of("group.protocol", protocol)));
    transport.admin().ensure(TopicSpec.of(topic).lanes(4));
    return transport;
  }

  @Test
  void aCodecThatCannotBeLoadedIsNamedAndOtherLanesAreRead(@TempDir Path folder) throws Exception {
    eachCodecIsNamed("snappy", "classic", folder);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"zstd, classic", "zstd, consumer", "snappy, consumer"})
  void eachCodecIsNamed(String codec, String protocol, @TempDir Path folder)
      throws IOException, InterruptedException {
    open(server.address(), protocol).close();
    kafka.store(topic, 0, "a");
    kafka.store(topic, 1, "plain");
    kafka.store(topic, 3, "b");
    try (KafkaProducer<byte[], byte[]> packing =
        kafka.producer(Map.of("compression.type", codec))) {
      PlainKafka.write(packing, new ProducerRecord<>(topic, 1, null, "packed".getBytes(UTF_8)));
      PlainKafka.write(packing, new ProducerRecord<>(topic, 2, null, "packed".getBytes(UTF_8)));
    }
    Path unwritable = Files.createFile(folder.resolve("file")).resolve("below");
    JavaCommand reader =
        JavaCommand.of(CodeclessReader.class, server.address(), protocol, topic)
            .options(
                List.of(
                    "-DZstdTempFolder=" + unwritable, "-Dorg.xerial.snappy.tempdir=" + unwritable));
    String output = Programs.run(reader, folder);
    String failure = output.substring(output.indexOf("FAILURE "));
    assertTrue(failure.contains(codec) && failure.contains("java.io.tmpdir"), output);
    assertFalse(output.contains("check the broker"), output);
  }

  @Test
  void aDamagedBatchIsReportedUntilItIsIntactAndOtherLanesAreRead() throws IOException {
    eachDamageIsReported("classic", TIMESTAMP);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"consumer, " + TIMESTAMP, "classic, " + MAGIC, "consumer, " + MAGIC})
  void eachDamageIsReported(String protocol, int position) throws IOException {
    try (Transport transport = open(server.address(), protocol)) {
      kafka.store(topic, 0, "a");
      kafka.store(topic, 1, "damaged");
      flip(position);
      try (Member member = new Member(transport, topic, topic)) {
        String failure = member.failure("lane 1: reading from offset 0 fails");
        assertTrue(failure.contains("orrupt"), failure);
        kafka.store(topic, 2, "b");
        assertEquals(Set.of("a", "b"), Set.copyOf(member.receive("a", "b")));
        flip(position);
        assertEquals(3, member.receive("damaged").size());
        member.pollUntil(() -> member.subscription.readFailure().isEmpty());
      }
    }
  }

  /** Changes a bit of the first batch of lane 1 in the broker's file. */
  private void flip(int position) throws IOException {
    assumeTrue(server.proxied().isPresent(), "needs the files of a broker that the tests started");
    int broker = PlainKafka.get(kafka.admin.describeCluster().nodes()).iterator().next().id();
    var folders = PlainKafka.get(kafka.admin.describeLogDirs(List.of(broker)).allDescriptions());
    String logs = Objects.requireNonNull(folders.get(broker)).keySet().iterator().next();
    Path segment = Path.of(logs, topic + "-1", "0".repeat(20) + ".log");
    assumeTrue(Files.isWritable(segment), "needs the broker's files");
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      file.seek(position);
      int value = file.read();
      file.seek(position);
      file.write(value ^ 0x10);
    }
  }

  @Test
  @Tag("long")
  void brokersThatCannotBeReachedAreReportedUntilTheyAnswer() {
    assumeTrue(server.proxied().isPresent(), "needs a proxy");
    BrokerServer.Proxied proxied = server.proxied().orElseThrow();
    try (Transport transport = open(proxied.address(), "classic");
        Member member = new Member(transport, topic, topic)) {
      member.pollUntil(() -> member.lanes.size() == 4);
      try {
        proxied.proxy().freeze();
        member.failure("no broker of the cluster answers");
      } finally {
        proxied.proxy().forward();
      }
      member.pollUntil(() -> member.subscription.readFailure().isEmpty());
    }
  }

  /** The comparison of this offset with the position decides whether a silent lane is quiet. */
  @Test
  void theEndOfALaneIsBeforeItsOpenTransaction() {
    open(server.address(), "classic").close();
    kafka.store(topic, 0, "a");
    KafkaClientSettings settings = KafkaClientSettings.of(Patience.config(server.address()));
    SharedAdminClient admin =
        new SharedAdminClient(() -> Admin.create(settings.forAdmin()), settings);
    try (KafkaProducer<byte[], byte[]> open = kafka.producer(Map.of("transactional.id", topic))) {
      open.initTransactions();
      open.beginTransaction();
      PlainKafka.write(open, new ProducerRecord<>(topic, 0, null, new byte[1]));
      Map<Integer, CompletableFuture<Long>> ends =
          new SubscriptionAdminRequests(
                  new SubscriptionAdminRequests.SharedLookups(admin, admin),
                  new SubscriptionSpec(topic, topic, 1))
              .lookUpEndOffsets(Set.of(0));
      assertEquals(1, PlainKafka.get(Objects.requireNonNull(ends.get(0))));
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  @Test
  @Tag("long")
  void aLaneWithoutALeaderIsReportedUntilItHasOne() {
    try (LocalKafkaCluster cluster = LocalKafkaCluster.startNew();
        PlainKafka plain = new PlainKafka(cluster.address());
        Transport transport = Transports.open(Patience.config(cluster.address()))) {
      NewTopic unreplicated = new NewTopic(topic, Map.of(0, List.of(1), 1, List.of(2)));
      plain.create(unreplicated);
      plain.store(topic, 1, "a");
      try (Member member = new Member(transport, topic, topic)) {
        member.receive("a");
        cluster.kill(2);
        member.failure("lane 1: there is no leader");
        plain.store(topic, 0, "b");
        member.receive("b");
        cluster.start(2);
        member.pollUntil(() -> member.subscription.readFailure().isEmpty());
      }
    }
  }
}
