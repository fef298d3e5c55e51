// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BrokerState;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Relays between an outbox in H2 and a broker in memory. */
final class OutboxRelayTest {
  private static final String TOPIC = "beans.deduct";

  private final InMemoryBroker broker = InMemoryBroker.named("outbox-" + UUID.randomUUID());
  private final DataSource database = TestDatabases.h2();
  private final JdbcOutbox outbox = JdbcOutbox.in(database, "trades");
  private final List<OutboxRelay> relays = new ArrayList<>();
  private Bowline bowline;

  @BeforeEach
  void open() {
    JdbcSchema.of(database).create();
    bowline = Bowline.connect(broker.address());
    bowline.admin().ensure(new TopicSpec(TOPIC, 4, List.of("beans")));
  }

  @AfterEach
  void close() {
    relays.forEach(OutboxRelay::close);
    bowline.close();
  }

  private OutboxRelay relay(JdbcOutbox from) {
    OutboxRelay relay =
        OutboxRelay.of(from, bowline.producer("trades")).lease(Duration.ofSeconds(1)).start();
    relays.add(relay);
    return relay;
  }

  private void append(JdbcOutbox to, Message... messages) throws Exception {
    to.inTransaction(connection -> to.append(connection, List.of(messages)));
  }

  private static Message message(String key, String text) {
    return Message.to(TOPIC).key(key).text(text);
  }

  private List<String> stored() {
    return broker.stored(TOPIC).stream().map(OutboxRelayTest::text).toList();
  }

  private static String text(Outgoing message) {
    return new String(message.body(), UTF_8);
  }

  private void await(String what, int count) throws Exception {
    Patience.until(what, () -> stored().stream().distinct().count() >= count);
  }

  private void awaitEmpty() throws Exception {
    Patience.until("nothing waits", () -> outbox.pending().rows() == 0);
  }

  @Test
  void aCommittedMessageIsSentOnceUnderItsIdAndDeleted() throws Exception {
    relay(outbox);
    String id = outbox.inTransaction(connection -> outbox.append(connection, message("k", "1")));
    awaitEmpty();
    assertEquals(List.of(id), broker.stored(TOPIC).stream().map(Outgoing::messageId).toList());
  }

  private void tryTo(String text, boolean fails) throws Exception {
    OutboxWork<String> work =
        connection -> {
          String id = outbox.append(connection, message("k", text));
          if (fails) {
            throw new IllegalStateException("a test");
          }
          return id;
        };
    if (fails) {
      assertThrows(IllegalStateException.class, () -> outbox.inTransaction(work));
    } else {
      outbox.inTransaction(work);
    }
  }

  @Test
  void aRolledBackMessageIsNeverSent() throws Exception {
    relay(outbox);
    for (int i = 0; i < 20; i++) {
      tryTo("" + i, i % 10 == 3 || i % 10 == 7);
    }
    awaitEmpty();
    List<String> expected =
        IntStream.range(0, 20)
            .filter(i -> i % 10 != 3 && i % 10 != 7)
            .mapToObj(i -> "" + i)
            .toList();
    assertEquals(expected, stored());
  }

