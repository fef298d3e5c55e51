// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.DurableProducerBuilder;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.OutboxFull;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.durable.DurableRelayConnection;
import io.bowline.jdbc.engine.durable.H2FileDataSource;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxHealth;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages in a file, and a broker in memory that is not always there. */
final class DurableProducerTest {
  private static final String TOPIC = "beans.deduct";
  private static final int ROUNDS = Boolean.getBoolean("bowline.long") ? 500 : 20;
  private static final int SENDERS = 4;

  private final InMemoryBroker broker = InMemoryBroker.named("durable-" + UUID.randomUUID());

  @TempDir private Path folder;

  @BeforeEach
  void makeTopic() {
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(new TopicSpec(TOPIC, 4, List.of("beans")));
    }
  }

  private DurableProducerBuilder producer() {
    return DurableProducer.at(folder.resolve("new").resolve("shop"), "shop");
  }

  private DurableProducer open() {
    return producer().open(() -> Bowline.connect(broker.address()));
  }

  private static Bowline away() {
    throw new IllegalStateException("A broker that is away, as a test has it");
  }

  private static Message message(int number) {
    return Message.to(TOPIC).key("k").id("m" + number).text("" + number);
  }

  private static List<String> ids(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "m" + i).toList();
  }

  private List<String> stored() {
    return broker.stored(TOPIC).stream().map(Outgoing::messageId).toList();
  }

  private static void awaitSent(DurableProducer producer) throws Exception {
    Patience.until("nothing waits", () -> producer.pending().rows() == 0);
  }

  @Test
  void theNextProcessSendsMessagesStoredDuringAnOutageInOrder() throws Exception {
    try (DurableProducer first = producer().open(DurableProducerTest::away)) {
      for (int i = 0; i < 5; i++) {
        assertEquals("m" + i, first.send(message(i)));
      }
      assertEquals(5, first.pending().rows());
      assertTrue(first.relay().isEmpty());
    }
    try (DurableProducer second = open()) {
      second.send(List.of(message(5), message(6)));
      awaitSent(second);
      assertEquals(OutboxHealth.Status.UP, second.relay().orElseThrow().health().status());
    }
    assertEquals(ids(0, 7), stored());
  }

  @Test
  void closingBeforeTheBrokerWasReachedWarnsOnlyIfMessagesRemain() {
    String source = "job-" + UUID.randomUUID();
    DurableProducerBuilder job = DurableProducer.at(folder.resolve("job"), source);
    try (Warnings warnings = new Warnings(DurableRelayConnection.class)) {
      job.open(DurableProducerTest::away).close();
      assertEquals(0, warnings.count(source));
      try (DurableProducer producer = job.open(DurableProducerTest::away)) {
        producer.send(message(0));
      }
      assertEquals(1, warnings.count(source));
    }
  }

  @Test
  void aTagSurvivesTheFile() throws Exception {
    try (DurableProducer first = producer().open(DurableProducerTest::away)) {
      first.send(message(0).tag("order.paid"));
    }
    try (DurableProducer second = open()) {
      awaitSent(second);
    }
    assertEquals("order.paid", broker.stored(TOPIC).getFirst().tag());
  }

  @Test
  void aBrokerThatIsAwayAtTheStartIsFound() throws Exception {
    broker.kill();
    try (DurableProducer producer = open()) {
      producer.send(message(0));
      assertEquals(1, producer.pending().rows());
      broker.start();
      producer.retryNow();
      awaitSent(producer);
    }
    assertEquals(ids(0, 1), stored());
  }

  @Test
  void manyThreadsStoreAtOnce() throws Exception {
    try (DurableProducer producer = open()) {
      IntStream.range(0, 200)
          .parallel()
          .forEach(i -> producer.send(Message.to(TOPIC).key("k" + i % 7).id("m" + i).text("bean")));
      awaitSent(producer);
    }
    assertEquals(ids(0, 200).stream().sorted().toList(), stored().stream().sorted().toList());
  }

  @Test
  void anInterruptedThreadStoresItsMessage() {
    try (DurableProducer producer = producer().open(DurableProducerTest::away)) {
      Thread.currentThread().interrupt();
      producer.send(message(0));
      assertTrue(Thread.interrupted(), "the interrupt is kept for the caller");
      assertEquals("m1", producer.send(message(1)));
      assertEquals(2, producer.pending().rows());
    }
  }

  /** Senders are cancelled, and the thread that closes is interrupted too. */
  @Test
  void interruptsHarmNoStoredMessage() throws Exception {
    Set<String> stored = ConcurrentHashMap.newKeySet();
    for (int round = 0; round < ROUNDS; round++) {
      int first = round * SENDERS;
      try (DurableProducer producer = producer().open(DurableProducerTest::away)) {
        assertTrue(producer.pending().rows() >= stored.size(), "messages are gone");
        ExecutorService senders = Executors.newFixedThreadPool(SENDERS);
        CountDownLatch begun = new CountDownLatch(SENDERS);
        for (int i = 0; i < SENDERS; i++) {
          Message message = message(first + i);
          senders.execute(() -> {
            begun.countDown();
            stored.add(producer.send(message));
          });
        }
        assertTrue(begun.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
        senders.shutdownNow();
        assertTrue(senders.awaitTermination(Patience.limit().toSeconds(), TimeUnit.SECONDS));
        Thread.currentThread().interrupt();
      }
      assertTrue(Thread.interrupted());
    }
    try (DurableProducer last = open()) {
      awaitSent(last);
    }
    assertTrue(new HashSet<>(stored()).containsAll(stored));
    assertEquals(ROUNDS * SENDERS, stored.size());
  }

  @Test
  void aFileServesOneProducerAtATime() {
    try (DurableProducer first = open()) {
      String reported =
          String.valueOf(assertThrows(IllegalStateException.class, this::open).getMessage());
      assertTrue(reported.contains("share that producer"), reported);
      assertEquals(0, first.pending().rows());
    }
    open().close();
  }

  @Test
  void aFullOutboxRefuses() {
    try (DurableProducer producer = producer().maxPending(2).open(DurableProducerTest::away)) {
      producer.send(List.of(message(0), message(1)));
      assertEquals(2, producer.pending().rows());
    }
    try (DurableProducer producer = producer().maxPending(2).open(DurableProducerTest::away)) {
      assertThrows(OutboxFull.class, () -> producer.send(message(2)));
      assertEquals(2, producer.pending().rows());
    }
  }

  @Test
  void aPathThatCannotBeWrittenIsReported() throws Exception {
    Path file = Files.writeString(folder.resolve("a-file"), "no folder");
    DurableProducerBuilder wrong = DurableProducer.at(file.resolve("shop"), "shop");
    String reported =
        String.valueOf(
            assertThrows(JdbcStoreException.class, () -> wrong.open(DurableProducerTest::away))
                .getMessage());
    assertTrue(reported.contains(file.resolve("shop").toString()), reported);
    assertTrue(reported.contains("folder can be written"), reported);
    DurableProducerBuilder odd = DurableProducer.at(folder.resolve("a;b"), "shop");
    assertThrows(IllegalArgumentException.class, () -> odd.open(DurableProducerTest::away));
  }

  @Test
  void withoutH2ItSaysWhatToAdd() {
    String reported =
        String.valueOf(
            assertThrows(
                    IllegalStateException.class,
                    () -> new H2FileDataSource(folder.resolve("shop"), "org.h2.NoDriver"))
                .getMessage());
    assertTrue(reported.contains("com.h2database:h2"), reported);
  }

  /** Reports the version that can lose the last commits. */
  public static final class ForgetfulDriver extends org.h2.Driver {
    @Override
    public int getMinorVersion() {
      return 5;
    }
  }

  @Test
  void aVersionOfH2ThatLosesCommitsIsRefusedBeforeItTouchesTheFile() {
    IllegalStateException refused =
        assertThrows(
            IllegalStateException.class,
            () -> new H2FileDataSource(folder.resolve("shop"), ForgetfulDriver.class.getName()));
    String reported = String.valueOf(refused.getMessage());
    assertTrue(reported.contains("H2 2.5 ") && reported.contains("com.h2database:h2"), reported);
    assertFalse(Files.exists(folder.resolve("shop.mv.db")));
  }

  @Test
  void keptMessagesAreSentAgain() throws Exception {
    try (DurableProducer producer =
        producer()
            .keepSent(Duration.ofHours(1))
            .forced(false)
            .open(() -> Bowline.connect(broker.address()))) {
      producer.send(message(0));
      awaitSent(producer);
      assertEquals(List.of("m0"), producer.outbox().sent().resend(List.of("m0")).resent());
      awaitSent(producer);
    }
    assertEquals(List.of("m0", "m0"), stored());
  }
}
