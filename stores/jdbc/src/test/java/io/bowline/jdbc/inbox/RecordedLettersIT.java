// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.inbox.InboxLetterLog;
import io.bowline.jdbc.engine.letters.RecordedLetter;
import io.bowline.jdbc.engine.letters.RecordedLetter.State;
import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** A group with an inbox records its dead letters, and what becomes of them. */
final class RecordedLettersIT {
  private static final String DEAD = "orders.dead";
  private static final Duration SOON = Duration.ofMillis(5);

  private final String group = "billing-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(group);
  private final Bowline service = Bowline.connect(broker.address());
  private final Bowline operator = Bowline.connect(broker.address());
  private final ReliableProducer producer = service.producer("shop").open();
  private final RecordedLetterRows rows = new RecordedLetterRows("orders", group);
  private final Set<String> billed = ConcurrentHashMap.newKeySet();
  private final List<JdbcInbox> inboxes = new ArrayList<>();
  private DataSource database = withTables(TestDatabases.h2());
  private volatile boolean isFixed;

  private final InboxHandler bill =
      (order, _) -> {
        if (order.text().startsWith("bad") && !isFixed) {
          throw new Unprocessable("no account");
        }
        billed.add(order.id());
      };

  RecordedLettersIT() {
    service.admin().ensure(TopicSpec.of("orders").lanes(1).groups(group).deadLetters(DEAD));
  }

  @AfterEach
  void close() {
    service.close();
    operator.close();
    inboxes.forEach(JdbcInbox::close);
  }

  private static DataSource withTables(DataSource database) {
    JdbcSchema.of(database).create();
    return database;
  }

  private JdbcInbox open(JdbcInboxBuilder inbox) {
    inboxes.add(inbox.open());
    return inboxes.getLast();
  }

  private JdbcInbox inbox() {
    return open(JdbcInbox.in(database, group).purgeByHand());
  }

  private ConsumerBuilder member() {
    return service.consumer("orders", group).deadLetters(DEAD);
  }

  private static Message order(String id, String text) {
    return Message.to("orders").id(id).key("key of " + id).text(text);
  }

  private void sendAndAwait(Message... orders) {
    assertTrue(producer.sendAll(List.of(orders)).join().allConfirmed());
    awaitAcknowledged();
  }

  private void awaitAcknowledged() {
    Patience.until("all is acknowledged", () -> broker.unaccepted("orders", group) == 0);
  }

  private <T> T query(JdbcTransactionRunner.TransactionWork<T> work) {
    return new JdbcTransactionRunner(database).run("Reading", work);
  }

  /** Reads pages of two, so that most lists have several. */
  private Map<String, State> states() {
    Map<String, State> states = new TreeMap<>();
    for (List<RecordedLetter> page = pageAfter(null);
        !page.isEmpty();
        page = pageAfter(page.getLast())) {
      page.forEach(letter -> states.put(letter.messageId(), letter.state()));
    }
    return states;
  }

  private List<RecordedLetter> pageAfter(@Nullable RecordedLetter last) {
    return query(transaction -> rows.readPage(transaction, last, 2));
  }

  private Optional<Message> copyOf(String id) {
    return query(transaction -> RecordedLetterRows.readCopy(transaction, rows.keyOf(id)));
  }

  private ReplayBuilder letter(String id) {
    return operator.replay(DEAD, group).ids(Set.of(id));
  }

  private long lettersAtBroker() {
    return operator.replay(DEAD, group).summary(Patience.limit()).letters();
  }

  @ParameterizedTest
  @EnumSource
  void aCopyStaysUntilItsMessageHasTakenEffectOrIsDiscarded(TestDatabases kind) {
    database = withTables(kind.pooled());
    JdbcInbox inbox = inbox();
    member().start(inbox.handler(bill));
    AppendOrigin origin = new AppendOrigin("shop-1", 4711);
    sendAndAwait(
        order("a", "bad a").header("trace", "7").withAppendOrigin(origin),
        order("b", "bad b"),
        order("c", "bad c"),
        order("d", "good"));
    assertTrue(letter("a").run(Patience.limit()).complete());
    awaitAcknowledged(); // it has failed again

    Message copy = copyOf("a").orElseThrow();
    assertEquals(
        List.of("orders", "a", "key of a", "7", "bad a", origin),
        List.of(
            copy.topic(),
            copy.id().orElseThrow(),
            copy.key().orElseThrow(),
            Objects.requireNonNull(copy.headers().get("trace")),
            new String(copy.body(), UTF_8),
            Objects.requireNonNull(copy.appendOrigin())));
    Map<String, RecordedLetter> found = query(t -> rows.find(t, List.of("a", "d")));
    assertEquals(List.of(DEAD), found.values().stream().map(RecordedLetter::letterTopic).toList());

    isFixed = true;
    assertTrue(letter("a").run(Patience.limit()).complete());
    awaitAcknowledged();
    DiscardReport discard =
        letter("b").recordedIn(JdbcDeadLetterRecords.in(database)).discard(Patience.limit());
    assertEquals(1, discard.discarded(), discard::toString);
    inbox.purge();

    assertEquals(Map.of("b", State.DISCARDED, "c", State.RECORDED), states());
    assertEquals(Optional.empty(), copyOf("b"));
    assertTrue(copyOf("c").isPresent());
  }

