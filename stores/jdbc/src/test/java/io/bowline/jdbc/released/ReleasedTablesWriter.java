// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.attempt.AttemptKey;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Unprocessable;
import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.engine.store.StoreRetention;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.jdbc.Believed;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcSentLog;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.SqlScript;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.outbox.DeferringTransaction;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import io.bowline.retry.Retry;
import io.bowline.retrystore.StoredKeys;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Cluster;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Writes the scripts in {@code released/}, with today's stores: run by name alone, when a format
 * changes. {@link ReleasedTablesIT} knows what is stored here, and reads it.
 */
public final class ReleasedTablesWriter {
  public static final String TOPIC = "beans.deduct";
  static final String ROUTED_TOPIC = "tenants";
  static final String GROUP = "bean-service";
  static final String RESPELLING_GROUP = "pattern-reader";
  static final String OLD_RELAY = "relay-of-the-released-version";
  static final String OLD_OWNER = "owner-of-the-released-version";
  static final long EPOCH = 7;
  static final Instant FAR_AHEAD = Instant.parse("2100-01-01T00:00:00Z");

  /** A message with everything that a message can have. */
  static final Message WHOLE =
      Message.to(TOPIC)
          .key("key-\u00e4")
          .id("whole")
          .header("tenant", "\u00e4 b")
          .header("empty", "")
          .body(new byte[] {0, -1, 127});

  /** A message with everything that is not text. */
  static final Message BINARY =
      Message.to(TOPIC)
          .binaryKey(new byte[] {-1, 0, 7})
          .id("binary")
          .binaryHeader("bytes", new byte[] {-2, 1})
          .header("twice", "first")
          .appendHeader("twice", null)
          .withoutBody();

  private static final BrokerIdentity KAFKA =
      new BrokerIdentity(
          "kafka", Set.of("one:9092", "two:0"), new Cluster("", Set.of(), Set.of("id;=")));
  private static final BrokerIdentity RABBIT =
      new BrokerIdentity(
          "rabbitmq", Set.of("three:0"), new Cluster("/shop", Set.of("rabbit@\u00e4"), Set.of()));

  /** A group in the middle of a move. */
  static final TopicBrokerPlacement MOVING =
      new TopicBrokerPlacement(
          GroupOrOutbox.group(GROUP, TOPIC),
          TOPIC,
          MoveState.MOVING,
          KAFKA,
          4,
          RABBIT,
          Set.of("dead", "shed"));

  static final List<TopicBrokerPlacement> PLACEMENTS =
      List.of(
          MOVING,
          new TopicBrokerPlacement(
              GroupOrOutbox.outbox("placed"), TOPIC, MoveState.SETTLED, RABBIT, 8, KAFKA, Set.of()),
          new TopicBrokerPlacement(
              GroupOrOutbox.outbox("placed"),
              "audit",
              MoveState.ANYWHERE,
              KAFKA,
              1,
              null,
              Set.of()));

  static final GroupLane LANE = new GroupLane(TOPIC, GROUP, 3);
  static final SentChain SENT_CHAIN = new SentChain(TOPIC, 3, "shop", EPOCH);
  static final List<SentMark> SENT_MARKS =
      List.of(
          new SentMark(SENT_CHAIN, 40, Instant.parse("2026-12-01T08:00:00.000001Z")),
          new SentMark(SENT_CHAIN, 90, Instant.parse("2026-12-01T09:00:00Z")));

  static final ChainState PLAIN_CHAIN =
      new ChainState(
          "shop",
          EPOCH,
          new Extent(1, 4_095, true),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          Counts.NONE);
  static final ChainState RICH_CHAIN =
      new ChainState(
          "trade-\u00e4",
          EPOCH,
          new Extent(3, 300, false),
          List.of(5L, Long.MIN_VALUE),
          List.of(new Range(4, 4), new Range(200, 210)),
          List.of(new Range(20, 29)),
          List.of(
              new Absent(
                  305, 306, 1_700_000_000_000L, true, true, List.of(new KeyNumbers("k", 5, 6)))),
          new Counts(List.of(new Range(17, 18)), 9));

