// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Handler;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.dedupe.DedupeRows;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.testkit.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Stores that share a table, but remember for different times, delete only their own rows. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class NeighboursIT {
  private static final Duration SHORT = Duration.ofDays(8);
  private static final Duration AGE = Duration.ofDays(10);
  private static final Duration LONG = Duration.ofDays(30);

  private static final DedupeKey PAYOUT = new DedupeKey("payouts", "bank", "m1");
  private static final DedupeKey CLICK = new DedupeKey("clicks", "stats", "m1");

  @AutoClose private final HikariDataSource database = new HikariDataSource();
  private final JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);

  NeighboursIT(TestDatabases kind) throws SQLException {
    database.setDataSource(kind.empty());
    database.setMaximumPoolSize(2);
    JdbcSchema.of(database).only("dedupe", "inbox", "version-guard").create();
  }

  private int update(String sql, Object... values) {
    return transactions.run("A test", t -> t.update(sql, values));
  }

  private List<String> topicsIn(String rows) {
    return transactions.run(
        "A test",
        t -> t.queryList("select topic from " + rows + " order by topic", r -> r.getString(1)));
  }

  private JdbcDedupeStore processed(DedupeKey message, Duration remembers) {
    JdbcDedupeStore store = JdbcDedupeStore.in(database).remembers(remembers);
    assertTrue(store.done(assertInstanceOf(Answer.Mine.class, store.claim(message)).claim()));
    return store;
  }

  private void ageDedupeRows() {
    update("update bowline_dedupe set until_at = until_at - ?", AGE.toMillis());
  }

  /** As version 1.0.0 records a message. */
  private void processedByTheRelease(DedupeKey message, Instant at) {
    update(
        "insert into bowline_dedupe values (?, ?, ?, ?, ?, 1, ?)",
        RowKey.of(message.topic(), message.group(), message.messageId()),
        message.topic(),
        message.group(),
        message.messageId(),
        "v2-" + UUID.randomUUID() + "/60000",
        at.toEpochMilli());
  }

  @Test
  void aDedupeStoreKeepsTheRecordsOfOtherGroupsAndTopics() {
    JdbcDedupeStore bank = processed(PAYOUT, LONG);
    processed(new DedupeKey("refunds", CLICK.group(), "m1"), LONG);
    processed(new DedupeKey(CLICK.topic(), "audit", "m1"), LONG);
    JdbcDedupeStore stats = processed(CLICK, SHORT);
    ageDedupeRows();
    assertEquals(1, stats.drop());
    assertEquals(0, JdbcDedupeStore.in(database).remembers(SHORT).drop());
    assertEquals(0, bank.drop());
    assertEquals(List.of("clicks", "payouts", "refunds"), topicsIn("bowline_dedupe"));
    assertInstanceOf(Answer.Mine.class, stats.claim(CLICK));
  }

  @Test
  void aDedupeStoreInUsePurgesOnlyItsOwnRecordsInTheBackground() {
    processed(PAYOUT, LONG);
    processed(CLICK, SHORT);
    ageDedupeRows();
    JdbcDedupeStore stats = JdbcDedupeStore.in(database).remembers(SHORT);
    DedupeKey recent = new DedupeKey(CLICK.topic(), CLICK.group(), "m2");
    Answer.Mine mine = assertInstanceOf(Answer.Mine.class, stats.claim(recent));
    for (int use = 0; use < PurgeScheduler.STORE_USES_BEFORE_FIRST_PASS; use++) {
      assertTrue(stats.done(mine.claim()));
    }
    String old = "bowline_dedupe where message_id = 'm1'";
    Patience.until("its own record is purged", () -> !topicsIn(old).contains("clicks"));
    assertEquals(List.of("payouts"), topicsIn(old));
  }

  @Test
  void aDedupeStoreFindsItsReleasedRecordsBehindThoseOfOthers() {
    Instant then = Instant.now().minus(AGE);
    int others = JdbcDedupeStore.DROPPED_AT_ONCE + 5;
    for (int i = 0; i < others; i++) {
      processedByTheRelease(new DedupeKey("payouts", "bank", "m" + i), then.minusSeconds(i + 1));
    }
    processedByTheRelease(new DedupeKey(CLICK.topic(), CLICK.group(), "old"), then);
    assertEquals(1, processed(CLICK, SHORT).drop());
    assertEquals(others, topicsIn("bowline_dedupe where group_name = 'bank'").size());
  }

  @Test
  void thePurgeOfAReleasedDedupeStoreDoesNotReachNewRecords() {
    JdbcDedupeStore bank = processed(PAYOUT, LONG);
    processedByTheRelease(CLICK, Instant.now());
    ageDedupeRows();
    long before = Instant.now().minus(SHORT).toEpochMilli();
    assertEquals(1, update("delete from bowline_dedupe where until_at < ?", before));
    assertInstanceOf(Answer.Done.class, bank.claim(PAYOUT));
  }

  @Test
  void aDedupeRecordHasTheTimeOfItsProcessing() {
    long before = transactions.run("A test", t -> t.queryNowMillis());
    processed(PAYOUT, LONG);
    long after = transactions.run("A test", t -> t.queryNowMillis());
    long at =
        transactions
            .run("A test", t -> new DedupeRows(t).findProcessedAt(PAYOUT))
            .orElseThrow()
            .toEpochMilli();
    assertTrue(before <= at && at <= after, () -> List.of(before, at, after).toString());
  }

  @Test
  void aLongerTimeAppliesToEarlierDedupeRecords() {
    processed(PAYOUT, SHORT);
    ageDedupeRows();
    JdbcDedupeStore raised = processed(new DedupeKey("payouts", "bank", "m2"), LONG);
    assertEquals(0, raised.drop());
    assertInstanceOf(Answer.Done.class, raised.claim(PAYOUT));
  }

  private static Received message(String topic, long number) {
    Stamp stamp = new Stamp("m" + number, "shop", 1, new Stamp.KeyNumber(number, 0, number == 1));
    return Received.of(
        new Received.Origin(topic, 0, "" + number, topic + "/0/" + number),
        "user-7",
        Map.of(StampCodec.HEADER, StampCodec.write(stamp)),
        new byte[0]);
  }

  private static void handle(JdbcInbox inbox, String topic) throws Exception {
    inbox.handler((_, _) -> {}).handle(message(topic, 1));
  }

  @Test
  void anInboxKeepsTheRecordsOfItsGroupForTopicsThatItDoesNotServe() throws Exception {
    JdbcInboxBuilder billing = JdbcInbox.in(database, "billing");
    try (JdbcInbox patient = billing.remembers(LONG).purgeByHand().open();
        JdbcInbox hasty = billing.remembers(SHORT).purgeEvery(Duration.ofMillis(20)).open()) {
      handle(patient, "payouts");
      handle(patient, "views");
      update("update bowline_inbox set done_at = done_at - ?", 2 * AGE.toMillis());
      handle(hasty, "clicks");
      update(
          "update bowline_inbox set done_at = done_at - ? where topic = 'clicks'", AGE.toMillis());
      Patience.until("its own row is purged", () -> !topicsIn("bowline_inbox").contains("clicks"));
      assertEquals(0, hasty.purge());
      assertEquals(List.of("payouts", "views"), topicsIn("bowline_inbox"));

      hasty.handler((_, _) -> {}).handle(message("views", 2));
      Patience.until(
          "the row that it had passed is purged",
          () -> topicsIn("bowline_inbox where message_id = 'm1'").equals(List.of("payouts")));
    }
  }

  private Handler guard(Duration remembers) {
    return JdbcVersionGuard.in(database, "billing")
        .remembers(remembers)
        .open()
        .handler((_, _) -> {});
  }

  @Test
  void aVersionGuardKeepsTheIdsOfItsGroupForTopicsThatItDoesNotServe() throws Exception {
    guard(LONG).handle(message("payouts", 1));
    guard(SHORT).handle(message("clicks", 1));
    update(
        "update bowline_version set waits_since = waits_since + ? where waits_since < 0",
        AGE.toMillis());
    Handler hasty = guard(SHORT);
    for (int use = 0; use < PurgeScheduler.STORE_USES_BEFORE_FIRST_PASS; use++) {
      hasty.handle(message("clicks", 2));
    }
    Patience.until(
        "its own id is purged",
        () -> !topicsIn("bowline_version where key_name = 'm1'").contains("clicks"));
    assertEquals(List.of("payouts"), topicsIn("bowline_version where key_name = 'm1'"));
  }
}
