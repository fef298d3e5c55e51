// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static io.bowline.testkit.engine.store.RelayCalls.readLanes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.MongoException;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.ReturnDocument;
import com.mongodb.client.model.Updates;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.engine.StampCodec;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.TooManyPending;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.LocalMongo;
import io.bowline.transport.Cluster;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The outbox with real transactions and a relay. */
final class MongoOutboxIT {
  private final String name = "outbox-" + UUID.randomUUID();
  private final MongoOutbox outbox = MongoOutbox.in(TestDatabase.client(), TestDatabase.NAME, name);
  private final MongoCollection<Document> orders = TestDatabase.fresh();
  private final InMemoryBroker broker = InMemoryBroker.named(name);
  private final Bowline bowline = Bowline.connect(broker.address());

  MongoOutboxIT() {
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  @Test
  void aDirectSendLeavesOnlyWithItsCommit() throws Exception {
    var producer = bowline.producer("shop").open();
    assertThrows(
        IllegalStateException.class,
        () ->
            outbox.inTransaction(_ -> {
              producer.send(message("anna", "aborted")).join();
              throw new IllegalStateException("planned");
            }));
    assertThrows(
        MongoException.class,
        () ->
            outbox.inTransaction(session -> {
              List<Document> twice = Collections.nCopies(2, new Document("_id", 1));
              assertThrows(MongoException.class, () -> orders.insertMany(session, twice));
              return producer.send(message("anna", "after a caught failure")).join();
            }));
    outbox.inTransaction(_ -> producer.send(message("anna", "committed")).join());
    assertEquals(1, broker.stored("orders").size());
  }

  private static Message message(String key, String id) {
    return Message.to("orders").key(key).id(id).text(id);
  }

  private static void append(MongoOutbox to, Message... messages) throws Exception {
    to.inTransaction(session -> to.append(session, List.of(messages)));
  }

  private OutboxRelay relay(MongoOutbox of) {
    return OutboxRelay.of(of, bowline.producer(name)).start();
  }

  private List<String> awaitSent(int count) {
    Patience.until(count + " are sent", () -> broker.stored("orders").size() >= count);
    return broker.stored("orders").stream().map(Outgoing::messageId).toList();
  }

  private List<Long> keyNumbers() {
    return broker.stored("orders").stream()
        .map(sent ->
            StampCodec.read(Objects.requireNonNull(sent.headers().get(StampCodec.HEADER)))
                .orElseThrow())
        .map(stamp -> stamp.keyNumber().orElseThrow().sequence())
        .toList();
  }

  @Test
  void aMessageIsSentIfAndOnlyIfItsTransactionCommitsAlsoIfThatIsLate() throws Exception {
    relay(outbox);
    try (ClientSession late = TestDatabase.client().startSession();
        ClientSession aborted = TestDatabase.client().startSession()) {
      late.startTransaction();
      aborted.startTransaction();
      outbox.append(late, message("a", "late"));
      outbox.append(aborted, message("a", "never"));
      append(outbox, message("a", "early"));
      assertEquals(List.of("early"), awaitSent(1));
      aborted.abortTransaction();
      late.commitTransaction();
    }
    assertEquals(List.of("early", "late"), awaitSent(2));
    Patience.until("nothing waits", () -> outbox.pending().rows() == 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void concurrentWritersOfOneKeyAreSentInTheOrderOfTheirCommits(boolean sequences)
      throws Exception {
    MongoOutbox shared = sequences ? outbox.keySequences(name) : outbox;
    relay(shared);
    orders.insertOne(new Document("_id", 1).append("count", 0));
    FindOneAndUpdateOptions after =
        new FindOneAndUpdateOptions().returnDocument(ReturnDocument.AFTER);
    Callable<String> writer =
        () ->
            shared.inTransaction(session -> {
              Document order =
                  Objects.requireNonNull(
                      orders.findOneAndUpdate(session, eq(1), Updates.inc("count", 1), after));
              return shared.append(session, message("a", "" + order.getInteger("count")));
            });
    ExecutorService threads = Executors.newFixedThreadPool(6);
    try {
      for (Future<String> done : threads.invokeAll(Collections.nCopies(60, writer))) {
        done.get();
      }
    } finally {
      threads.shutdown();
    }
    assertEquals(IntStream.rangeClosed(1, 60).mapToObj(String::valueOf).toList(), awaitSent(60));
    assertEquals(LongStream.rangeClosed(1, 60).boxed().toList(), keyNumbers());
  }

  @Test
  void aCaughtFailureOfAnAppendLetsNoChangeBeCommitted() {
    Message large = message("a", "large").body(new byte[16 << 20]);
    try (ClientSession session = TestDatabase.client().startSession()) {
      session.startTransaction();
      orders.insertOne(session, new Document("_id", "before"));
      Exception refusal =
          assertThrows(IllegalArgumentException.class, () -> outbox.append(session, large));
      assertTrue(
          String.valueOf(refusal.getMessage()).contains("send a reference"), refusal::getMessage);
      assertThrows(
          MongoException.class, () -> orders.insertOne(session, new Document("_id", "after")));
      assertThrows(MongoException.class, session::commitTransaction);
    }
    assertEquals(0, orders.countDocuments());
  }

  @Test
  void aCaughtFailureOfAnAppendThatReachesNoServerLetsNoChangeBeCommitted() {
    try (ClientSession session = TestDatabase.client().startSession()) {
      session.startTransaction();
      orders.insertOne(session, new Document("_id", "before"));
      Thread.currentThread().interrupt();
      try {
        assertThrows(RuntimeException.class, () -> outbox.append(session, message("a", "1")));
      } finally {
        Thread.interrupted();
      }
      assertThrows(MongoException.class, session::commitTransaction);
    }
    assertEquals(0, orders.countDocuments());
  }

  @Test
  void anAppendNeedsATransactionWithMajorityConcern() {
    try (ClientSession session = TestDatabase.client().startSession()) {
      assertRefused("no transaction", () -> outbox.append(session, message("a", "1")));
      session.startTransaction(TransactionOptions.builder().writeConcern(WriteConcern.W1).build());
      assertRefused("w=majority", () -> outbox.append(session, message("a", "1")));
    }
    assertEquals(0, outbox.pending().rows());
  }

  @Test
  void missingCollectionsAndAStandaloneServerAreNamed() {
    assertRefused("MongoSchema.create", MongoOutbox.in(TestDatabase.client(), name, name)::pending);
    try (LocalMongo alone = LocalMongo.startStandalone();
        MongoClient client = MongoClients.create(alone.address())) {
      assertRefused("--replSet", () -> MongoSchema.create(client, "shop"));
      Handler inbox = MongoInbox.in(client, "shop", "billing").handler((_, _) -> {});
      assertRefused(
          "--replSet",
          () -> inbox.handle(ReceivedMessageFactory.withStamp("orders", "a", "1")),
          Postponed.class);
      assertRefused("--replSet", () -> bowline.consumer("orders", "billing").start(inbox));
    }
  }

  @Test
  void aShardedOutboxIsRefused() {
    MongoClient router = asRouter(MongoClient.class, TestDatabase.lenient());
    assertRefused("is sharded", MongoOutbox.in(router, TestDatabase.NAME, name)::pending);
  }

  @Test
  void aStrictClientOfAShardedClusterIsRefused() {
    MongoClient router = asRouter(MongoClient.class, TestDatabase.client());
    assertRefused("ServerApi", MongoOutbox.in(router, TestDatabase.NAME, name)::pending);
  }

  /** Adds to each answer what mongos says of itself, and of a sharded collection. */
  private static <T> T asRouter(Class<T> type, T real) {
    InvocationHandler calls =
        (_, method, arguments) -> {
          Object result;
          try {
            result = method.invoke(real, arguments);
          } catch (InvocationTargetException failure) {
            throw Objects.requireNonNull(failure.getCause());
          }
          if (result instanceof Document answer) {
            return answer.append("msg", "isdbgrid").append("sharded", true);
          }
          return result instanceof MongoDatabase database
              ? asRouter(MongoDatabase.class, database)
              : result;
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }

  private static void assertRefused(String part, Executable call) {
    assertRefused(part, call, IllegalStateException.class);
  }

  private static void assertRefused(String part, Executable call, Class<? extends Exception> type) {
    Exception refusal = assertThrows(type, call);
    assertTrue(String.valueOf(refusal.getMessage()).contains(part), refusal::getMessage);
  }

  @Test
  void anIdleRelayCanSeeThatItsLanesAreUnchanged() {
    Duration lease = Duration.ofMinutes(10);
    for (String relay : List.of("one", "other")) {
      outbox.beat(relay, lease);
      outbox.take(relay, 10, lease);
    }
    assertTrue(outbox.isUnchanged("one", outbox.beat("one", lease)));
  }

  @Test
  void anExpiredLeaseThatIsRenewedWhileAnotherRelayTakesItStaysWithItsOwner() {
    Duration lease = Duration.ofMinutes(10);
    List<LaneLease> owned = outbox.take("owner", outbox.lanes(), Duration.ofMillis(1));
    Patience.until("they expire", () -> outbox.beat("other", lease).free() == owned.size());
    CommandListener renewal =
        new CommandListener() {
          @Override
          public void commandStarted(CommandStartedEvent command) {
            if (command.getCommandName().equals("update")) {
              outbox.beat("owner", lease);
            }
          }
        };
    try (MongoClient client =
        MongoClients.create(TestDatabase.settings().addCommandListener(renewal).build())) {
      MongoOutbox other = MongoOutbox.in(client, TestDatabase.NAME, name);
      assertEquals(List.of(), other.take("other", owned.size(), lease));
    }
    assertEquals(owned, outbox.beat("owner", lease).mine());
  }

  /** A restored cluster can give an id to another message. */
  @Test
  void aRowIsDeletedOnlyWhileItHoldsTheConfirmedMessage() throws Exception {
    append(outbox, message("a", "unsent"));
    List<LaneLease> leases = outbox.take("one", outbox.lanes(), Duration.ofMinutes(10));
    var lane = readLanes(outbox, leases, 1, Long.MAX_VALUE).entrySet().iterator().next();
    long row = lane.getValue().getFirst().id();
    outbox.finishMessages(Map.of(lane.getKey(), Map.of(row, "confirmed")));
    assertEquals(1, outbox.pending().rows());
    outbox.finishMessages(Map.of(lane.getKey(), Map.of(row, "unsent")));
    assertEquals(0, outbox.pending().rows());
  }

  @Test
  void aFullOutboxRefuses() throws Exception {
    append(outbox, message("a", "1"), message("a", "2"));
    assertThrows(TooManyPending.class, () -> append(outbox.maxPending(2), message("a", "3")));
  }

  @Test
  void thousandsOfRowsOfAParkedKeyDelayNoOtherAndReturnInOrder() throws Exception {
    MongoOutbox numbered = outbox.keySequences(name);
    broker.limitMessages(2_000);
    append(numbered, message("a", "large").body(new byte[9_000]));
    List<String> behind = IntStream.range(0, 2_500).mapToObj(i -> "m" + i).toList();
    append(numbered, behind.stream().map(id -> message("a", id)).toArray(Message[]::new));
    String neighbour =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> "b" + i)
            .filter(key -> Lanes.of(key, 32) == Lanes.of("a", 32))
            .findFirst()
            .orElseThrow();
    append(numbered, message(neighbour, "other"));
    relay(numbered);
    assertEquals(List.of("other"), awaitSent(1));
    Patience.until("it is parked", () -> !numbered.parked(1).isEmpty());
    assertTrue(numbered.drop(numbered.parked(1).getFirst().token(), "large", "a test"));
    append(numbered, message("a", "last"));
    assertEquals(behind, awaitSent(2_502).subList(1, 2_501));
    assertEquals(LongStream.rangeClosed(1, 2_501).boxed().toList(), keyNumbers().subList(1, 2_502));
  }

  @Test
  void rowsThatWereAppendedWithoutNumbersGetThemWhenTheyAreUnparked() throws Exception {
    MongoOutbox numbered = outbox.keySequences(name);
    append(outbox, message("a", "1"));
    append(numbered, message("a", "2"));
    relay(numbered);
    Patience.until("it is parked", () -> !numbered.parked(1).isEmpty());
    assertTrue(numbered.unpark(numbered.parked(1).getFirst().token()));
    assertEquals(List.of("1", "2"), awaitSent(2));
    assertEquals(List.of(1L, 2L), keyNumbers());
  }

  @Test
  void anUnreadableMessageParksItsKeyAndNoOther() throws Exception {
    append(outbox, message("a", "broken"), message("a", "behind"), message("b", "other"));
    TestDatabase.collection("bowline_outbox")
        .updateOne(
            and(eq("outbox", name), eq("messageId", "broken")),
            Updates.set("message", new byte[] {9}));
    relay(outbox);
    assertEquals(List.of("other"), awaitSent(1));
    Patience.until("it is parked", () -> !outbox.parked(1).isEmpty());
    assertTrue(
        outbox.correct(outbox.parked(1).getFirst().token(), message("a", "broken"), "a test"));
    assertEquals(List.of("other", "broken", "behind"), awaitSent(3));
  }

  @Test
  void aRelayInMemoryLeavesTheMessagesOfARealBrokerWaiting() throws Exception {
    PlacementStore placements = outbox.placements().orElseThrow();
    BrokerIdentity kafka =
        new BrokerIdentity("kafka", Set.of("real:9092"), new Cluster("", Set.of(), Set.of()));
    placements.compareAndSet(
        null,
        new TopicBrokerPlacement(
            TopicBrokerPlacement.GroupOrOutbox.outbox(name),
            "orders",
            TopicBrokerPlacement.MoveState.SETTLED,
            kafka,
            1,
            null,
            Set.of()));
    assertEquals(Duration.ZERO, placements.inspector().readLongestWait(name));
    append(outbox, message("anna", "a1"));

    try (OutboxRelay relay = relay(outbox)) {
      Patience.until("it is held", () -> relay.health().toString().contains("kafka://real:9092"));
    }

    assertEquals(List.of(), broker.stored("orders"));
    Patience.until(
        "the message has an age", () -> !placements.inspector().readLongestWait(name).isZero());
  }
}
