// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static io.bowline.testkit.engine.store.RelayCalls.readLanes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.attempt.AttemptKey;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.lock.LockLease;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Limits;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.sequence.SequenceKey;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;

/** What a service does with each store of a database, briefly, as two processes one by one. */
public final class AllStores {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final DataSource database;
  private final String name = "all-" + UUID.randomUUID();

  public AllStores(DataSource database) {
    this.database = database;
  }

  /** Uses one store. */
  public interface Use {
    void run() throws Exception;
  }

  /** By the name of the store. */
  public Map<String, Use> uses() {
    Map<String, Use> uses = new LinkedHashMap<>();
    uses.put("JdbcWorkerLeases", this::workerLeases);
    uses.put("JdbcIdBlocks", this::idBlocks);
    uses.put("JdbcKeySequences", this::keySequences);
    uses.put("JdbcLockLeases", this::locks);
    uses.put("JdbcDedupeStore", this::dedupe);
    uses.put("JdbcAttemptStore", this::attempts);
    uses.put("JdbcGapStore", this::gaps);
    uses.put("JdbcSentLog", this::sentLog);
    uses.put("JdbcInbox", this::inbox);
    uses.put("JdbcVersionGuard", this::versionGuard);
    uses.put("JdbcOutbox", this::outbox);
    uses.put("OutboxKeys", this::parkedByHand);
    uses.put("JdbcRetryStore", this::retryStore);
    return uses;
  }

  public void useAll() throws Exception {
    for (Use use : uses().values()) {
      use.run();
    }
  }

  private void workerLeases() {
    WorkerRange range = new WorkerRange(0, 3);
    LeaseTerms terms = new LeaseTerms(MINUTE, Duration.ZERO, 10, 20);
    WorkerLease one =
        JdbcWorkerLeases.in(database, name.substring(0, 30))
            .take(range, "one", terms)
            .orElseThrow();
    JdbcWorkerLeases next = JdbcWorkerLeases.in(database, name.substring(0, 30));
    WorkerLease other = next.take(range, "other", terms).orElseThrow();
    assertNotEquals(one.worker(), other.worker());
    assertTrue(next.renew(one, terms));
    assertTrue(next.renew(one, terms));
    next.giveBack(one, terms);
    assertFalse(next.renew(one, terms));
  }

  private void idBlocks() {
    String counter = name.substring(0, 30);
    assertEquals(1, JdbcIdBlocks.counter(database, counter).reserve(10).first());
    assertEquals(11, JdbcIdBlocks.counter(database, counter).reserve(10).first());
    long first = JdbcIdBlocks.autoIncrement(database).reserve(10).first();
    assertNotEquals(first, JdbcIdBlocks.autoIncrement(database).reserve(10).first());
  }

  private void keySequences() {
    List<SequenceKey> keys =
        List.of(new SequenceKey("orders", "a"), new SequenceKey("orders", "b"));
    assertEquals(List.of(1L, 1L), JdbcKeySequences.in(database).next(name, keys, MINUTE));
    assertEquals(List.of(2L, 2L), JdbcKeySequences.in(database).next(name, keys, MINUTE));
  }

  private void locks() throws Exception {
    JdbcLockLeases locks = JdbcLockLeases.in(database, name);
    LockLease held = locks.take("user-7", "one", MINUTE).orElseThrow();
    assertTrue(locks.renew(held, MINUTE));
    assertTrue(locks.renew(held, MINUTE));
    assertTrue(JdbcLockLeases.in(database, name).take("user-7", "other", MINUTE).isEmpty());
    locks.giveBack(held);
    LockLease next = locks.take("user-7", "other", MINUTE).orElseThrow();
    assertTrue(next.token() > held.token());
    locks.giveBack(next);
  }

