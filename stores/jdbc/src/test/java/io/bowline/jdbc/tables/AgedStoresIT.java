// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static io.bowline.jdbc.tables.History.GROUP;
import static io.bowline.jdbc.tables.History.OUTBOX;
import static io.bowline.jdbc.tables.History.TOPIC;
import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.attempt.AttemptKey;
import io.bowline.consumer.Handler;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.jdbc.Believed;
import io.bowline.jdbc.CountingSession;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSentLog;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.OutboxLedger;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.version.VersionGuardMessageRows;
import io.bowline.jdbc.retry.RetryFixture;
import io.bowline.lock.LockLease;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.LaneLease;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Leased;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** How many rows the database reads for a message and its purge, as the history grows. */
@ParameterizedClass(name = "{0}")
@EnumSource(names = {"POSTGRESQL", "MARIADB"})
final class AgedStoresIT {
  private static final int SMALL = History.UNIT * (Boolean.getBoolean("bowline.long") ? 10 : 1);
  private static final int MESSAGES = 6;

  /** For the planner's probes of an index, and for entries that the server has yet to remove. */
  private static final int SPARE_ROWS = 10 * MESSAGES;

  private static final Duration DAY = Duration.ofDays(1);
  private static final List<String> TABLES =
      List.of(
          "bowline_inbox",
          "bowline_version",
          "bowline_dedupe",
          "bowline_attempt",
          "bowline_lock",
          "bowline_fence",
          "bowline_key_sequence",
          "bowline_sent_chain",
          "bowline_sent_mark",
          "bowline_outbox_sent",
          "bowline_outbox_number",
          "bowline_outbox_scheduled",
          "bowline_retry_key",
          "bowline_retry_message",
          "bowline_gap_chain");

  private final CountingSession session;
  private final DataSource database;
  private final RetryFixture retries;
  private final JdbcGapStore gaps;
  private final Claim lane;
  private final JdbcOutbox outbox;
  private final List<LaneLease> leases;
  private long number;

  /** What a store does for a new message. */
  private interface Work {
    void run(String id) throws Exception;
  }

  AgedStoresIT(TestDatabases kind) throws SQLException {
    session = new CountingSession(kind, TABLES);
    database = session.source();
    retries = new RetryFixture(database, TOPIC);
    gaps = JdbcGapStore.in(database);
    lane = gaps.claim(new GroupLane(TOPIC, GROUP, 0));
    outbox = JdbcOutbox.in(database, OUTBOX).keySequences(OUTBOX).keepSent(DAY).scheduling();
    outbox.beat("relay", DAY);
    leases = outbox.take("relay", outbox.lanes(), DAY);
  }

  @AfterEach
  void close() throws SQLException {
    session.close();
  }

  @Test
  void tenTimesTheHistoryCostsAMessageAtMostHalfAsMuchAgain() throws Exception {
    Map<String, Long> small = costs(0, SMALL);
    Map<String, Long> large = costs(SMALL, 10 * SMALL);
    Map<String, String> grown = new TreeMap<>();
    large.forEach((store, rows) -> {
      if (rows > 1.5 * small.getOrDefault(store, 0L) + SPARE_ROWS) {
        grown.put(store, small.get(store) + " rows, then " + rows);
      }
    });
    assertEquals(Map.of(), grown);
  }

  /** Adds history, and returns how many rows each store then reads for some messages. */
  private Map<String, Long> costs(int from, int to) throws Exception {
    History.add(database, from, to);
    for (int first = from; first < to; first += 200) {
      List<Integer> some = IntStream.range(first, first + 200).boxed().toList();
      retries.append(
          some.stream()
              .map(key -> RetryFixture.messages("old-" + key, RetryFixture.PARKED, "m"))
              .toArray(Append[]::new));
      assertTrue(gaps.save(lane, some.stream().limit(10).map(run -> chain(run + 2, 7)).toList()));
    }
    session.analyze();
    Map<String, Long> costs = new TreeMap<>();
    for (Map.Entry<String, Work> store : stores().entrySet()) {
      store.getValue().run("m" + ++number); // the first call checks the tables
      long before = session.entriesRead();
      for (int message = 0; message < MESSAGES; message++) {
        store.getValue().run("m" + ++number);
      }
      costs.put(store.getKey(), session.entriesRead() - before);
    }
    return costs;
  }

