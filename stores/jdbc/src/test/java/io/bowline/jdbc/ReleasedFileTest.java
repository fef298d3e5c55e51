// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.StampCodec;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The file that a durable producer of a released version left, its broker being away. */
final class ReleasedFileTest {
  private static final String TOPIC = ReleasedTablesWriter.TOPIC;

  @ParameterizedTest(name = "format {0}")
  @MethodSource("io.bowline.jdbc.ReleasedTables#versions")
  void itsMessagesAreSentInOrderAndNewOnesFollow(int version, @TempDir Path folder)
      throws Exception {
    String name = "released/" + ReleasedTables.durableFile(version) + ".mv.db";
    try (InputStream in = getClass().getClassLoader().getResourceAsStream(name)) {
      Files.copy(Objects.requireNonNull(in, name), folder.resolve("shop.mv.db"));
    }
    InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(new TopicSpec(TOPIC, 4, List.of("beans")));
    }
    try (DurableProducer producer =
        DurableProducer.at(folder.resolve("shop"), "shop")
            .open(() -> Bowline.connect(broker.address()))) {
      producer.send(ReleasedTablesWriter.message("user-1", "sent-now"));
      Patience.until("nothing waits", () -> producer.pending().rows() == 0);
    }
    assertEquals(List.of("m0:1", "m1:2", "m2:3", "m3:4", "sent-now:5"), sent(broker, "user-1"));
    ReleasedTablesWriter.assertWhole(broker);
    if (version >= ReleasedTables.WITH_PLACEMENTS) {
      ReleasedTablesWriter.assertBinary(broker);
    }
  }

  /** Ids and numbers of a key, in the order in which they were sent. */
  static List<String> sent(InMemoryBroker broker, String key) {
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
