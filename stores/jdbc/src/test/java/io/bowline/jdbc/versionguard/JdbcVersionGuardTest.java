// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.versionguard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.JdbcVersionGuardBuilder;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.WaitingKey;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.memory.InMemoryDedupeStore;
import io.bowline.testkit.memory.MemoryTransportProvider;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A version guard in H2, with and without a consumer. */
@ExtendWith(Seed.class)
final class JdbcVersionGuardTest {
  private static final long SEED = Seed.value();
  private static final int MESSAGES = 40;

  private final String broker = "versions-" + UUID.randomUUID();
  private VersionFixture fixture;

  @BeforeEach
  void open() throws SQLException {
    fixture = new VersionFixture(TestDatabases.h2());
  }

  private JdbcVersionGuardBuilder guard() {
    return JdbcVersionGuard.in(fixture.database, "billing");
  }

  @Test
  void aConsumerKnowsThatItIsAGuardWhichAllowsNoRetryStore() {
    HandlerStores stores = HandlerStores.of(guard().open().handler((_, _) -> {}));
    assertTrue(stores.isVersionGuard() && stores.placements().isPresent());
    assertFalse(stores.allowsRetryStore());
    assertNull(stores.retentionOfIds());
  }

  /** Of the keys a, b and c in one lane, some twice, each up to eight places from its own. */
  private List<Outgoing> disordered() {
    Random random = new Random(SEED);
    List<Outgoing> all = new ArrayList<>();
    for (int number = 1; number <= MESSAGES; number++) {
      for (String key : List.of("a", "b", "c")) {
        String stamp = VersionFixture.stamp(key, 1, new KeyNumber(number, 0, false));
        byte[] body = Integer.toString(number).getBytes(UTF_8);
        Map<String, String> headers = Map.of(StampCodec.HEADER, stamp);
        Outgoing message = new Outgoing(key + number, fixture.topic, 0, key, headers, body);
        all.add(message);
        if (random.nextInt(4) == 0) {
          all.add(message);
        }
      }
    }
    for (int from = 0; from < all.size(); from += 24) {
      Collections.shuffle(all.subList(from, Math.min(all.size(), from + 24)), random);
    }
    return all;
  }

