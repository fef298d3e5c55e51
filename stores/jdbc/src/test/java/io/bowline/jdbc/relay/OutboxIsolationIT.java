// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.Parked;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The trouble of one topic, lane, key or row of an outbox delays no other. */
final class OutboxIsolationIT {
  private static final String AUDIT = "audit";
  private static final String ORDERS = "orders";

  /** More than a lane of a relay holds in memory. */
  private static final int MANY = 6_000;

  private final FailingDestinations broker = new FailingDestinations();
  private final String name = "isolation-" + UUID.randomUUID();
  private final List<OutboxRelay> relays = new ArrayList<>();
  private final AtomicLong rowsRead = new AtomicLong();
  private final AtomicLong polls = new AtomicLong();
  private final AtomicLong sums = new AtomicLong();
  private DataSource database = TestDatabases.h2();
  private JdbcOutbox outbox = JdbcOutbox.in(database, name);
  private volatile int unreadableLane = -1;
  private int appended;
  private long lanesWithRows;

  private void open(TestDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
    outbox = JdbcOutbox.in(database, name);
  }

  @AfterEach
  void close() {
    broker.recover();
    relays.forEach(OutboxRelay::close);
  }

  private OutboxRelayBuilder relay() {
    return OutboxRelay.of(counted(), broker.producer());
  }

  private OutboxRelay start(OutboxRelayBuilder builder) {
    OutboxRelay relay = builder.start();
    relays.add(relay);
    return relay;
  }

