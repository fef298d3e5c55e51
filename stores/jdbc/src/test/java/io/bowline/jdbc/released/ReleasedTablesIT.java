// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static io.bowline.jdbc.released.ReleasedFileTest.sent;
import static io.bowline.jdbc.released.ReleasedTables.STORED_AT;
import static io.bowline.jdbc.released.ReleasedTablesWriter.GROUP;
import static io.bowline.jdbc.released.ReleasedTablesWriter.OLD_OWNER;
import static io.bowline.jdbc.released.ReleasedTablesWriter.OLD_RELAY;
import static io.bowline.jdbc.released.ReleasedTablesWriter.TOPIC;
import static io.bowline.jdbc.released.ReleasedTablesWriter.message;
import static io.bowline.jdbc.released.ReleasedTablesWriter.numbered;
import static io.bowline.jdbc.released.ReleasedTablesWriter.terms;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Unprocessable;
import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.gap.GapStore;
import io.bowline.id.IdBlock;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.Believed;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcSentLog;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.WaitingKey;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.lock.FencedOff;
import io.bowline.lock.LockLease;
import io.bowline.message.Received;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Parked;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.report.SentMark;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What {@link ReleasedTablesWriter} stored by a released version is read by this one, every value
 * of it, and this one continues from there. Each test has tables that no other one uses.
 */
@ParameterizedClass(name = "{0}, format {1}")
@MethodSource("samples")
final class ReleasedTablesIT {
  private static final Map<String, DataSource> RESTORED = new ConcurrentHashMap<>();
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final DataSource database;
  private final int version;

  ReleasedTablesIT(TestDatabases kind, int version) throws Exception {
    String sample = ReleasedTables.file(kind, version);
    if (!RESTORED.containsKey(sample)) {
      DataSource restored = ReleasedTables.restored(kind, version);
      JdbcSchema.of(restored).only("outbox").create(); // the step of the upgrade
      RESTORED.put(sample, restored);
    }
    this.database = RESTORED.get(sample);
    this.version = version;
  }

  static Stream<Arguments> samples() {
    return Stream.of(TestDatabases.values())
        .flatMap(kind -> ReleasedTables.versions().mapToObj(one -> Arguments.of(kind, one)));
  }

