// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.DurableProducerBuilder;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The file that a durable producer of a released version left, its broker being away. */
public final class ReleasedFileTest {
  private static final String TOPIC = ReleasedTablesWriter.TOPIC;

  private final InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());

  @TempDir private Path folder;

  ReleasedFileTest() {
    try (Bowline bowline = connect()) {
      bowline.admin().ensure(new TopicSpec(TOPIC, 4, List.of("beans")));
    }
  }

  private Bowline connect() {
    return Bowline.connect(broker.address());
  }

  private DurableProducerBuilder copySample(int version) throws IOException {
    String name = "released/" + ReleasedTables.durableFile(version) + ".mv.db";
    try (InputStream in = getClass().getClassLoader().getResourceAsStream(name)) {
      Files.copy(Objects.requireNonNull(in, name), folder.resolve("shop.mv.db"));
    }
    return DurableProducer.at(folder.resolve("shop"), "shop");
  }

  @Test
  void itsRecordOfKafkaKeepsItsMessagesFromTheInMemoryBroker() throws IOException {
    try (DurableProducer producer =
        copySample(ReleasedTables.WITH_PLACEMENT_IN_FILE).open(this::connect)) {
      Supplier<String> health = () -> producer.relay().map(OutboxRelay::health).toString();
      Patience.until(
          "the relay is held",
          () -> health.get().contains("its store has topic " + TOPIC + " on kafka"),
          health);
      assertEquals(6, producer.pending().rows());
    }
    assertEquals(List.of(), broker.stored(TOPIC));
  }

  @ParameterizedTest(name = "format {0}")
  @MethodSource("io.bowline.jdbc.released.ReleasedTables#fileVersions")
  void itsMessagesAreSentInOrderAndNewOnesFollow(int version) throws Exception {
    DurableProducerBuilder file = copySample(version);
    if (version >= ReleasedTables.WITH_PLACEMENT_IN_FILE) {
      deleteRecordOfBroker(file);
    }
    try (DurableProducer producer = file.open(this::connect)) {
      producer.send(ReleasedTablesWriter.message("user-1", "sent-now"));
      Patience.until("nothing waits", () -> producer.pending().rows() == 0);
    }
    assertEquals(List.of("m0:1", "m1:2", "m2:3", "m3:4", "sent-now:5"), sent(broker, "user-1"));
    ReleasedTablesWriter.assertWhole(broker);
    if (version >= ReleasedTables.WITH_PLACEMENTS) {
      ReleasedTablesWriter.assertBinary(broker);
    }
  }

  private static void deleteRecordOfBroker(DurableProducerBuilder file) throws Exception {
    try (DurableProducer producer = file.open(ReleasedTablesWriter::noBroker)) {
      producer
          .outbox()
          .inTransaction(connection -> {
            JdbcCalls.execute(connection, "delete from bowline_gap_chain");
            return true;
          });
    }
  }

  /** Ids and numbers of a key, in the order in which they were sent. */
  public static List<String> sent(InMemoryBroker broker, String key) {
    return broker.stored(TOPIC).stream()
        .filter(message -> key.equals(message.key()))
        .map(ReleasedFileTest::reported)
        .toList();
  }

  private static String reported(Outgoing message) {
    String stamp = Objects.requireNonNull(message.headers().get(StampCodec.HEADER));
    var number = StampCodec.read(stamp).orElseThrow().keyNumber().orElseThrow();
    return message.messageId() + ":" + number.sequence();
  }
}