  private void dedupe() {
    JdbcDedupeStore store = JdbcDedupeStore.in(database);
    DedupeKey message = new DedupeKey("orders", name, "m1");
    Answer.Mine mine = assertInstanceOf(Answer.Mine.class, store.claim(message));
    assertInstanceOf(Answer.Busy.class, JdbcDedupeStore.in(database).claim(message));
    store.extend(List.of(mine.claim()));
    assertTrue(store.done(mine.claim()));
    assertInstanceOf(Answer.Done.class, JdbcDedupeStore.in(database).claim(message));
  }

  private void attempts() {
    JdbcAttemptStore store = JdbcAttemptStore.in(database);
    List<AttemptKey> message = List.of(new AttemptKey("orders", name, "m1"));
    assertEquals(List.of(1), store.begin(message));
    assertEquals(List.of(2), JdbcAttemptStore.in(database).begin(message));
    store.forgive(message);
    store.clear(message);
    assertEquals(List.of(1), store.begin(message));
  }

  private void gaps() {
    GroupLane lane = new GroupLane("orders", name, 0);
    ChainState chain =
        new ChainState(
            "shop",
            1,
            new Extent(1, 7, true),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Counts.NONE);
    Claim first = JdbcGapStore.in(database).claim(lane);
    assertTrue(JdbcGapStore.in(database).save(first, List.of(chain)));
    assertTrue(JdbcGapStore.in(database).save(first, List.of(chain)));
    assertEquals(List.of(chain), JdbcGapStore.in(database).claim(lane).chains());
    assertFalse(JdbcGapStore.in(database).save(first, List.of(chain)));
  }

  private void sentLog() {
    SentChain chain = new SentChain(name, 0, "shop", 1);
    Instant at = Instant.parse("2026-12-01T00:00:00Z");
    SentMark mark = new SentMark(chain, 5, at);
    JdbcSentLog.in(database).add(List.of(mark));
    JdbcSentLog.in(database).add(List.of(mark));
    JdbcSentLog.in(database).add(List.of(new SentMark(chain, 4, at)));
    assertEquals(List.of(mark), JdbcSentLog.in(database).read(name, at, at));
  }

  private Received message(long number) {
    Stamp.KeyNumber ofKey = new Stamp.KeyNumber(number, 0, false);
    String stamp = StampCodec.write(new Stamp("m" + number, "shop", 1, ofKey));
    Origin origin = new Origin(name, 0, "" + number, name + "/0/" + number);
    return Received.of(origin, "user-7", Map.of(StampCodec.HEADER, stamp), new byte[0]);
  }

  private void inbox() throws Exception {
    List<String> effects = new ArrayList<>();
    for (int process = 0; process < 2; process++) {
      try (JdbcInbox inbox = JdbcInbox.in(database, name).open()) {
        inbox.handler((message, _) -> effects.add(message.id())).handle(message(1));
      }
    }
    assertEquals(List.of("m1"), effects);
  }

  private void versionGuard() throws Exception {
    List<String> effects = new ArrayList<>();
    for (long number : new long[] {1, 1, 2, 2}) {
      JdbcVersionGuard guard = JdbcVersionGuard.in(database, name).open();
      guard.handler((message, _) -> effects.add(message.id())).handle(message(number));
    }
    assertEquals(List.of("m1", "m2"), effects);
  }