  @Test
  void anOutboxIsRelayedUnparkedAppendedToAndSentAgain() throws Exception {
    JdbcOutbox outbox = ReleasedTablesWriter.trades(database);
    assertEquals(8, outbox.pending().rows());
    Parked parked = outbox.parked(10).getFirst();
    assertEquals(
        new Parked(
            parked.token(), TOPIC, "user-2", "refused", "too large for the broker", STORED_AT),
        parked);

    InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(new TopicSpec(TOPIC, 4, List.of(GROUP)));
      try (OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
        Patience.until("only the parked key waits", () -> outbox.pending().rows() == 3);
        assertEquals(List.of("pending-3:3", "pending-4:4", "sent-2:2"), sent(broker, "user-1"));
        assertEquals(List.of(), sent(broker, "user-2"));
        ReleasedTablesWriter.assertWhole(broker);

        assertTrue(outbox.unpark(parked.token()));
        outbox.inTransaction(c -> outbox.append(c, message("user-1", "appended-now")));
        assertEquals(List.of("sent-1"), outbox.sent().resend(List.of("sent-1")).resent());
        Patience.until("nothing waits", () -> outbox.pending().rows() == 0);
        assertEquals(OutboxMessages.LANE_COUNT, relay.lanes());
      }
      assertEquals(
          List.of("refused:1", "behind-refused:2", "after-parking:3"), sent(broker, "user-2"));
      assertEquals(List.of("appended-now:5", "sent-1:1"), sent(broker, "user-1").subList(3, 5));
    }
  }

  /** As if its relay had renewed its leases a moment ago: the sample has them end in 2126. */
  private void renewLeases() throws SQLException {
    long end =
        new JdbcTransactionRunner(database).run("A test", Transaction::queryNowMillis)
            + MINUTE.toMillis();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      String leased = " = " + end + " where outbox = 'leased'";
      int relays = statement.executeUpdate("update bowline_outbox_relay set alive_until" + leased);
      int lanes =
          statement.executeUpdate(
              "update bowline_outbox_lane set free_at" + leased + " and free_at > 0");
      assertEquals(List.of(1, 2), List.of(relays, lanes));
    }
  }

  @Test
  void lanesOfARelayThatIsAliveStayItsOwn() throws SQLException {
    JdbcOutbox outbox = ReleasedTablesWriter.leased(database);
    renewLeases();
    Standing now = outbox.beat("relay-of-now", MINUTE);
    assertEquals(new Standing(List.of(), 2, OutboxMessages.LANE_COUNT - 2), now);
    assertEquals(
        OutboxMessages.LANE_COUNT - 2,
        outbox.take("relay-of-now", OutboxMessages.LANE_COUNT, MINUTE).size());
    List<LaneLease> theirs = outbox.beat(OLD_RELAY, MINUTE).mine();
    assertEquals(List.of(new LaneLease(0, OLD_RELAY, 1), new LaneLease(1, OLD_RELAY, 1)), theirs);
    Parked byPerson = outbox.parked(10).getFirst();
    assertEquals(
        new Parked(byPerson.token(), TOPIC, "user-3", "", "by a person", STORED_AT), byPerson);
    assertEquals(1, outbox.pending().rows());
  }

  @Test
  void aMessageOfTheInboxIsADuplicate() throws Exception {
    List<String> applied = new ArrayList<>();
    try (JdbcInbox inbox = ReleasedTablesWriter.inbox(database)) {
      Handler handler = inbox.handler((message, _) -> applied.add(message.id()));
      handler.handle(numbered(1));
      handler.handle(numbered(2));
      assertEquals(1, inbox.duplicates());
    }
    assertEquals(List.of("m2"), applied);
  }

  @Test
  void aVersionGuardGoesOnWithTheNextNumber() throws Exception {
    JdbcVersionGuard guard = ReleasedTablesWriter.guard(database);
    WaitingKey waiting = guard.waiting(10).getFirst();
    assertEquals(
        new WaitingKey(waiting.id(), TOPIC, "shop", "user-1", 4, 6, 7, STORED_AT), waiting);
    List<String> applied = new ArrayList<>();
    Handler handler = guard.handler((message, _) -> applied.add(message.id()));
    handler.handle(numbered(2));
    assertEquals(1, guard.duplicates());
    assertThrows(Unprocessable.class, () -> handler.handle(numbered(3)));
    if (version >= ReleasedTables.WITH_UNAPPLIED_NUMBERS) {
      Received restart =
          ReleasedTablesWriter.received(
              "m7", ReleasedTablesWriter.EPOCH, new KeyNumber(7, 0, true));
      assertThrows(OutOfTurn.class, () -> handler.handle(restart), "number 6 has waited");
    }
    for (long next = 5; next <= 7; next++) {
      handler.handle(numbered(next));
    }
    assertEquals(List.of("m5", "m6", "m7"), applied);
    assertEquals(List.of(), guard.waiting(10));
  }

  @Test
  void aVersionGuardGoesOnWithTheNextProducer() throws Exception {
    JdbcVersionGuard guard = ReleasedTablesWriter.guardThroughOutbox(database);
    List<String> applied = new ArrayList<>();
    Handler handler = guard.handler((message, _) -> applied.add(message.id()));
    handler.handle(numbered(1, ReleasedTablesWriter.EPOCH + 1));
    handler.handle(numbered(2, ReleasedTablesWriter.EPOCH + 1));
    assertEquals(List.of("m2"), applied);
    assertEquals(1, guard.duplicates());
  }

  @Test
  void theDedupeStoreKnowsProcessedAndClaimedMessages() {
    JdbcDedupeStore store = JdbcDedupeStore.in(database).remembers(ReleasedTables.FOREVER);
    assertEquals(new Answer.Done(), store.claim(ReleasedTablesWriter.handled("done")));
    var atWork = ReleasedTablesWriter.handled("at-work");
    Duration left = assertInstanceOf(Answer.Busy.class, store.claim(atWork)).left();
    assertTrue(left.compareTo(Duration.ofDays(365)) > 0, left::toString);
    assertTrue(store.done(new Claim(atWork, ReleasedTables.claimToken(version))));
    assertEquals(new Answer.Done(), store.claim(atWork));
    var abandoned = store.claim(ReleasedTablesWriter.handled("abandoned"));
    assertInstanceOf(Answer.Mine.class, abandoned);
  }

  @Test
  void attemptsAreCountedOn() {
    var asked =
        List.of(ReleasedTablesWriter.attempted("thrice"), ReleasedTablesWriter.attempted("once"));
    assertEquals(List.of(4, 2), JdbcAttemptStore.in(database).begin(asked));
  }

  @Test
  void theNextMemberClaimsTheCompletedChainsOfItsGroup() {
    JdbcGapStore store = JdbcGapStore.in(database);
    var chains = Set.of(ReleasedTablesWriter.PLAIN_CHAIN, ReleasedTablesWriter.RICH_CHAIN);
    var read = store.read(TOPIC, GROUP);
    assertEquals(Set.of(ReleasedTablesWriter.LANE.lane()), read.keySet());
    GapStore.Claim claim = store.claim(ReleasedTablesWriter.LANE);
    assertEquals(2, claim.number());
    assertEquals(chains, Set.copyOf(claim.chains()));
    assertEquals(chains, Set.copyOf(read.get(ReleasedTablesWriter.LANE.lane())));
    var before = new GapStore.Claim(ReleasedTablesWriter.LANE, 1, List.of());
    assertFalse(store.save(before, List.of()));
    assertTrue(store.save(claim, List.of(ReleasedTablesWriter.PLAIN_CHAIN)));
  }

  @Test
  void numbersFollowOnThoseThatWereDrawn() {
    SequenceKey key = new SequenceKey(TOPIC, "user-5");
    assertEquals(List.of(4L), JdbcKeySequences.in(database).next("shop", List.of(key), MINUTE));
    assertEquals(new IdBlock(151, 10), JdbcIdBlocks.counter(database, "orders").reserve(10));
    assertEquals(new IdBlock(1_001, 10), JdbcIdBlocks.autoIncrement(database).reserve(10));
  }

  @Test
  void theSentLogIsReadAndContinued() {
    JdbcSentLog log = JdbcSentLog.in(database);
    List<SentMark> before = ReleasedTablesWriter.SENT_MARKS;
    assertEquals(Set.copyOf(before), Set.copyOf(log.read(TOPIC, Instant.EPOCH, STORED_AT)));
    SentMark next = new SentMark(ReleasedTablesWriter.SENT_CHAIN, 120, STORED_AT);
    log.add(List.of(next));
    assertEquals(Set.of(before.get(1), next), Set.copyOf(log.read(TOPIC, STORED_AT, STORED_AT)));
  }

  @Test
  void workerIdsStayWithTheirOwners() {
    JdbcWorkerLeases leases = JdbcWorkerLeases.in(database, "orders");
    WorkerRange two = new WorkerRange(0, 1);
    assertTrue(leases.take(two, "now", terms(MINUTE, 6_000)).isEmpty()); // 1 was used up to 6,000
    assertEquals(1, leases.take(two, "now", terms(MINUTE, 6_001)).orElseThrow().worker());
    assertTrue(leases.renew(new WorkerLease(0, OLD_OWNER), terms(MINUTE, 6_001)));
  }

  @Test
  void locksAndTheirTokensAreRespected() throws Exception {
    JdbcLockLeases locks = JdbcLockLeases.in(database, "beans");
    long token = STORED_AT.toEpochMilli() * 1_000;
    assertTrue(locks.take("held", "now", MINUTE).isEmpty());
    LockLease theirs = new LockLease("held", OLD_OWNER, token);
    assertEquals(theirs, locks.take("held", OLD_OWNER, MINUTE).orElseThrow());
    assertTrue(locks.renew(theirs, MINUTE));
    assertTrue(locks.take("free", "now", MINUTE).orElseThrow().token() > token);

    JdbcFence fence = JdbcFence.of("beans");
    try (Connection business = database.getConnection()) {
      business.setAutoCommit(false);
      fence.pass(business, new Believed("user-1", 17));
      var late = new Believed("user-1", 16);
      assertThrows(FencedOff.class, () -> fence.pass(business, late));
      business.rollback();
    }
  }
}