  @Test
  void aCommitWithoutAWakeIsSeenSoon() throws Exception {
    relay(outbox);
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      outbox.append(connection, message("k", "1"));
      connection.commit();
    }
    awaitEmpty();
    assertEquals(List.of("1"), stored());
  }

  @Test
  void aRelayWhoseBrokerAcceptsNothingStillSharesItsLanes() throws Exception {
    JdbcOutbox alarmed = JdbcOutbox.in(database, "alarmed");
    ProducerBuilder producer = bowline.producer("trades").maxBlock(Duration.ofHours(1));
    relays.add(OutboxRelay.of(alarmed, producer).threads(1).lease(Duration.ofSeconds(1)).start());
    append(alarmed, message("k", "1"));
    Patience.until("the first is deleted", () -> alarmed.pending().rows() == 0);
    BrokerState state = ProducerInternals.of(producer).broker().state();
    state.blocked("alarm", "it is low on memory");
    try {
      append(alarmed, message("k", "2"));
      Patience.until("the second waits for the broker", () -> waitingForBroker("alarmed") > 0);

      OutboxRelay other = relay(alarmed);

      Patience.until("the other relay has lanes", () -> other.lanes() > 0);
    } finally {
      state.unblocked("alarm");
    }
    await("both are sent", 2);
  }

  @Test
  @Tag("long")
  void itAlsoSharesThemIfMoreDestinationsWaitThanItHasThreadsFor() throws Exception {
    bowline.admin().ensure(new TopicSpec("wide", 1_024, List.of()));
    JdbcOutbox crowded = JdbcOutbox.in(database, "crowded");
    ProducerBuilder producer = bowline.producer("trades").maxBlock(Duration.ofHours(1));
    BrokerState state = ProducerInternals.of(producer).broker().state();
    state.blocked("alarm", "it is low on memory");
    try {
      append(
          crowded,
          IntStream.range(0, 2_000)
              .mapToObj(key -> Message.to("wide").key("k" + key).text("1"))
              .filter(message -> OutboxMessages.lane(message) >= 8) // the others can be released
              .toArray(Message[]::new));
      relays.add(OutboxRelay.of(crowded, producer).threads(1).lease(Duration.ofSeconds(1)).start());
      Patience.until("all its threads wait", () -> waitingForBroker("crowded") >= 512);

      OutboxRelay other = relay(crowded);

      Patience.until("the other relay has lanes", () -> other.lanes() > 0);
    } finally {
      state.unblocked("alarm");
    }
    Patience.until("all are sent", () -> crowded.pending().rows() == 0);
  }

  private static long waitingForBroker(String outbox) {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> thread.getKey().getName().contains(outbox))
        .filter(thread ->
            Stream.of(thread.getValue())
                .anyMatch(frame -> frame.getMethodName().equals("awaitUnblocked")))
        .count();
  }

  @Test
  void commitsInReversedOrderOfIdsAreAllSent() throws Exception {
    relay(outbox);
    try (Connection slow = database.getConnection();
        Connection quick = database.getConnection()) {
      slow.setAutoCommit(false);
      quick.setAutoCommit(false);
      outbox.append(slow, message("a", "low id"));
      outbox.append(quick, message("b", "high id"));
      quick.commit();
      await("the high id has arrived", 1);
      assertEquals(List.of("high id"), stored());
      slow.commit();
    }
    awaitEmpty();
    assertEquals(List.of("high id", "low id"), stored().stream().sorted().toList());
  }

  @Test
  void eachKeyArrivesInItsOrderThroughSeveralRelaysAndFailures() throws Exception {
    for (int i = 0; i < 3; i++) {
      relay(outbox);
    }
    for (int i = 0; i < 300; i++) {
      append(outbox, message("k" + i % 7, "" + i), message("m" + i % 11, "x" + i));
      if (i % 50 == 0) {
        broker.cutAfterStoring(3);
        broker.failNext(3, Verdict.UNKNOWN);
      }
    }
    awaitEmpty();
    assertEquals(600, stored().stream().distinct().count());
    firstArrivals().values().forEach(OutboxRelayTest::assertAscending);
  }

  private Map<String, List<Integer>> firstArrivals() {
    Map<String, List<Integer>> arrivals = new LinkedHashMap<>();
    List<String> seen = new ArrayList<>();
    for (Outgoing message : broker.stored(TOPIC)) {
      if (!seen.contains(text(message))) {
        seen.add(text(message));
        arrivals
            .computeIfAbsent(Objects.requireNonNull(message.key()), _ -> new ArrayList<>())
            .add(Integer.parseInt(text(message).replace("x", "")));
      }
    }
    return arrivals;
  }

  private static void assertAscending(List<Integer> numbers) {
    assertEquals(numbers.stream().sorted().toList(), numbers);
  }

  @Test
  void aRefusedMessageParksItsKeyAndNothingElseUntilItIsUnparked() throws Exception {
    broker.limitMessages(2_000);
    JdbcOutbox numbered = outbox.keySequences("trades");
    relay(numbered);
    String large = "x".repeat(3_000);
    append(numbered, message("k", "1"), message("k", large), message("k", "3"));
    append(numbered, message("other", "4"));
    await("the others have arrived", 2);
    Patience.until("it is parked", () -> outbox.parked(9).size() == 1);
    append(numbered, message("k", "5"), message("other", "6"));
    await("the other key goes on", 3);
    assertEquals(List.of("1", "4", "6"), stored().stream().sorted().toList());
    assertTrue(outbox.parked(9).getFirst().reason().contains("REJECTED"));
    broker.limitMessages(10_000);
    assertTrue(numbered.unpark(outbox.parked(9).getFirst().token()));
    awaitEmpty();
    List<String> ofKey =
        broker.stored(TOPIC).stream()
            .filter(one -> "k".equals(one.key()))
            .map(OutboxRelayTest::text)
            .toList();
    assertEquals(List.of("1", large, "3", "5"), ofKey);
  }

  /** A version guard would wait for a missing number, and refuse a repeated one. */
  @Test
  void correctedAndDroppedMessagesLeaveNoHoleInTheNumbersOfTheirKey() throws Exception {
    Logger log = (Logger) LoggerFactory.getLogger(OutboxRelay.class);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    log.addAppender(logged);
    try {
      broker.limitMessages(2_000);
      JdbcOutbox numbered = outbox.keySequences("trades");
      relay(numbered);
      Message large = message("k", "x".repeat(3_000));
      append(
          numbered,
          message("k", "1"),
          large.id("holes-a"),
          large.id("holes-b"),
          message("k", "3"),
          large.id("holes-c"));
      String token = awaitParked("holes-a");
      assertThrows(IllegalStateException.class, () -> outbox.drop(token, "holes-a", "test"));
      assertThrows(
          IllegalStateException.class,
          () -> outbox.keySequences("typo").drop(token, "holes-a", "test"));
      assertTrue(numbered.drop(token, "holes-a", "test"));
      assertTrue(numbered.correct(awaitParked("holes-b"), message("k", "2").id("holes-b"), "test"));
      assertTrue(numbered.drop(awaitParked("holes-c"), "holes-c", "test"));
      append(numbered, message("k", "4").id("holes-d"), message("k", "5"));
      awaitEmpty();
    } finally {
      log.detachAppender(logged);
    }
    assertEquals(List.of("1", "2", "3", "4", "5"), stored());
    assertEquals(
        List.of(1L, 2L, 3L, 4L, 5L),
        broker.stored(TOPIC).stream().map(OutboxRelayTest::number).toList());
    assertEquals(
        List.of(),
        logged.list.stream()
            .map(ILoggingEvent::getFormattedMessage)
            .filter(line -> line.contains("holes-") && line.contains("that or a higher one"))
            .toList());
  }

  private String awaitParked(String id) throws Exception {
    Patience.until(
        id + " is parked",
        () -> outbox.parked(9).stream().anyMatch(key -> key.messageId().equals(id)));
    return outbox.parked(9).getFirst().token();
  }

  @Test
  void numbersOfKeysGoOnThroughRelays() throws Exception {
    JdbcOutbox numbered = outbox.keySequences("trades");
    OutboxRelay first = relay(numbered);
    append(numbered, message("k", "1"), message("k", "2"), message("j", "1"));
    awaitEmpty();
    first.close();
    append(numbered, message("k", "3"));
    relay(numbered);
    awaitEmpty();
    List<Long> numbers =
        broker.stored(TOPIC).stream()
            .filter(one -> "k".equals(one.key()))
            .map(OutboxRelayTest::number)
            .toList();
    assertEquals(List.of(1L, 2L, 3L), numbers);
  }

  private static long number(Outgoing message) {
    String header = Objects.requireNonNull(message.headers().get(StampCodec.HEADER));
    Stamp stamp = StampCodec.read(header).orElseThrow();
    return stamp.keyNumber().orElseThrow().sequence();
  }

  @Test
  void relaysShareLanesAndOneThatClosesLeavesThemAtOnce() throws Exception {
    OutboxRelay one = relay(outbox);
    Patience.until("it has all lanes", () -> one.lanes() == outbox.lanes());
    OutboxRelay two = relay(outbox);
    Patience.until("they share", () -> one.lanes() == 16 && two.lanes() == 16);
    assertTrue(one.close(Patience.limit()));
    Patience.until("the other one has all", () -> two.lanes() == outbox.lanes());
    assertEquals(OutboxHealth.Status.CLOSED, one.health().status());
    append(outbox, message("k", "1"));
    awaitEmpty();
  }

  @Test
  void whileTheBrokerIsAwayMessagesWaitAndNothingIsLost() throws Exception {
    relay(outbox);
    broker.kill();
    for (int i = 0; i < 50; i++) {
      append(outbox, message("k" + i % 5, "" + i));
    }
    assertEquals(50, outbox.pending().rows());
    broker.start();
    awaitEmpty();
    assertEquals(50, stored().stream().distinct().count());
    firstArrivals().values().forEach(OutboxRelayTest::assertAscending);
  }

  @Test
  void healthAndMetricsReportWaitingMessages() throws Exception {
    SimpleMeterRegistry figures = new SimpleMeterRegistry();
    append(outbox, message("k", "1"));
    broker.kill();
    OutboxRelay relay =
        OutboxRelay.of(outbox, bowline.producer("trades"))
            .warnAfter(Duration.ZERO)
            .metrics(figures)
            .start();
    relays.add(relay);
    Patience.until(
        "it is reported",
        () ->
            relay.health().status() == OutboxHealth.Status.DEGRADED
                && relay.health().pending().rows() == 1);
    assertEquals(1.0, figures.get("bowline.outbox.rows").gauge().value());
    broker.start();
    awaitEmpty();
    Patience.until(
        "it is counted", () -> figures.get("bowline.outbox.sent").counter().count() == 1.0);
    relay.close();
    assertFalse(figures.getMeters().stream().anyMatch(m -> m.getId().getName().contains("outbox")));
  }

  @Test
  void healthNamesTheFailureOfAttemptsThatTheProducerRepeats() throws Exception {
    append(outbox, message("k", "1"));
    broker.failMatching(_ -> true);
    OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("trades")).start();
    relays.add(relay);

    Patience.until(
        "it is named",
        () -> relay.health().toString().contains("offline on purpose"),
        relay::health);
  }

  @Test
  void aRelayUsesTheRegistryOfItsConnection() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    try (Bowline measured = Bowline.at(broker.address()).metrics(registry).connect()) {
      OutboxRelay.of(outbox, measured.producer("trades")).start();

      assertEquals(1, registry.find("bowline.outbox.sent").counters().size());
    }
  }

  @Test
  void closingTheConnectionClosesItsRelaysOnly() throws Exception {
    OutboxRelay own = relay(outbox);
    try (Bowline other = Bowline.connect(broker.address());
        OutboxRelay foreign = OutboxRelay.of(outbox, other.producer("trades")).start()) {
      bowline.close();
      assertEquals(OutboxHealth.Status.CLOSED, own.health().status());
      assertNotEquals(OutboxHealth.Status.CLOSED, foreign.health().status());
      append(outbox, message("k", "1"));
      awaitEmpty();
    }
  }

  /** It takes 30 s: after the relay, the transport waits for its confirm timeout. */
  @Test
  @Tag("long")
  void closingTheConnectionGivesUpUnansweredSendsOfARelay() throws Exception {
    OutboxRelay relay =
        OutboxRelay.of(outbox, bowline.producer("trades")).warnAfter(Duration.ZERO).start();
    relays.add(relay);
    append(outbox, message("k", "1"));
    awaitEmpty();
    broker.pause();
    append(outbox, message("k", "2"));
    Patience.until(
        "the send is reported",
        () -> relay.health().reasons().stream().anyMatch(reason -> reason.contains("have waited")));
    Thread closing = new Thread(bowline::close);
    closing.start();
    Patience.until("the connection is closed", () -> !closing.isAlive());
    assertEquals(1, outbox.pending().rows());
  }
}