  /** One of many letters is settled by a mark, and one of a few by writing back the others. */
  @ParameterizedTest
  @ValueSource(ints = {1, 300})
  void aDiscardIsRefusedWithoutTheDatabaseOfTheGroup(int letters) {
    member().start(inbox().handler(bill));
    sendAndAwait(
        IntStream.range(0, letters).mapToObj(i -> order("m" + i, "bad")).toArray(Message[]::new));
    DataSource other = withTables(TestDatabases.h2());

    for (ReplayBuilder unnamed : List.of(letter("m0"), letter("m0").dryRun())) {
      DiscardReport refused = unnamed.discard(Patience.limit());
      assertEquals(ReplayReport.End.TROUBLE, refused.end());
      assertEquals(0, refused.discarded());
      assertTrue(String.valueOf(refused.trouble()).contains("--store"), refused::toString);
    }
    DiscardReport wrong =
        letter("m0").recordedIn(JdbcDeadLetterRecords.in(other)).discard(Patience.limit());
    assertTrue(String.valueOf(wrong.trouble()).contains("has that record"), wrong::toString);
    assertEquals(letters, lettersAtBroker());
    assertEquals(State.RECORDED, states().get("m0"));

    JdbcDeadLetterRecords both = JdbcDeadLetterRecords.in(other, database);
    assertEquals(1, letter("m0").recordedIn(both).dryRun().discard(Patience.limit()).discarded());
    assertEquals(State.RECORDED, states().get("m0"));
    assertEquals(1, letter("m0").recordedIn(both).discard(Patience.limit()).discarded());
    assertEquals(State.DISCARDED, states().get("m0"));
    assertEquals(letters - 1, lettersAtBroker());
  }

  @Test
  void aServiceDiscardsItsOwnLettersWithoutNamingItsDatabase() {
    member().start(inbox().handler(bill));
    sendAndAwait(order("a", "bad"));

    assertEquals(1, service.replay(DEAD, group).all().discard(Patience.limit()).discarded());
    assertEquals(Map.of("a", State.DISCARDED), states());
  }

  @Test
  void aLetterWhoseRecordARestoreHasLostCanBeDiscarded() {
    member().start(inbox().handler(bill));
    sendAndAwait(order("a", "bad"), order("b", "good"));
    new JdbcTemplate(database).execute("delete from bowline_inbox_letter");

    JdbcDeadLetterRecords records = JdbcDeadLetterRecords.in(database);
    assertEquals(1, letter("a").recordedIn(records).discard(Patience.limit()).discarded());
    assertEquals(Map.of("a", State.DISCARDED), states());
  }

  @Test
  void aLetterOfAGroupWithoutAnInboxNeedsNoDatabase() {
    member()
        .start(_ -> {
          throw new Unprocessable("no account");
        });
    sendAndAwait(order("a", "bad"));

    assertEquals(1, letter("a").discard(Patience.limit()).discarded());
  }

  @Test
  void aHeaderThatIsLeftFromAnEarlierFailureClaimsNoRecord() {
    member().start(inbox().handler(bill));
    sendAndAwait(order("a", "bad"));
    List<Message> older = new ArrayList<>();
    letter("a")
        .read(
            Patience.limit(),
            letter ->
                older.add(
                    Message.copyOf(letter, DEAD)
                        .id("b")
                        .header(DeadLetterHeaders.AT, "2030-01-31T14:00:00Z")));
    producer.send(older.getFirst()).join();

    assertEquals(1, letter("b").discard(Patience.limit()).discarded());
    assertEquals(Map.of("a", State.RECORDED), states());
  }