  private void outbox() throws Exception {
    JdbcOutbox outbox =
        JdbcOutbox.in(database, name).keySequences(name).keepSent(MINUTE).scheduling();
    for (String id : List.of("1", "2", "3")) {
      Message message = Message.to("beans").key("user-7").id(id).text(id);
      outbox.inTransaction(connection -> outbox.append(connection, message));
    }
    assertEquals(0, outbox.beat("relay", MINUTE).mine().size());
    List<LaneLease> lanes = outbox.take("relay", outbox.lanes(), MINUTE);
    assertEquals(outbox.lanes(), outbox.beat("relay", MINUTE).mine().size());
    assertTrue(outbox.isUnchanged("relay", outbox.beat("relay", MINUTE)));
    Map<LaneLease, List<OutboxRow>> first = readLanes(outbox, lanes, 9, 1_000);
    LaneLease lane = first.keySet().iterator().next();
    List<OutboxRow> rows = first.getOrDefault(lane, List.of());
    assertEquals(List.of("1", "2", "3"), ids(rows));
    outbox.recordNumbers(Map.of(new SentChain("beans", 0, "shop", 1), Map.of(1L, "1")));
    assertTrue(deleteRows(outbox, lane, List.of(rows.get(0))));
    assertTrue(outbox.park(lane, rows.get(1), "a test"));
    assertEquals(List.of(), readLane(outbox, lane, 9, 1_000));
    assertTrue(outbox.unpark(outbox.parked(9).getFirst().token()));
    assertEquals(List.of("2", "3"), ids(readLane(outbox, lane, 9, 1_000)));
    assertEquals(List.of("1"), outbox.sent().resend(List.of("1")).resent());
    assertEquals(3, outbox.pending().rows());
    Message due = Message.to("beans").key("user-9");
    outbox.inTransaction(connection -> outbox.schedule(connection, due, Instant.EPOCH));
    assertEquals(1, outbox.releaseDue());
    outbox.leave("relay");
  }

  private static List<String> ids(List<OutboxRow> rows) {
    return rows.stream().map(row -> row.message().id().orElseThrow()).toList();
  }

  private void parkedByHand() {
    OutboxKeys keys = OutboxKeys.in(database, name);
    assertTrue(keys.park("beans", "user-8", "a test"));
    assertFalse(keys.park("beans", "user-8", "a test"));
  }

  private void retryStore() {
    RetryQueues queues = JdbcRetryStore.in(database).queues(name, "billing");
    queues.claim(0);
    OptionalLong claim = OptionalLong.of(queues.claim(0).claim());
    Content message = new Content("m1", new byte[1], new byte[1], 1, 0);
    Wait parked = new Wait(Optional.empty(), "a test");
    queues.append(0, claim, List.of(new Append("user-7", List.of(message), parked)));
    JdbcRetryStore next = JdbcRetryStore.in(database);
    assertEquals(Set.of("billing"), next.groups(name));
    assertTrue(next.keys(name, "billing").edit("user-7", "m1", new byte[2]));
    Leased leased = queues.lease(7, MINUTE, new Limits(1, 1, 1)).getFirst();
    List<Long> done = List.of(leased.messages().getFirst().row());
    queues.update(MINUTE, List.of(new Progress(leased.id(), 7, done, List.of(), null, null)));
    assertEquals(0, next.keys(name, "billing").summary().keys());
  }

  /** After {@link #useAll}, in a database that no other test uses: deletes what is old. */
  void purges() throws Exception {
    Duration all = MINUTE.negated();
    JdbcDedupeStore dedupe = JdbcDedupeStore.in(database);
    assertInstanceOf(Answer.Done.class, dedupe.claim(new DedupeKey("orders", name, "m1")));
    assertEquals(1, dedupe.deleteOlderThan(all));
    assertEquals(1, JdbcAttemptStore.in(database).drop(all));
    assertEquals(1, JdbcSentLog.in(database).drop(Duration.ofDays(-3_650)));
    assertEquals(0, JdbcOutbox.in(database, name).keepSent(MINUTE).sent().purge(Duration.ZERO));
    try (JdbcInbox inbox = JdbcInbox.in(database, name).open()) {
      List<String> effects = new ArrayList<>();
      inbox
          .batchHandler((fresh, _) -> fresh.forEach(one -> effects.add(one.id())))
          .handle(List.of(message(1), message(2), message(3)));
      assertEquals(List.of("m2", "m3"), effects);
      new JdbcTransactionRunner(database)
          .run(
              "A test",
              t ->
                  t.update(
                      "update bowline_inbox set done_at = 1 where group_key = ?",
                      RowKey.of(name, 2)));
      assertEquals(3, inbox.purge());
    }
  }

  /** Passes a fence in a transaction of its own, with this token. */
  public void fence(long token) throws Exception {
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      JdbcFence.of(name).pass(connection, new Believed("user-7", token));
      connection.commit();
    }
  }
}