  /** The outbox, counting what the relay reads from it. */
  private SeekableOutboxStore counted() {
    return (SeekableOutboxStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SeekableOutboxStore.class},
            (_, method, arguments) -> {
              if (method.getName().equals("readFrom")
                  && ((List<?>) arguments[0])
                      .stream()
                          .anyMatch(lane -> ((LaneSeek) lane).lease().lane() == unreadableLane)) {
                throw new IllegalStateException("A page of the table is damaged");
              }
              try {
                Object result = method.invoke(outbox, arguments);
                if (result instanceof LanePages pages) {
                  count(pages);
                }
                return result;
              } catch (InvocationTargetException failure) {
                throw Objects.requireNonNull(failure.getCause());
              }
            });
  }

  private void count(LanePages pages) {
    pages.rows().values().forEach(rows -> rowsRead.addAndGet(rows.size()));
    sums.addAndGet(pages.sums().size());
    polls.incrementAndGet();
  }

  /** Keys that share a lane of the outbox, so that their rows lie behind each other. */
  private static List<String> keys(String prefix, int count, Predicate<String> which) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + i)
        .filter(key -> Lanes.of(key, OutboxMessages.LANE_COUNT) == 0 && which.test(key))
        .limit(count)
        .toList();
  }

  private static List<String> keys(String prefix, int count) {
    return keys(prefix, count, _ -> true);
  }

  private Message message(String topic, String key, String label) {
    return Message.to(topic).key(key).text(label + ":" + appended++);
  }

  private void append(String topic, List<String> keys, int count, String label) throws Exception {
    List<Message> messages = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      messages.add(message(topic, keys.get(i % keys.size()), label));
    }
    outbox.inTransaction(connection -> outbox.append(connection, messages));
  }

  private void awaitStored(String label, int count) {
    Patience.until(
        count + " of " + label + " are stored",
        () -> broker.stored(label) >= count,
        () -> broker.stored(label) + ", " + relays.getFirst().health());
  }

  private static void awaitReason(OutboxRelay relay, String... parts) {
    Patience.until(
        "health names " + List.of(parts),
        () ->
            relay.health().reasons().stream()
                .anyMatch(reason -> List.of(parts).stream().allMatch(reason::contains)),
        relay::health);
    assertEquals(OutboxHealth.Status.DEGRADED, relay.health().status());
  }

  /** After the recovery each message is stored once, those of a key in order. */
  private void assertRecovers() {
    broker.recover();
    Patience.until("nothing waits", () -> outbox.pending().rows() == 0, outbox::pending);
    Map<String, Integer> last = new HashMap<>();
    for (Outgoing message : broker.stored()) {
      int number = Integer.parseInt(new String(message.body(), UTF_8).split(":", 2)[1]);
      Integer before = last.put(message.topic() + "/" + message.key(), number);
      assertTrue(before == null || before < number, () -> number + " came after " + before);
    }
    assertEquals(appended, broker.stored().size());
    assertEquals(List.of(), outbox.parked(1));
    OutboxRelay relay = relays.getFirst();
    Patience.until(
        "no stall is reported",
        () -> relay.health().reasons().stream().noneMatch(reason -> reason.contains("topic")),
        relay::health);
  }

  @ParameterizedTest
  @EnumSource
  void rowsOfAnOfflineTopicDelayNoOthersAndAreNotReadAgain(TestDatabases kind) throws Exception {
    open(kind);
    assertPassesOfflineTopic(keys("entry-", MANY / 3), MANY);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void aHundredThousandRowsOfAnOfflineTopicDelayNoOthers(TestDatabases kind) throws Exception {
    open(kind);
    assertPassesOfflineTopic(IntStream.range(0, 30_000).mapToObj(i -> "e" + i).toList(), 100_000);
  }

  private void assertPassesOfflineTopic(List<String> keys, int rows) throws Exception {
    broker.doesNotAnswer(message -> message.topic().equals(AUDIT));
    lanesWithRows =
        keys.stream().map(key -> Lanes.of(key, OutboxMessages.LANE_COUNT)).distinct().count();
    append(AUDIT, keys, rows, "stuck");
    append(ORDERS, keys, 200, "first");
    start(relay());
    awaitStored("first", 200);
    Patience.until("the relay polls without reading rows", this::pollsReadNothing);
    long before = rowsRead.get();
    for (int i = 1; i <= 5; i++) {
      append(ORDERS, keys, 1, "later");
      awaitStored("later", i);
    }
    long read = rowsRead.get() - before;
    assertTrue(read < rows / 2, () -> read + " rows were read for 5 messages");
    assertRecovers();
  }

  /** Meanwhile each lane scans the index of its skipped rows at most once a second. */
  private boolean pollsReadNothing() {
    long begun = System.nanoTime();
    long rowsBefore = rowsRead.get();
    long sumsBefore = sums.get();
    long pollsBefore = polls.get();
    Patience.until("it polls", () -> polls.get() > pollsBefore + 2);
    long scans = sums.get() - sumsBefore;
    long seconds = Duration.ofNanos(System.nanoTime() - begun).toSeconds() + 1;
    return rowsRead.get() == rowsBefore && scans <= seconds * lanesWithRows;
  }

  /** The first message of a key is below the read position, and the second one above it. */
  @ParameterizedTest
  @EnumSource
  void aLateCommitAmongSkippedRowsKeepsItsOrder(TestDatabases kind) throws Exception {
    open(kind);
    broker.refuses(message -> message.topic().equals(AUDIT));
    List<String> keys = keys("k", 600);
    start(relay());
    append(AUDIT, keys, 600, "stuck");
    try (Connection slow = database.getConnection();
        Connection slower = database.getConnection()) {
      slow.setAutoCommit(false);
      slower.setAutoCommit(false);
      outbox.append(slower, message(ORDERS, keys.get(2), "alone"));
      outbox.append(slow, message(ORDERS, keys.getFirst(), "late"));
      append(AUDIT, keys, MANY, "stuck");
      append(ORDERS, keys.subList(1, 2), 1, "passed");
      awaitStored("passed", 1);
      outbox.append(slow, message(ORDERS, keys.getFirst(), "late"));
      slow.commit();
      awaitStored("late", 2);
      slower.commit();
      awaitStored("alone", 1);
    }
    assertRecovers();
  }

  @Test
  void rowsOfADeadLaneDelayNoOtherLaneOfItsTopic() throws Exception {
    open(TestDatabases.H2);
    Predicate<String> dead = key -> Lanes.of(key, FailingDestinations.LANES) == 1;
    broker.doesNotAnswer(message -> message.lane() == 1);
    append(ORDERS, keys("dead-", MANY / 2, dead), MANY, "stuck");
    append(ORDERS, keys("alive-", 500, dead.negate()), 500, "alive");
    start(relay());
    awaitStored("alive", 500);
    assertRecovers();
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
  void rowsOfBusyKeysDelayNoOtherKey(TestDatabases kind) throws Exception {
    open(kind);
    broker.doesNotAnswer(message -> message.topic().equals(AUDIT));
    append(AUDIT, keys("first", 1), 1_500, "busy");
    append(AUDIT, keys("second", 1), 300, "busy");
    append(ORDERS, keys("other", 20), 200, "other");
    start(relay());
    Patience.until(
        "the others are stored, while the busy keys move slowly",
        () -> {
          broker.answerOne();
          return broker.stored("other") == 200;
        });
    assertTrue(broker.stored("busy") < 800, () -> broker.stored("busy") + " came first");
    assertRecovers();
  }

  @Test
  void aLaneThatCannotBeReadDelaysNoOther() throws Exception {
    open(TestDatabases.H2);
    unreadableLane = 0;
    Predicate<String> readable = key -> Lanes.of(key, OutboxMessages.LANE_COUNT) != 0;
    append(ORDERS, keys("k", 3), 3, "stuck");
    append(
        ORDERS,
        IntStream.range(0, 300).mapToObj(i -> "k" + i).filter(readable).toList(),
        600,
        "other");
    OutboxRelay relay = start(relay());
    awaitStored("other", 600);
    awaitReason(relay, "could not be read");
    unreadableLane = -1;
    assertRecovers();
  }

  @Test
  void aRunStopsAtARefusalAndResumesInOrder() throws Exception {
    open(TestDatabases.H2);
    outbox = outbox.keySequences("shop");
    broker.allowRuns();
    start(relay());
    List<String> key = keys("k", 1);
    append(ORDERS, key, 1, "the largest message");
    Patience.until("it is confirmed", () -> outbox.pending().rows() == 0);
    broker.doesNotAnswer(_ -> true);
    broker.refuses(message -> new String(message.body(), UTF_8).equals("run:4"));
    append(ORDERS, key, 1_200, "run");
    Patience.until("a run reaches the refusal", () -> broker.refusals() > 0);
    assertEquals(3, broker.unanswered());
    for (int i = 0; i < 3; i++) {
      broker.answerOne();
    }
    assertRecovers();
  }

  @Test
  void aLostConnectionIsNamedAsTheCauseOfUnansweredMessages() throws Exception {
    open(TestDatabases.H2);
    broker.doesNotAnswer(_ -> true);
    OutboxRelay relay = start(relay());
    broker.loseConnection("the login was refused");
    append(ORDERS, keys("k", 1), 1, "order");
    awaitReason(relay, ORDERS, "the login was refused");
    assertRecovers();
  }

  @Test
  void rowsOfAFailingKeyDelayNoOtherKey() throws Exception {
    open(TestDatabases.H2);
    List<String> keys = keys("k", 100);
    broker.refuses(message -> keys.getFirst().equals(message.key()));
    append(ORDERS, keys.subList(0, 1), MANY, "stuck");
    append(ORDERS, keys.subList(1, 100), 99, "others");
    OutboxRelay relay = start(relay());
    awaitStored("others", 99);
    awaitReason(relay, "later ones of its key", ORDERS, FailingDestinations.REFUSAL);
    assertRecovers();
  }

  @ParameterizedTest
  @EnumSource
  void rowsOfAParkedKeyDelayNoOtherKey(TestDatabases kind) throws Exception {
    open(kind);
    List<String> keys = keys("k", 2);
    OutboxKeys.in(database, name).park(ORDERS, keys.getFirst(), "a test");
    append(ORDERS, keys.subList(0, 1), MANY, "parked");
    append(ORDERS, keys.subList(1, 2), 1, "other");
    start(relay());
    awaitStored("other", 1);
    assertEquals(0, broker.stored("parked"));
  }

  @Test
  void aRefusedTopicIsProbedAndReportedAndParksNothing() throws Exception {
    open(TestDatabases.H2);
    outbox = outbox.keySequences("shop");
    broker.refuses(message -> message.topic().equals(AUDIT));
    append(AUDIT, keys("k", 1_000), 2_000, "stuck");
    OutboxRelay relay = start(relay().backoff(Duration.ofHours(1), Duration.ofHours(1)));
    awaitReason(relay, "Messages to lane", "topic audit", FailingDestinations.REFUSAL);
    append(ORDERS, keys("k", 10), 10, "others");
    awaitStored("others", 10);
    int refusals = broker.refusals();
    assertTrue(refusals < 1_000, () -> refusals + " refusals");
    relay.retryNow();
    Patience.until("it probes", () -> broker.refusals() > refusals);
    append(ORDERS, keys("k", 10), 10, "others");
    awaitStored("others", 20);
    assertTrue(broker.refusals() <= refusals + FailingDestinations.LANES, "one probe of each lane");
    broker.recover();
    Patience.until(
        "all is sent",
        () -> {
          relay.retryNow();
          return broker.stored("stuck") == 2_000;
        });
    assertRecovers();
    assertEquals(Set.of(1L, 2L), numbers());
  }

  private Set<Long> numbers() {
    Set<Long> numbers = new HashSet<>();
    for (Outgoing message : broker.stored()) {
      String header = Objects.requireNonNull(message.headers().get(StampCodec.HEADER));
      numbers.add(StampCodec.read(header).orElseThrow().keyNumber().orElseThrow().sequence());
    }
    return numbers;
  }

  @Test
  void aLookupThatHangsOrFailsDelaysNoOtherTopic() throws Exception {
    open(TestDatabases.H2);
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    AtomicBoolean exists = new AtomicBoolean();
    broker.onLookup(topic -> {
      if (topic.equals(AUDIT) && answered.join() && !exists.get()) {
        throw new TransportException(Verdict.REFUSED, "there is no such topic");
      }
    });
    try {
      append(AUDIT, keys("k", 1_000), MANY, "stuck");
      append(ORDERS, keys("k", 10), 10, "others");
      start(OutboxRelay.of(outbox, broker.producer().maxBlock(Duration.ofHours(1))).threads(1));
      awaitStored("others", 10);
    } finally {
      answered.complete(true);
    }
    awaitReason(relays.getFirst(), "topic audit", "there is no such topic");
    exists.set(true);
    assertRecovers();
  }

  @Test
  void aLaneWithUnansweredMessagesIsNotReleasedAndGoesOn() throws Exception {
    open(TestDatabases.H2);
    List<String> everywhere = IntStream.range(0, 500).mapToObj(i -> "k" + i).toList();
    broker.doesNotAnswer(message -> message.topic().equals(AUDIT));
    OutboxRelay first = start(relay().lease(Duration.ofSeconds(30)));
    Patience.until("it has all lanes", () -> first.lanes() == outbox.lanes());
    append(AUDIT, everywhere, 500, "stuck");
    append(ORDERS, everywhere, 500, "before");
    awaitStored("before", 500);
    OutboxRelay second = start(relay());
    Patience.until("it has joined", () -> second.health().status() == OutboxHealth.Status.UP);
    first.retryNow(); // shares the lanes now
    append(ORDERS, everywhere, 500, "after");
    awaitStored("after", 500);
    assertRecovers();
  }

  @Test
  void aSilentTopicShowsInHealthAndNothingIsSentAgain() throws Exception {
    open(TestDatabases.H2);
    broker.doesNotAnswer(_ -> true);
    append(AUDIT, keys("k", 3), 3, "slow");
    awaitReason(start(relay().warnAfter(Duration.ofSeconds(1))), "topic audit", "not stored");
    Patience.until("all are sent", () -> broker.unanswered() == 3);
    assertRecovers();
  }

  @ParameterizedTest
  @EnumSource
  void anUnreadableRowParksItsKeyAndNoOther(TestDatabases kind) throws Exception {
    open(kind);
    List<String> keys = keys("k", 2);
    Message broken = message(ORDERS, keys.getFirst(), "broken").id(name);
    outbox.inTransaction(connection -> outbox.append(connection, broken));
    append(ORDERS, keys.subList(0, 1), 1, "behind");
    append(ORDERS, keys.subList(1, 2), 1, "other");
    overwrite(new byte[] {1, 0});
    start(relay());
    awaitStored("other", 1);
    Parked parked = outbox.parked(9).getFirst();
    assertEquals(List.of(keys.getFirst(), name), List.of(parked.key(), parked.messageId()));
    assertTrue(parked.reason().contains("cannot be read"), parked::reason);
    assertEquals(0, broker.stored("behind"));
    overwrite(OutboxCodec.encode(broken));
    assertTrue(outbox.unpark(parked.token()));
    assertRecovers();
  }

  private void overwrite(byte[] message) throws Exception {
    try (Connection connection = database.getConnection();
        PreparedStatement update =
            connection.prepareStatement(
                "update bowline_outbox set message = ? where outbox = ? and message_id = ?")) {
      update.setBytes(1, message);
      update.setString(2, name);
      update.setString(3, name);
      assertEquals(1, update.executeUpdate());
    }
  }
}