  @Test
  void aCorrectionReplacesTheCopy() {
    ReliableConsumer consumer = member().start(inbox().handler(bill));
    sendAndAwait(order("a", "bad"));
    consumer.close();
    byte[] body = "good".getBytes(UTF_8);

    assertEquals(0, letter("a").body(body).run(Patience.limit()).replayed());
    JdbcDeadLetterRecords records = JdbcDeadLetterRecords.in(database);
    assertEquals(1, letter("a").body(body).recordedIn(records).run(Patience.limit()).replayed());

    assertEquals("good", new String(copyOf("a").orElseThrow().body(), UTF_8));
  }

  @Test
  void noLetterIsWrittenWhileTheDatabaseIsAway() {
    AtomicBoolean isAway = new AtomicBoolean();
    AtomicInteger refusals = new AtomicInteger();
    DataSource unreliable =
        new DelegatingDataSource(database) {
          @Override
          public Connection getConnection() throws SQLException {
            if (isAway.get()) {
              refusals.incrementAndGet();
              throw new SQLException("Connection refused", "08001");
            }
            return super.getConnection();
          }
        };
    AtomicInteger calls = new AtomicInteger();
    ConsumerBuilder builder = member();
    ConsumerInternals.of(builder).setBackoff(SOON, SOON);
    builder.start(
        open(JdbcInbox.in(unreliable, group))
            .handler((_, _) -> {
              isAway.set(calls.incrementAndGet() == 1);
              throw new Unprocessable("no account");
            }));
    producer.send(order("a", "bad")).join();

    Patience.until("the record was tried often", () -> refusals.get() > 10);
    assertEquals(List.of(), broker.stored(DEAD));
    assertEquals(1, broker.unaccepted("orders", group));

    isAway.set(false);
    awaitAcknowledged();
    assertEquals(1, lettersAtBroker());
    assertEquals(Map.of("a", State.RECORDED), states());
  }

  @Test
  void aMessageThatIsTooLargeForTheDatabaseIsRecordedWithoutACopy() {
    database = withTables(TestDatabases.MARIADB.source());
    int packet = query(t -> (int) t.queryLong("select @@max_allowed_packet"));
    Received large =
        Received.of(
            new Received.Origin("orders", 0, "0", "a"), null, Map.of(), new byte[packet + 1]);

    new InboxLetterLog(database, group, _ -> {}, (_, _) -> {}).record(large, "a", DEAD, false);

    assertEquals(Map.of("a", State.RECORDED), states());
    assertEquals(Optional.empty(), copyOf("a"));
  }

  @Test
  void aLetterFromARetryStoreIsRecorded() {
    member()
        .retry(Retry.attempts(3).backoff(SOON, SOON))
        .retryStore(JdbcRetryStore.in(database), Duration.ZERO)
        .start(
            inbox()
                .handler((_, _) -> {
                  throw new IllegalStateException("the ledger is closed");
                }));
    AppendOrigin origin = new AppendOrigin("shop-1", 4711);
    sendAndAwait(order("a", "late").withAppendOrigin(origin));

    Patience.until("it is a dead letter", () -> !broker.stored(DEAD).isEmpty());
    assertEquals(Map.of("a", State.RECORDED), states());
    assertEquals(origin, copyOf("a").orElseThrow().appendOrigin());
  }

  @Test
  void anInboxInsideTheHandlerRecordsOnlyTheMessagesThatReachIt() {
    Handler inner = inbox().handler(bill);
    member()
        .start(order -> {
          if (order.id().equals("outside")) {
            throw new Unprocessable("not for the inbox");
          }
          inner.handle(order);
        });
    sendAndAwait(order("inside", "bad"), order("outside", "bad"));

    assertEquals(Map.of("inside", State.RECORDED), states());
  }

  @Test
  void theCopyOfAMessageWithAnIdHeaderEndsToo() {
    JdbcInbox inbox = inbox();
    member().idHeader("event").start(inbox.handler(bill));
    sendAndAwait(order("a", "bad").header("event", "1"));
    assertEquals(Map.of("a", State.RECORDED), states());

    sendAndAwait(order("b", "good").header("event", "1"));
    inbox.purge();
    assertEquals(Map.of(), states());
  }

