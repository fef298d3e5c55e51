// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.DurableProducerBuilder;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.Warnings;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxHealth;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damage among the waiting messages of a durable producer, and the remedy that its error gives. */
final class DamagedMessagesTest {
  private static final int BLOCK = 4_096;
  private static final TopicSpec ORDERS =
      TopicSpec.of("orders").groups("billing").deadLetters("dead");

  private final InMemoryBroker broker = InMemoryBroker.named("damaged-" + UUID.randomUUID());
  private final Path folder;
  private final Path file;

  DamagedMessagesTest(@TempDir Path folder) {
    this.folder = folder;
    this.file = folder.resolve("shop.mv.db");
    try (Bowline bowline = connect()) {
      bowline.admin().ensure(ORDERS);
    }
  }

  private Bowline connect() {
    return Bowline.connect(broker.address());
  }

  private static Bowline noBroker() {
    throw new IllegalStateException("The broker is away");
  }

  private DurableProducerBuilder shop() {
    return DurableProducer.at(folder.resolve("shop"), "shop");
  }

  private static Message message(int number, String key, int bytes) {
    byte[] body = new byte[bytes];
    new Random(number).nextBytes(body);
    return Message.to("orders").key(key).id("m" + number).body(body);
  }

  private List<Message> store(int count, IntFunction<Message> message) {
    List<Message> messages = IntStream.range(0, count).mapToObj(message).toList();
    try (DurableProducer producer = shop().open(DamagedMessagesTest::noBroker)) {
      producer.send(messages);
    }
    return messages;
  }

  /**
   * Erases bytes before each copy of a message's body. Compression keeps runs of 32 random bytes.
   */
  private byte[] eraseBefore(Message message, int bytes) throws IOException {
    byte[] content = Files.readAllBytes(file);
    for (int at = bytes; at < content.length - 8; at++) {
      for (int offset : new int[] {0, 8}) {
        if (Arrays.equals(content, at, at + 8, message.body(), offset, offset + 8)) {
          Arrays.fill(content, at - bytes, at, (byte) 0);
        }
      }
    }
    Files.write(file, content);
    return content;
  }

  private List<Outgoing> sent() {
    return broker.stored("orders").stream().filter(message -> message.key() != null).toList();
  }

  private static void awaitEmpty(DurableProducer producer) {
    Patience.until("nothing waits", () -> producer.pending().rows() == 0);
  }

  private long salvageAndSend() {
    Path salvaged = folder.resolve("salvaged-" + UUID.randomUUID());
    long copied = shop().salvageTo(salvaged);
    try (DurableProducer producer = DurableProducer.at(salvaged, "shop").open(this::connect)) {
      awaitEmpty(producer);
    }
    return copied;
  }

  /** The first damage is inside the message. The second also hits the page that holds it. */
  @ParameterizedTest
  @ValueSource(ints = {20, 44})
  void anUnreadableMessageIsReportedAndParksOnlyItsKey(int erasedBytes) throws IOException {
    List<Message> stored = store(6, i -> message(i, i % 2 == 0 ? "anna" : "ben", 100_000));
    eraseBefore(stored.get(2), erasedBytes);
    try (Warnings errors = new Warnings(DurableProducer.class);
        DurableProducer producer = shop().open(this::connect)) {
      assertTrue(errors.contain(file + " is damaged"));
      Patience.until(
          "the others are sent",
          () -> producer.pending().rows() == 2 && producer.relay().isPresent(),
          producer::pending);
      assertEquals(
          List.of("m0", "m1", "m3", "m5"),
          sent().stream().map(Outgoing::messageId).sorted().toList());
      assertEquals(1, producer.pending().parked());
      OutboxHealth health = producer.relay().orElseThrow().health();
      assertEquals(OutboxHealth.Status.DEGRADED, health.status());
      assertTrue(
          health.reasons().toString().contains("1 of its 6 waiting messages"), health.toString());
    }
    assertEquals(1, salvageAndSend());
  }

  @Test
  void aTableThatCannotBeScannedIsRefusedUnchangedAndItsOtherRowsAreSalvaged() throws IOException {
    List<Message> stored = store(300, i -> message(i, "anna", 200));
    byte[] damaged = eraseBefore(stored.get(150), BLOCK);
    String refusal =
        assertThrows(JdbcStoreException.class, () -> shop().open(this::connect)).toString();
    assertTrue(refusal.contains("of its 300 waiting rows are unreadable"), refusal);
    assertTrue(refusal.contains("salvageTo") && refusal.contains("new source name"), refusal);

    long copied = salvageAndSend();

    assertArrayEquals(damaged, Files.readAllBytes(file));
    assertTrue(copied >= 200 && copied < 300, copied + " copied");
    List<Integer> numbers =
        sent().stream()
            .map(one -> Integer.parseInt(one.messageId().substring(1)))
            .distinct()
            .toList();
    assertEquals(copied, numbers.size());
    assertEquals(numbers.stream().sorted().toList(), numbers);
    sent()
        .forEach(one ->
            assertArrayEquals(
                stored.get(Integer.parseInt(one.messageId().substring(1))).body(), one.body()));
  }