  @ParameterizedTest
  @EnumSource
  void write(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    JdbcSchema.of(database).create();
    storeOutboxes(database);
    storeWhatWasHandled(database);
    storeNumbers(database);
    storeLeases(database);
    storeScheduled(database);
    storeRetries(database);
    storeNumbered(database);
    storeUnnumbered(database);
    storeRetriesOfSeveralDatabases(database);
    storeBothIds(database);
    ReleasedInboxRecordsIT.storeRecords(database);
    ReleasedWatermarksIT.storeRecords(database);
    PLACEMENTS.forEach(
        placement -> assertTrue(placements(database).compareAndSet(null, placement)));
    Path folder = Files.createDirectories(Path.of("target", "released"));
    String script = SqlScript.of(database);
    Path file = folder.resolve(ReleasedTables.file(kind, ReleasedTables.NEWEST));
    Files.writeString(file, script);
    assertTrue(script.contains("insert into bowline_version"), script);
  }

  @Test
  void writeFile() throws Exception {
    Path file = Path.of("target", "released", ReleasedTables.durableFile(ReleasedTables.NEWEST));
    Files.deleteIfExists(Path.of(file + ".mv.db"));
    recordRealBroker(file);
    try (DurableProducer producer =
        DurableProducer.at(file, "shop").open(ReleasedTablesWriter::noBroker)) {
      for (int i = 0; i < 4; i++) {
        assertEquals("m" + i, producer.send(message("user-1", "m" + i)));
      }
      assertEquals("whole", producer.send(WHOLE));
      assertEquals("binary", producer.send(BINARY));
      assertEquals(6, producer.pending().rows());
    }
  }