  @Test
  void aStreamInNoOrderTakesEffectOnceAndInOrder() throws Exception {
    List<Outgoing> stream = disordered();
    try (Bowline bowline = Bowline.connect("memory://" + broker);
        Transport transport =
            new MemoryTransportProvider()
                .open(TransportConfig.of(BrokerAddress.parse("memory://" + broker)))) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).lanes(1).groups("billing"));
      bowline.admin().ensure(TopicSpec.of("dead"));
      ReliableConsumer consumer = member(bowline, guard(), fixture::apply);
      for (Outgoing message : stream) {
        transport.send(message).join();
      }
      Patience.until(
          "all are acknowledged",
          () -> InMemoryBroker.named(broker).unaccepted(fixture.topic, "billing") == 0);
      assertEquals(List.of(), InMemoryBroker.named(broker).stored("dead"));
      consumer.close();
    }
    for (String key : List.of("a", "b", "c")) {
      assertEquals(VersionFixture.upTo(MESSAGES), fixture.reported(key), "seed " + SEED);
    }
  }

  /** The second cannot be handled at first, so those behind it go after it, and come back. */
  @Test
  void aReplayAppliesADeadLetterAndItsSuccessorsInOrder() throws Exception {
    InMemoryBroker memory = InMemoryBroker.named(broker);
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).lanes(1).groups("billing"));
      bowline.admin().ensure(TopicSpec.of("dead").groups(ReplayBuilder.reader("billing")));
      ReliableConsumer unable =
          member(bowline, guard().waits(Duration.ofMillis(20)), this::allButTheSecond);
      ReliableProducer producer = bowline.producer("trade").open();
      for (int number = 1; number <= 4; number++) {
        producer.send(Message.to(fixture.topic).key("a").text("" + number)).join();
      }
      Patience.until("three died", () -> memory.stored("dead").size() == 3);
      assertEquals("1 ", fixture.reported("a"));
      unable.close();
      ReliableConsumer fixed = member(bowline, guard(), fixture::apply);
      ReplayReport report =
          bowline
              .replay("dead", "billing")
              .all()
              .quiet(Duration.ofSeconds(2))
              .run(Patience.limit());
      assertEquals(3, report.replayed(), report::toString);
      Patience.until(
          "all took effect", TestDatabases.holds(() -> fixture.reported("a").equals("1 2 3 4 ")));
      Patience.until("all is done", () -> memory.unaccepted(fixture.topic, "billing") == 0);
      fixed.close();
    }
    assertEquals(VersionFixture.upTo(4), fixture.reported("a"));
  }

  /** Arrivals must neither put off the retry of those that wait, nor pass them. */
  @Test
  void aBusyKeyContinuesWithTheLowestThatWaitsBehindAnAcceptedHole() throws Exception {
    InMemoryBroker memory = InMemoryBroker.named(broker);
    JdbcVersionGuard guard = guard().waits(Duration.ofMillis(20)).acceptHoles().open();
    Handler handler = guard.handler(this::allButTheSecond);
    Set<String> tried = ConcurrentHashMap.newKeySet();
    int sent = 0;
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).lanes(1).groups("billing"));
      bowline.admin().ensure(TopicSpec.of("dead"));
      ReliableProducer producer = bowline.producer("trade").open();
      ReliableConsumer consumer =
          bowline
              .consumer(fixture.topic, "billing")
              .retry(Retry.attempts(2).backoff(Duration.ofMillis(500), Duration.ofMillis(500)))
              .deadLetters("dead")
              .start(message -> {
                tried.add(message.text());
                handler.handle(message);
              });
      while (guard.pastHoles() == 0 && sent < 500) {
        String text = Integer.toString(++sent);
        producer.send(Message.to(fixture.topic).key("a").text(text)).join();
        Patience.until(text + " is tried", () -> tried.contains(text));
      }
      Patience.until("all is done", () -> memory.unaccepted(fixture.topic, "billing") == 0);
      consumer.close();
      assertEquals(VersionFixture.upTo(sent).replace("1 2 3 ", "1 3 "), fixture.reported("a"));
      assertEquals(1, memory.stored("dead").size());
    }
  }

  /** The consumer then begins again with the first that waits, which need not be the lowest. */
  @ParameterizedTest(name = "it fails: {0}")
  @ValueSource(booleans = {false, true})
  void afterAnotherMessageHasEndedNonePassesALowerOneThatWaits(boolean fails) throws Exception {
    JdbcVersionGuard guard = guard().waits(Duration.ofMillis(1)).acceptHoles().open();
    Handler handler = guard.handler(fixture::apply);
    Received sixth = fixture.message("a", 6);
    for (Received early : List.of(sixth, fixture.message("a", 4), sixth)) {
      assertThrows(OutOfTurn.class, () -> handler.handle(early));
    }
    if (fails) {
      Handler failing =
          guard.handler((_, _) -> {
            throw new IOException("planned");
          });
      assertThrows(IOException.class, () -> failing.handle(fixture.message("a", 1)));
    } else {
      handler.handle(fixture.message("a", 1));
    }
    long ended = System.currentTimeMillis();
    Patience.until("the wait is over twice", () -> System.currentTimeMillis() > ended + 2);

    assertThrows(OutOfTurn.class, () -> handler.handle(sixth));
  }

  @Test
  void aReplayCanAdmitTheDeadLettersThatItSelects() throws Exception {
    InMemoryBroker memory = InMemoryBroker.named(broker);
    JdbcVersionGuard guard = guard().open();
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).lanes(1).groups("billing"));
      bowline.admin().ensure(TopicSpec.of("dead").groups(ReplayBuilder.reader("billing")));
      ReliableConsumer unable =
          member(bowline, guard().waits(Duration.ZERO), this::allButTheSecond);
      ReliableProducer producer = bowline.producer("trade").open();
      for (int number = 1; number <= 3; number++) {
        producer.send(Message.to(fixture.topic).key("a").text("" + number)).join();
      }
      Patience.until("two died", () -> memory.stored("dead").size() == 2);
      Patience.until("all is done", () -> memory.unaccepted(fixture.topic, "billing") == 0);
      unable.close();
      assertTrue(guard.skip(guard.waiting(1).getFirst(), 3));
      ReliableConsumer fixed = member(bowline, guard(), fixture::apply);
      bowline.replay("dead", "billing").all().quiet(Duration.ofSeconds(2)).run(Patience.limit());
      Patience.until("both are refused", () -> memory.stored("dead").size() >= 4);
      bowline
          .replay("dead", "billing")
          .where(letter -> guard.admit(letter.id()))
          .quiet(Duration.ofSeconds(2))
          .run(Patience.limit());
      Patience.until(
          "both took effect", TestDatabases.holds(() -> fixture.reported("a").equals("1 2 3 ")));
      fixed.close();
    }
  }

  private void allButTheSecond(Received message, Connection connection) throws SQLException {
    if (message.text().equals("2")) {
      throw new Unprocessable("a test");
    }
    fixture.apply(message, connection);
  }

  private ReliableConsumer member(
      Bowline bowline, JdbcVersionGuardBuilder guard, InboxHandler work) {
    return bowline
        .consumer(fixture.topic, "billing")
        .retry(Retry.attempts(2).backoff(Duration.ofMillis(5), Duration.ofMillis(50)))
        .deadLetters("dead")
        .start(guard.open().handler(work));
  }

  @Test
  void aReplayGoesByTheNumberOfItsFirstSender() throws Exception {
    Handler handler = guard().open().handler(fixture::apply);
    String of = VersionFixture.stamp("a", 1, new KeyNumber(2, 0, false));
    String own = StampCodec.write(new Stamp("a2e1", "replay", 9, new KeyNumber(1, 0, true)));
    Map<String, String> headers =
        Map.of(
            StampCodec.HEADER, own,
            DeadLetterHeaders.REPLAYS, "1",
            DeadLetterHeaders.REPLAYED_STAMP, of);
    assertThrows(OutOfTurn.class, () -> handler.handle(fixture.received("a", headers, 2)));
    handler.handle(fixture.message("a", 1));
    handler.handle(fixture.received("a", headers, 2));
    handler.handle(fixture.message("a", 2));
    assertEquals("1 2 ", fixture.reported("a"));
    Map<String, String> unknown = Map.of(StampCodec.HEADER, own, DeadLetterHeaders.REPLAYS, "1");
    assertThrows(Unprocessable.class, () -> handler.handle(fixture.received("a", unknown, 3)));
  }

  @Test
  void unnumberedMessagesAreRefusedUnlessAllowed() throws Exception {
    Handler strict = guard().open().handler(fixture::apply);
    Unprocessable error =
        assertThrows(Unprocessable.class, () -> strict.handle(fixture.received("a", Map.of(), 1)));
    assertTrue(String.valueOf(error.getMessage()).contains("passUnnumbered"), error::getMessage);
    assertEquals("", fixture.reported("a"));
    Handler open = guard().passUnnumbered().open().handler(fixture::apply);
    open.handle(fixture.received("a", Map.of(), 1));
    open.handle(fixture.received("a", Map.of(), 1));
    open.handle(fixture.message("a", 1));
    assertEquals("1 1 1 ", fixture.reported("a"));
  }

  @Test
  void aKeyMayBeginAnywhereIfThatIsChosen() throws Exception {
    Handler handler = guard().beginAnywhere().open().handler(fixture::apply);
    handler.handle(fixture.message("a", 7));
    handler.handle(fixture.message("a", 8));
    assertThrows(OutOfTurn.class, () -> handler.handle(fixture.message("a", 10)));
    assertEquals("7 8 ", fixture.reported("a"));
  }

  @Test
  void withoutADatabaseTheMessageIsPostponed() throws SQLException {
    FickleSource fickle = new FickleSource(fixture.database);
    Handler handler = JdbcVersionGuard.in(fickle.source(), "g").open().handler(fixture::apply);
    fickle.away = true;
    assertThrows(Postponed.class, () -> handler.handle(fixture.message("a", 1)));
    fickle.away = false;
    fixture.sql("drop table bowline_version");
    Postponed error = assertThrows(Postponed.class, () -> handler.handle(fixture.message("a", 1)));
    String said = String.valueOf(error.getMessage());
    assertTrue(said.startsWith("The version guard in table bowline_version"), said);
    assertTrue(said.contains("bowline/schema-h2.sql"), said);
    assertInstanceOf(IllegalStateException.class, error.getCause());
  }

  /** An account that was set up for a released version has no right to delete. */
  @Test
  void aPurgeThatFailsStopsNoMessage() throws Exception {
    guard().open().handler(fixture::apply).handle(fixture.message("a", 1));
    fixture.sql("update bowline_version set waits_since = -1 where waits_since < 0");
    fixture.sql("create user service password ''");
    fixture.sql(
        "grant select, insert, update on bowline_version, " + fixture.table + " to service");
    JdbcDataSource account = new JdbcDataSource();
    account.setURL(fixture.database.unwrap(JdbcDataSource.class).getURL().replaceAll(";.*", ""));
    account.setUser("service");
    Handler handler = JdbcVersionGuard.in(account, "billing").open().handler(fixture::apply);
    try (Warnings warnings = new Warnings(PurgeScheduler.class)) {
      for (int use = 0; use < PurgeScheduler.STORE_USES_BEFORE_FIRST_PASS; use++) {
        handler.handle(fixture.message("a", 2));
      }
      Patience.until("the failure is logged", () -> warnings.contain("table bowline_version"));
    }
    assertEquals("1 2 ", fixture.reported("a"));
    assertEquals("1", fixture.text("select count(*) from bowline_version where waits_since = -1"));
  }

  @Test
  void aConsumerWithARetryStoreIsRefused() {
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).groups("billing"));
      ConsumerBuilder consumer =
          bowline
              .consumer(fixture.topic, "billing")
              .retry(Retry.forever())
              .retryStore(JdbcRetryStore.in(fixture.database), Duration.ofSeconds(1));
      Handler guarded = guard().open().handler(fixture::apply);
      String said =
          assertThrows(IllegalStateException.class, () -> consumer.start(guarded)).toString();
      assertTrue(said.contains("Use an inbox with the retry store"), said);
    }
  }

  @Test
  void aConsumerWithAFilterOfTagsIsRefused() {
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).groups("billing"));
      ConsumerBuilder consumer = bowline.consumer(fixture.topic, "billing").tags("order.*");
      Handler guarded = guard().open().handler(fixture::apply);
      String said =
          assertThrows(IllegalStateException.class, () -> consumer.start(guarded)).toString();
      assertTrue(said.contains("Check Received.tag()"), said);
    }
  }

  @Test
  void invalidSettingsAreRefused() {
    assertThrows(IllegalArgumentException.class, () -> JdbcVersionGuard.in(fixture.database, " "));
    JdbcVersionGuardBuilder builder = guard();
    assertThrows(IllegalArgumentException.class, () -> builder.waits(Duration.ofMillis(-1)));
    assertThrows(IllegalArgumentException.class, () -> builder.timeout(Duration.ZERO));
    assertThrows(IllegalArgumentException.class, () -> builder.remembers(Duration.ZERO));
    assertThrows(IllegalArgumentException.class, () -> builder.timeout(Duration.ofDays(2)));
    assertThrows(IllegalArgumentException.class, () -> builder.open().waiting(0));
    WaitingKey unknown = new WaitingKey("00", "t", "s", "k", 0, 2, 2, Instant.EPOCH);
    assertThrows(IllegalArgumentException.class, () -> builder.open().skip(unknown, 1));
  }

  private ConsumerBuilder consumer(Bowline bowline) {
    bowline.admin().ensure(TopicSpec.of(fixture.topic).lanes(1).groups("billing"));
    return bowline.consumer(fixture.topic, "billing");
  }

  @Test
  void loadSheddingLeavesNumberedMessagesToTheGuard() throws Exception {
    InMemoryBroker memory = InMemoryBroker.named(broker);
    CountDownLatch shedding = new CountDownLatch(1);
    try (Bowline bowline = Bowline.connect(memory.address())) {
      bowline.admin().ensure(TopicSpec.of("later"));
      consumer(bowline)
          .lagEvery(Duration.ofMillis(5))
          .shed(BacklogPolicy.above(1).below(0), message -> !message.text().equals("1"), "later")
          .start(
              guard()
                  .passUnnumbered()
                  .open()
                  .handler((message, connection) -> {
                    if (message.key().isPresent()) {
                      shedding.await();
                      fixture.apply(message, connection);
                    }
                  }));
      ReliableProducer producer = bowline.producer("trade").open();
      for (int number = 1; number <= 3; number++) {
        producer.send(Message.to(fixture.topic).key("a").text("" + number)).join();
      }
      Patience.until(
          "a message without a number is shed",
          () -> {
            producer.send(Message.to(fixture.topic).text("news")).join();
            return !memory.stored("later").isEmpty();
          });
      shedding.countDown();
      Patience.until(
          "all are acknowledged", () -> memory.unaccepted(fixture.topic, "billing") == 0);
    }
    assertEquals("1 2 3 ", fixture.reported("a"));
  }

  @Test
  void aDedupeStoreBeforeTheGuardDegradesHealth() {
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      Health health =
          consumer(bowline)
              .dedupe(new InMemoryDedupeStore())
              .start(guard().open().handler(fixture::apply))
              .health();
      assertEquals(Health.Status.DEGRADED, health.status());
      assertTrue(health.reason().contains("Remove the dedupe store"), health.reason());
    }
  }

  @Test
  void aGuardMayFollowTheFilterOfATopicPattern() throws SQLException {
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      ConsumerBuilder builder = consumer(bowline);
      ConsumerInternals.of(builder).leaveOutCopies(_ -> false);
      builder.start(guard().open().handler(fixture::apply));
      bowline.producer("trade").open().send(Message.to(fixture.topic).key("a").text("1")).join();
      InMemoryBroker memory = InMemoryBroker.named(broker);
      Patience.until("it is acknowledged", () -> memory.unaccepted(fixture.topic, "billing") == 0);
    }
    assertEquals("1 ", fixture.reported("a"));
  }

  @Test
  void aFilterBeforeAGuardInsideTheHandlerDegradesHealth() {
    Handler hidden = guard().open().handler(fixture::apply);
    try (Bowline bowline = Bowline.connect("memory://" + broker)) {
      ReliableConsumer consumer =
          consumer(bowline).filter(_ -> true).start(message -> hidden.handle(message));
      bowline.producer("trade").open().send(Message.to(fixture.topic).key("a").text("1")).join();
      Patience.until(
          "health names it", () -> consumer.health().reason().contains("a filter drops"));
      assertEquals(Health.Status.DEGRADED, consumer.health().status());
    }
  }
}