  private Map<String, Work> stores() {
    Map<String, Work> stores = new TreeMap<>();
    stores.put("inbox", inbox());
    stores.put("version guard", versionGuard());
    stores.put("dedupe store", dedupe());
    stores.put("attempt store", attempts());
    stores.put("locks", locks());
    stores.put("sent log", sentLog());
    stores.put("gap store", _ -> assertTrue(gaps.save(lane, List.of(chain(1, number)))));
    stores.put("retry store", this::retry);
    stores.put("outbox", outbox());
    stores.put("scheduled sends", this::schedule);
    return stores;
  }

  private static Received message(String id) {
    Stamp stamp = new Stamp(id, "shop", 1, new Stamp.KeyNumber(1, 0, true));
    Map<String, String> headers = Map.of(StampCodec.HEADER, StampCodec.write(stamp));
    return Received.of(new Origin(TOPIC, 0, id, id), id, headers, new byte[0]);
  }

  private static ChainState chain(long epoch, long last) {
    return new ChainState(
        "shop",
        epoch,
        new Extent(1, last, true),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Counts.NONE);
  }

  private Work inbox() {
    JdbcInbox inbox = JdbcInbox.in(database, GROUP).purgeByHand().open();
    Handler handler = inbox.handler((_, _) -> {});
    return id -> {
      handler.handle(message(id));
      handler.handle(message(id));
      assertEquals(0, inbox.purge());
    };
  }

  private Work versionGuard() {
    Handler handler = JdbcVersionGuard.in(database, GROUP).open().handler((_, _) -> {});
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);
    return id -> {
      // A sweeper that has found nothing would skip its next steps.
      ExpiredRowSweeper purge =
          new ExpiredRowSweeper(
              transactions, VersionGuardMessageRows.purgeableRows(GROUP), DAY, 10);
      purge.includeRowsOfOwner(TOPIC);
      handler.handle(message(id));
      handler.handle(message(id));
      assertEquals(0, purge.runStep().deletedRows());
    };
  }

  private Work dedupe() {
    JdbcDedupeStore store = JdbcDedupeStore.in(database);
    return id -> {
      Answer answer = store.claim(new DedupeKey(TOPIC, GROUP, id));
      assertTrue(store.done(assertInstanceOf(Answer.Mine.class, answer).claim()));
      assertEquals(0, store.drop());
    };
  }

  private Work attempts() {
    JdbcAttemptStore store = JdbcAttemptStore.in(database);
    return id -> {
      List<AttemptKey> message = List.of(new AttemptKey(TOPIC, GROUP, id));
      assertEquals(List.of(1), store.begin(message));
      store.clear(message);
      assertEquals(0, store.drop(DAY));
    };
  }

  private Work locks() {
    JdbcLockLeases locks = JdbcLockLeases.in(database, GROUP);
    JdbcFence fence = JdbcFence.of(GROUP);
    return id -> {
      LockLease held = locks.take(id, "one", DAY).orElseThrow();
      try (Connection connection = database.getConnection()) {
        connection.setAutoCommit(false);
        fence.pass(connection, new Believed(id, held.token()));
        connection.commit();
      }
      locks.giveBack(held);
    };
  }

  private Work sentLog() {
    JdbcSentLog log = JdbcSentLog.in(database);
    return _ -> {
      log.add(List.of(new SentMark(new SentChain(TOPIC, 0, "shop", 1), number, Instant.now())));
      assertEquals(0, log.drop(DAY));
    };
  }

  private void retry(String id) {
    retries.append(RetryFixture.messages(id, RetryFixture.DUE, id));
    List<Leased> leased = retries.lease(1);
    assertEquals(1, leased.size());
    retries.finish(leased);
  }

  private Work outbox() {
    OutboxLedger sent = outbox.sent();
    return id -> {
      outbox.inTransaction(connection -> outbox.append(connection, Message.to(TOPIC).key("k")));
      sendOne();
      outbox.recordNumbers(Map.of(new SentChain(TOPIC, 0, OUTBOX, 1), Map.of(number, id)));
      assertEquals(0, sent.purge(DAY));
    };
  }

  private void schedule(String id) throws Exception {
    Message message = Message.to(TOPIC).key("k").id(id);
    outbox.inTransaction(connection -> outbox.schedule(connection, message, Instant.EPOCH));
    assertEquals(1, outbox.releaseDue());
    sendOne();
  }

  private void sendOne() {
    LaneLease ofKey =
        leases.stream()
            .filter(one -> one.lane() == Lanes.of("k", outbox.lanes()))
            .findAny()
            .orElseThrow();
    assertTrue(deleteRows(outbox, ofKey, List.of(readLane(outbox, ofKey, 1, 1_000).getFirst())));
  }
}