  /** A file records its broker with the first message that it sends there. */
  private static void recordRealBroker(Path file) {
    String address = Servers.kafka().address();
    try (Bowline bowline = Bowline.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(1));
    }
    try (DurableProducer producer =
        DurableProducer.at(file, "shop").open(() -> Bowline.connect(address))) {
      producer.send(message("user-0", "sent-before"));
      Patience.until("it is sent", () -> producer.pending().rows() == 0);
    }
  }

  static Bowline noBroker() {
    throw new IllegalStateException("The broker is away while the file is written");
  }

  /** Looks for the message that has everything. */
  static void assertWhole(InMemoryBroker broker) {
    Outgoing whole =
        broker.stored(TOPIC).stream()
            .filter(message -> message.messageId().equals("whole"))
            .findFirst()
            .orElseThrow();
    assertEquals(WHOLE.key().orElseThrow(), whole.key());
    assertArrayEquals(WHOLE.body(), whole.body());
    assertTrue(whole.headers().entrySet().containsAll(WHOLE.headers().entrySet()));
  }

  /** Looks for the message that is not text. */
  static void assertBinary(InMemoryBroker broker) {
    RawMessage sent =
        broker.stored(TOPIC).stream()
            .filter(message -> message.messageId().equals("binary"))
            .map(message -> message.raw().orElseThrow())
            .findFirst()
            .orElseThrow();
    assertArrayEquals(new byte[] {-1, 0, 7}, sent.key().orElseThrow());
    assertFalse(sent.hasBody());
    assertEquals(
        List.of("bytes=fe01", "twice=6669727374", "twice=null"),
        sent.headers().stream()
            .filter(header -> BINARY.headers().containsKey(header.name()))
            .filter(header -> !header.name().startsWith("bowline-"))
            .map(h -> h.name() + "=" + h.bytes().map(HexFormat.of()::formatHex).orElse("null"))
            .toList());
  }

  static PlacementStore placements(DataSource database) {
    return JdbcGapStore.in(database).placements().orElseThrow();
  }

  static JdbcOutbox numberedOutbox(DataSource database) {
    return JdbcOutbox.in(database, "numbered").keepSent(Duration.ofDays(3_650));
  }

  /** Sent messages with the numbers 11 to 13 of their lane, and one that is not sent yet. */
  private static void storeNumbered(DataSource database) throws Exception {
    JdbcOutbox outbox = numberedOutbox(database);
    append(outbox, message("user-1", "n11"), message("user-1", "n12"), message("user-1", "n13"));
    relay(outbox);
    outbox.recordNumbers(Map.of(SENT_CHAIN, Map.of(11L, "n11", 12L, "n12", 13L, "n13")));
    append(outbox, BINARY);
  }

  static JdbcOutbox deferredOutbox(DataSource database) {
    return JdbcOutbox.in(database, "deferred").keySequences("till");
  }

  /** A row that its commit has numbered, and one whose process ended after other code's commit. */
  private static void storeUnnumbered(DataSource database) throws Exception {
    JdbcOutbox outbox = deferredOutbox(database);
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      outbox.append(transaction.connection, message("user-1", "moved"));
      transaction.commit();
    }
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      outbox.append(transaction.connection, message("user-1", "unnumbered"));
      transaction.connection.commit();
    }
  }

  static Message message(String key, String id) {
    return Message.to(TOPIC).key(key).id(id).text(id);
  }

  static JdbcOutbox trades(DataSource database) {
    return JdbcOutbox.in(database, "trades").keySequences("shop").keepSent(Duration.ofDays(3_650));
  }

  static JdbcOutbox leased(DataSource database) {
    return JdbcOutbox.in(database, "leased");
  }

  private static void append(JdbcOutbox to, Message... messages) throws Exception {
    to.inTransaction(connection -> to.append(connection, List.of(messages)));
  }

  /** One whose relay was ended amid its work, and one whose relay has lanes for ever. */
  private static void storeOutboxes(DataSource database) throws Exception {
    JdbcOutbox trades = trades(database);
    append(trades, message("user-1", "sent-1"), message("user-1", "sent-2"));
    append(trades, message("user-2", "refused"), message("user-2", "behind-refused"));
    relay(trades);
    append(trades, message("user-1", "pending-3"), message("user-2", "after-parking"));
    append(trades, WHOLE, Message.to(TOPIC).id("keyless").text("keyless"));
    append(trades, message("user-1", "pending-4"));
    assertEquals(List.of("sent-2"), trades.sent().resend(List.of("sent-2")).resent());

    JdbcOutbox leased = leased(database);
    leased.beat(OLD_RELAY, ReleasedTables.FOREVER);
    assertEquals(2, leased.take(OLD_RELAY, 2, ReleasedTables.FOREVER).size());
    append(leased, message("user-1", "without-number"));
    assertTrue(OutboxKeys.in(database, "leased").park(TOPIC, "user-3", "by a person"));
  }

  /** What a relay does with all that waits, without a broker. */
  private static void relay(JdbcOutbox outbox) {
    outbox.beat(OLD_RELAY, Duration.ZERO);
    for (LaneLease lease : outbox.take(OLD_RELAY, outbox.lanes(), Duration.ZERO)) {
      for (OutboxRow row : readLane(outbox, lease, 100, 1_000_000)) {
        switch (row.message().id().orElseThrow()) {
          case "refused" -> assertTrue(outbox.park(lease, row, "too large for the broker"));
          case "behind-refused" -> {} // put aside when the lane is read again
          default -> assertTrue(deleteRows(outbox, lease, List.of(row)));
        }
      }
      assertEquals(List.of(), readLane(outbox, lease, 100, 1_000_000));
    }
  }

  static Received received(String id, long epoch, KeyNumber number) {
    String stamp = StampCodec.write(new Stamp(id, "shop", epoch, number));
    Origin origin = new Origin(TOPIC, 0, "0", TOPIC + "/0/0");
    return Received.of(origin, "user-1", Map.of(StampCodec.HEADER, stamp), id.getBytes(UTF_8));
  }

  static Received numbered(long number) {
    return numbered(number, EPOCH);
  }

  static Received numbered(long number, long epoch) {
    return received("m" + number, epoch, new KeyNumber(number, 0, number == 1));
  }

  static JdbcVersionGuard guard(DataSource database) {
    return JdbcVersionGuard.in(database, GROUP).waits(Duration.ofDays(3_650)).open();
  }

  /** One of a group whose numbers continue from one producer to the next. */
  static JdbcVersionGuard guardThroughOutbox(DataSource database) {
    return JdbcVersionGuard.in(database, "outbox-reader").throughOutbox().open();
  }

  static JdbcInbox inbox(DataSource database) {
    return JdbcInbox.in(database, GROUP).purgeByHand().open();
  }

  static DedupeKey handled(String id) {
    return new DedupeKey(TOPIC, GROUP, id);
  }

  static AttemptKey attempted(String id) {
    return new AttemptKey(TOPIC, GROUP, id);
  }

  private static void storeWhatWasHandled(DataSource database) throws Exception {
    try (JdbcInbox inbox = inbox(database)) {
      inbox.handler((_, _) -> {}).handle(numbered(1));
    }

    Handler guarded = guard(database).handler((_, _) -> {});
    guarded.handle(numbered(1));
    guarded.handle(numbered(2));
    KeyNumber withoutThree = new KeyNumber(4, 1, false); // which its producer gave up
    guarded.handle(received("m4", EPOCH, withoutThree));
    assertThrows(OutOfTurn.class, () -> guarded.handle(numbered(7)));
    assertThrows(OutOfTurn.class, () -> guarded.handle(numbered(6)));

    guardThroughOutbox(database).handler((_, _) -> {}).handle(numbered(1));

    JdbcDedupeStore dedupe = JdbcDedupeStore.in(database).lease(ReleasedTables.FOREVER);
    assertTrue(dedupe.done(claim(dedupe, "done")));
    claim(dedupe, "at-work");
    claim(dedupe.lease(Duration.ofMillis(1)), "abandoned");

    JdbcAttemptStore attempts = JdbcAttemptStore.in(database);
    for (int attempt = 1; attempt <= 3; attempt++) {
      assertEquals(List.of(attempt), attempts.begin(List.of(attempted("thrice"))));
    }
    assertEquals(List.of(1), attempts.begin(List.of(attempted("once"))));

    JdbcGapStore gaps = JdbcGapStore.in(database);
    GapStore.Claim lane = gaps.claim(LANE);
    assertTrue(gaps.save(lane, List.of(PLAIN_CHAIN, RICH_CHAIN)));
  }

  private static Claim claim(JdbcDedupeStore store, String id) {
    return ((Answer.Mine) store.claim(handled(id))).claim();
  }

  private static void storeNumbers(DataSource database) {
    JdbcKeySequences sequences = JdbcKeySequences.in(database);
    SequenceKey key = new SequenceKey(TOPIC, "user-5");
    List<Long> drawn = sequences.next("shop", List.of(key, key, key), Duration.ofSeconds(5));
    assertEquals(List.of(1L, 2L, 3L), drawn);
    assertEquals(1, JdbcIdBlocks.counter(database, "orders").reserve(150).first());
    assertEquals(1, JdbcIdBlocks.autoIncrement(database).reserve(1_000).first());
    JdbcSentLog.in(database).add(SENT_MARKS);
  }

  /**
   * @param from since when the ids that are to be made have their times
   */
  static LeaseTerms terms(Duration length, long from) {
    return new LeaseTerms(length, Duration.ZERO, from, from + 1_000);
  }

  private static void storeLeases(DataSource database) throws Exception {
    JdbcWorkerLeases workers = JdbcWorkerLeases.in(database, "orders");
    WorkerRange two = new WorkerRange(0, 1);
    LeaseTerms terms = terms(ReleasedTables.FOREVER, 5_000);
    assertEquals(0, workers.take(new WorkerRange(0, 0), OLD_OWNER, terms).orElseThrow().worker());
    WorkerLease ended = workers.take(two, "owner-that-ended", terms).orElseThrow();
    workers.giveBack(ended, terms(Duration.ZERO, 5_000));

    JdbcLockLeases locks = JdbcLockLeases.in(database, "beans");
    assertTrue(locks.take("held", OLD_OWNER, ReleasedTables.FOREVER).isPresent());
    assertTrue(locks.take("free", OLD_OWNER, Duration.ZERO).isPresent());

    try (Connection business = database.getConnection()) {
      business.setAutoCommit(false);
      JdbcFence.of("beans").pass(business, new Believed("user-1", 17));
      business.commit();
    }
  }

  static JdbcOutbox reminders(DataSource database) {
    return JdbcOutbox.in(database, "reminders").scheduling();
  }

  private static void storeScheduled(DataSource database) throws Exception {
    JdbcOutbox outbox = reminders(database);
    outbox.inTransaction(c -> outbox.schedule(c, WHOLE, Instant.EPOCH));
    for (String id : List.of("first", "second", "third")) {
      outbox.inTransaction(c -> outbox.schedule(c, message("user-1", id), FAR_AHEAD));
    }
  }

  static ConsumerBuilder retrying(Bowline bowline, DataSource database) {
    bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(2).groups(GROUP).deadLetters("dead"));
    Duration backoff = Duration.ofMinutes(10);
    return bowline
        .consumer(TOPIC, GROUP)
        .retry(Retry.attempts(5).backoff(backoff, backoff))
        .retryStore(JdbcRetryStore.in(database), Duration.ofSeconds(1))
        .deadLetters("dead")
        .parkKey();
  }

  /** Keys that wait, are parked, or were repaired while no consumer ran. */
  private static void storeRetries(DataSource database) {
    InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
    try (Bowline bowline = Bowline.connect(broker.address())) {
      retrying(bowline, database)
          .start(message -> {
            if (message.id().startsWith("bad")) {
              throw new Unprocessable("no such bean");
            }
            throw new IllegalStateException("the partner is down");
          });
      List<Message> messages =
          List.of(
              WHOLE.tag("paid"),
              Message.to(TOPIC).id("keyless").text("keyless"),
              message("parked", "bad"),
              message("parked", "behind"),
              message("edited", "bad-edited"),
              message("skipped", "bad-skipped"));
      assertTrue(bowline.producer("shop").open().sendAll(messages).join().allConfirmed());
      Patience.until("all are stored", () -> broker.unaccepted(TOPIC, GROUP) == 0);
    }
    StoredKeys keys = JdbcRetryStore.in(database).keys(TOPIC, GROUP);
    assertTrue(keys.edit("edited", "bad-edited", "corrected".getBytes(UTF_8)));
    assertTrue(keys.skip("skipped", "bad-skipped"));
  }

  /** A handler with several databases. The body of each message names its database. */
  record RoutedHandler(Handler work) implements Handler, HandlerStores.Source {
    @Override
    public void handle(Received message) throws Exception {
      work.handle(message);
    }

    @Override
    public HandlerStores stores() {
      return HandlerStores.routedInbox(
          StoreRetention.fixed(Duration.ofDays(30), "Each inbox"),
          new HandlerStores.Routing(Received::text, _ -> "", 1));
    }
  }

  /** A consumer for a {@link RoutedHandler}. */
  static ConsumerBuilder routing(Bowline bowline, DataSource database) {
    bowline.admin().ensure(TopicSpec.of(ROUTED_TOPIC).lanes(1).groups(GROUP).deadLetters("dead"));
    Duration backoff = Duration.ofMinutes(10);
    return bowline
        .consumer(ROUTED_TOPIC, GROUP)
        .retry(Retry.attempts(5).backoff(backoff, backoff))
        .deadLetters("dead")
        .attempts(JdbcAttemptStore.in(database));
  }

  static Message routed(String id, String databaseName) {
    return Message.to(ROUTED_TOPIC).key("user-1").id(id).text(databaseName);
  }

  /** Messages of two databases that share an id, and a failed attempt that stays counted. */
  private static void storeRetriesOfSeveralDatabases(DataSource database) {
    InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
    try (Bowline bowline = Bowline.connect(broker.address())) {
      routing(bowline, database)
          .retryStore(JdbcRetryStore.in(database), Duration.ofSeconds(1))
          .start(
              new RoutedHandler(_ -> {
                throw new IllegalStateException("the partner is down");
              }));
      List<Message> messages = List.of(routed("same", "north"), routed("same", "south"));
      assertTrue(bowline.producer("shop").open().sendAll(messages).join().allConfirmed());
      Patience.until("all are stored", () -> broker.unaccepted(ROUTED_TOPIC, GROUP) == 0);
    }
    try (Bowline bowline = Bowline.connect("memory://released-" + UUID.randomUUID())) {
      AtomicBoolean failed = new AtomicBoolean();
      routing(bowline, database)
          .start(
              new RoutedHandler(_ -> {
                failed.set(true);
                throw new IllegalStateException("the partner is down");
              }));
      bowline.producer("shop").open().send(routed("counted", "north")).join();
      Patience.until("it has failed", failed::get);
    }
  }

  /** An order that was sent to {@code orders.eu}, and is read from {@code orders--eu}. */
  static Received respelled(String nativeId, boolean asEarlierVersion) {
    return ReceivedMessageFactory.withRespelledTopic("orders.eu", "m", nativeId, asEarlierVersion);
  }

  static List<DedupeKey> dedupeKeys(Received message) {
    return Stream.concat(message.formerId().stream(), Stream.of(message.id()))
        .map(id -> new DedupeKey(message.topic(), RESPELLING_GROUP, id))
        .toList();
  }

  private static void storeBothIds(DataSource database) throws Exception {
    Received order = respelled("N1", false);
    try (JdbcInbox inbox = JdbcInbox.in(database, RESPELLING_GROUP).purgeByHand().open()) {
      inbox.handler((_, _) -> {}).handle(order);
    }
    JdbcVersionGuard.in(database, RESPELLING_GROUP).open().handler((_, _) -> {}).handle(order);
    JdbcDedupeStore dedupe = JdbcDedupeStore.in(database).lease(ReleasedTables.FOREVER);
    for (DedupeKey key : dedupeKeys(order)) {
      assertTrue(dedupe.done(((Answer.Mine) dedupe.claim(key)).claim()));
    }
  }
}