  @Test
  void messagesThatRecoveryDiscardsCanBeSalvagedFromACopy() throws IOException {
    byte[] crashed;
    Message early = message(0, "anna", 20_000);
    try (DurableProducer producer = shop().open(DamagedMessagesTest::noBroker)) {
      producer.send(early);
      IntStream.range(1, 5).forEach(i -> producer.send(message(i, "anna", 200)));
      crashed = Files.readAllBytes(file);
    }
    // Erases the header of the commit with the first body, which all later commits need.
    String content = new String(crashed, StandardCharsets.ISO_8859_1);
    String body = new String(early.body(), StandardCharsets.ISO_8859_1);
    int at =
        Math.max(content.indexOf(body.substring(0, 8)), content.indexOf(body.substring(8, 16)));
    int header = content.lastIndexOf("chunk:", at);
    Arrays.fill(crashed, header, header + 16, (byte) 0);
    Files.write(file, crashed);

    try (DurableProducer producer = shop().open(DamagedMessagesTest::noBroker)) {
      assertEquals(0, producer.pending().rows());
    }

    DurableProducerBuilder copy = DurableProducer.at(folder.resolve("shop.incomplete"), "shop");
    assertEquals(5, copy.salvageTo(folder.resolve("salvaged")));
  }

  @Test
  void afterTheRemedyAVersionGuardHasAppliedEachMessageOnce() throws IOException {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    JdbcSchema.of(database).create();
    List<String> applied = new CopyOnWriteArrayList<>();
    try (Bowline bowline = connect()) {
      bowline
          .consumer(ORDERS, "billing")
          .start(
              JdbcVersionGuard.in(database, "billing")
                  .throughOutbox()
                  .open()
                  .handler((message, _) -> applied.add(message.id())));
      try (DurableProducer producer = shop().open(this::connect)) {
        producer.send(message(0, "anna", 1));
        awaitEmpty(producer);
      }
      store(2, i -> message(i + 1, "anna", 1));
      assertEquals(2, salvageAndSend());
      assertEquals(2, salvageAndSend()); // as if they had been sent, but not deleted
      Files.delete(file);
      try (DurableProducer producer =
          DurableProducer.at(folder.resolve("shop"), "shop-2").open(this::connect)) {
        producer.send(message(3, "anna", 1));
        Patience.until(
            "it is handled", () -> applied.contains("m3") || !broker.stored("dead").isEmpty());
      }
    }
    assertEquals(List.of("m0", "m1", "m2", "m3"), applied);
    assertEquals(List.of(), broker.stored("dead"));
  }

  @Test
  void salvagingOverwritesNoFileAndReadsNoOpenOne() throws IOException {
    Path target = folder.resolve("salvaged");
    assertThrows(IllegalArgumentException.class, () -> shop().salvageTo(target));
    try (DurableProducer producer = shop().open(DamagedMessagesTest::noBroker)) {
      assertThrows(IllegalArgumentException.class, () -> shop().salvageTo(folder.resolve("shop")));
      assertThrows(IllegalStateException.class, () -> shop().salvageTo(target));
      producer.send(message(0, "anna", 1));
    }
    Files.write(file, new byte[3 * BLOCK]);
    assertThrows(JdbcStoreException.class, () -> shop().salvageTo(target));
  }

  @Test
  @Tag("long")
  void anErasedBlockIsHarmlessOrReportedAndMostRowsAreSalvaged() throws IOException {
    try (DurableProducer producer = shop().open(DamagedMessagesTest::noBroker)) {
      for (int from = 0; from < 1_000; from += 100) {
        producer.send(
            IntStream.range(from, from + 100)
                .mapToObj(i -> message(i, "k" + i % 10, 200))
                .toList());
      }
    }
    byte[] whole = Files.readAllBytes(file);
    int refused = 0;
    int salvaged = 0;
    // The last block may end the last commit, whose loss looks like a crash.
    for (int block = 2; block < whole.length / BLOCK - 1; block++) {
      byte[] erased = whole.clone();
      Arrays.fill(erased, block * BLOCK, (block + 1) * BLOCK, (byte) 0);
      Files.write(file, erased);
      broker.lose("orders", _ -> true);
      try (Warnings errors = new Warnings(DurableProducer.class);
          DurableProducer producer = shop().open(this::connect)) {
        if (!errors.contain(file + " is ")) {
          awaitEmpty(producer);
          assertEquals(
              1_000, sent().stream().map(Outgoing::messageId).distinct().count(), "block " + block);
        }
      } catch (JdbcStoreException refusal) {
        refused++;
        assertArrayEquals(erased, Files.readAllBytes(file), refusal.toString());
        salvaged += salvageMostRowsOrFail(block) ? 1 : 0;
      }
    }
    assertTrue(salvaged > 0.8 * refused, salvaged + " of " + refused);
  }

  /** Returns false after a failure, since no row can be found without the list of tables. */
  private boolean salvageMostRowsOrFail(int erasedBlock) {
    try {
      long copied = salvageAndSend();
      assertTrue(copied >= 800, copied + " copied without block " + erasedBlock);
      return true;
    } catch (JdbcStoreException failure) {
      assertFalse(failure.toString().contains("locked"), failure::toString);
      return false;
    }
  }
}