  @Test
  void aShedMessageIsRecordedWithoutItsBody() {
    service.admin().ensure(TopicSpec.of("parked").lanes(1));
    producer.send(order("first", "good")).join();
    producer.send(order("second", "good").key("key of first")).join();
    AtomicInteger sent = new AtomicInteger();
    member()
        .lagEvery(SOON)
        .shed(BacklogPolicy.above(1), order -> order.id().startsWith("later"), "parked")
        .start(
            inbox()
                .handler((order, _) -> {
                  if (order.id().equals("first")) { // keeps the backlog high
                    Patience.until("one is shed", () -> !broker.stored("parked").isEmpty());
                  }
                }));

    Patience.until(
        "a message is shed",
        () -> {
          producer.send(order("later " + sent.incrementAndGet(), "good")).join();
          return !broker.stored("parked").isEmpty();
        });
    RecordedLetter shed = pageAfter(null).getFirst();
    assertEquals(List.of(State.SHED, "parked"), List.of(shed.state(), shed.letterTopic()));
    assertFalse(shed.hasCopy());
  }

  @ParameterizedTest
  @EnumSource
  void aListenerWithAnInboxInTheSameDatabaseRecordsWhatItHasHandled(TestDatabases kind) {
    database = withTables(kind.pooled());
    String listener = "failed-" + group;
    service.admin().ensure(TopicSpec.of(DEAD).lanes(1).groups(listener));
    service
        .consumer(DEAD, listener)
        .filter(letter -> !letter.id().equals("filtered"))
        .start(open(JdbcInbox.in(database, listener)).handler((_, _) -> {}));
    member().start(inbox().handler(bill));
    sendAndAwait(order("a", "bad"), order("filtered", "bad"));
    Patience.until("the letters are read", () -> broker.unaccepted(DEAD, listener) == 0);
    assertEquals(Map.of("a", State.HANDLED, "filtered", State.RECORDED), states());

    assertTrue(letter("a").run(Patience.limit()).complete());
    awaitAcknowledged();
    assertEquals(State.HANDLED, states().get("a"));
  }

  @Test
  void thePurgeInTheBackgroundEndsCopiesByTheirAgeAndThenForgetsTheDiscard() {
    JdbcInbox inbox =
        open(JdbcInbox.in(database, group).keepsLetters(Duration.ofDays(30)).purgeEvery(SOON));
    ReliableConsumer consumer = member().start(inbox.handler(bill));
    sendAndAwait(order("old", "bad"), order("young", "bad"));
    JdbcTemplate jdbc = new JdbcTemplate(database);
    String age = "update bowline_inbox_letter set %1$s = %1$s - ? where message_id = 'old'";

    jdbc.update(age.formatted("recorded_at"), Duration.ofDays(31).toMillis());
    Patience.until("the copy has ended", () -> copyOf("old").isEmpty());
    assertEquals(Map.of("old", State.DISCARDED, "young", State.RECORDED), states());

    consumer.close();
    jdbc.update(age.formatted("changed_at"), Duration.ofDays(3).toMillis());
    open(JdbcInbox.in(database, group).remembers(Duration.ofDays(4))).purge();
    assertEquals(Set.of("old", "young"), states().keySet());
    open(JdbcInbox.in(database, group).remembers(Duration.ofDays(2))).purge();
    assertEquals(Set.of("young"), states().keySet());
  }

  @Test
  void aShortJobEndsOldCopiesAtItsStartButRemembersWhatMayComeAgain() {
    try (var _ = member().start(inbox().handler(bill))) {
      sendAndAwait(order("old", "bad"), order("billed", "good"));
    }
    JdbcTemplate jdbc = new JdbcTemplate(database);
    jdbc.update("update bowline_inbox_letter set recorded_at = 1");
    jdbc.update("update bowline_inbox set done_at = 1");

    Duration day = Duration.ofDays(1);
    member()
        .start(open(JdbcInbox.in(database, group).keepsLetters(day).purgeEvery(day)).handler(bill));
    Patience.until("the copy has ended", () -> copyOf("old").isEmpty());
    billed.clear();
    sendAndAwait(order("billed", "good"));
    assertEquals(Set.of(), billed);
  }

  @Test
  void aStartWithoutTheTableFailsAndNamesTheScript() {
    new JdbcTemplate(database).execute("drop table bowline_inbox_letter");

    String said =
        String.valueOf(
            assertThrows(IllegalStateException.class, () -> member().start(inbox().handler(bill)))
                .getMessage());
    assertTrue(said.contains("bowline_inbox_letter") && said.contains("inbox-h2.sql"), said);

    JdbcSchema.of(database).only("inbox").create();
    member().start(inbox().handler(bill));
    sendAndAwait(order("a", "good"));
    assertEquals(Set.of("a"), billed);
  }
}
