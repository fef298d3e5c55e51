// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.report.SentMark.SentChain;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What an outbox keeps of what was sent, on whatever database. */
abstract class SentMessages {
  private static final Duration LONG = Duration.ofMinutes(10);

  private final String name = "sent-" + UUID.randomUUID();
  private final String topic = "beans." + name;
  private List<LaneLease> leases = List.of();
  private DataSource database;
  private JdbcOutbox bare;
  private JdbcOutbox outbox;

  abstract DataSource source();

  @BeforeEach
  void open() {
    database = source();
    JdbcSchema.of(database).create();
    bare = JdbcOutbox.in(database, name).keySequences("trades").keepSent(Duration.ZERO);
    outbox = bare.keepSent(Duration.ofDays(1));
  }

  private Message message(String key, String id) {
    return Message.to(topic).key(key).id(id).text("of " + id);
  }

  private void append(String key, String... ids) throws Exception {
    for (String id : ids) {
      outbox.inTransaction(c -> outbox.append(c, message(key, id)));
    }
  }

  private List<LaneLease> leases() {
    if (leases.isEmpty()) {
      String relay = UUID.randomUUID().toString();
      outbox.beat(relay, LONG);
      leases = outbox.take(relay, outbox.lanes(), LONG);
    }
    return leases;
  }

  private List<OutboxRow> waiting() {
    List<OutboxRow> rows = new ArrayList<>();
    leases().forEach(lease -> rows.addAll(readLane(outbox, lease, 10_000, Long.MAX_VALUE)));
    return rows;
  }

  /** As a relay does once the broker has all. */
  private void send(JdbcOutbox by) {
    for (LaneLease lease : leases()) {
      List<OutboxRow> rows = readLane(by, lease, 10_000, Long.MAX_VALUE);
      assertTrue(deleteRows(by, lease, rows));
    }
  }

  private static List<String> ids(List<OutboxRow> rows) {
    return rows.stream().map(row -> row.message().id().orElseThrow()).toList();
  }

  private static KeyNumbers numbers(long from, long to) {
    return new KeyNumbers("k", from, to);
  }

  @Test
  void aStretchOfAKeyIsSentAgainBehindNewerOnesUnderItsIdsAndNumbers() throws Exception {
    append("k", "1", "2", "3", "4");
    append("other", "5");
    send(outbox);
    append("k", "6");
    Resent<KeyNumbers> answer = outbox.sent().resend(topic, numbers(2, 3));
    assertEquals(new Resent<>(List.of("2", "3"), List.of(), List.of()), answer);
    List<OutboxRow> rows = waiting();
    assertEquals(List.of("6", "2", "3"), ids(rows));
    assertEquals(List.of(5L, 2L, 3L), rows.stream().map(OutboxRow::number).toList());
    assertEquals(List.of(false, true, true), rows.stream().map(OutboxRow::again).toList());
    assertEquals("of 2", new String(rows.get(1).message().body(), UTF_8));
    send(outbox);
    assertEquals(List.of("2"), outbox.sent().resend(topic, numbers(2, 2)).resent(), "kept anew");
  }

  @Test
  void aResendReportsMissingMessagesAndSkipsWaitingOnes() throws Exception {
    append("k", "1", "2");
    send(bare);
    append("k", "3");
    send(outbox);
    append("k", "4");
    Resent<KeyNumbers> answer = outbox.sent().resend(topic, numbers(1, 7));
    assertEquals(List.of("3"), answer.resent());
    assertEquals(List.of("4"), answer.waiting());
    assertEquals(List.of(numbers(1, 2), numbers(5, 7)), answer.missing());
    Resent<KeyNumbers> more = outbox.sent().resend(topic, numbers(3, 4));
    assertEquals(new Resent<>(List.of(), List.of("4", "3"), List.of()), more);
    assertEquals(List.of("4", "3"), ids(waiting()));
  }

  @Test
  void messagesAreSentAgainByTheirIdsInTheOrderOfSending() throws Exception {
    String odd = "\u00e4\u4e2d 'quoted' % _ " + "x".repeat(300);
    append("k", "a", odd, "c");
    outbox.inTransaction(c -> outbox.append(c, Message.to(topic).id("no key").text("bean")));
    send(outbox);
    Resent<String> answer = outbox.sent().resend(List.of("c", odd, "A", "nobody", "no key", "c"));
    assertEquals(List.of("A", "nobody"), answer.missing());
    assertEquals(3, answer.resent().size());
    assertEquals(3, waiting().size());
    assertTrue(ids(waiting()).containsAll(List.of(odd, "c", "no key")));
    assertEquals(List.of(), outbox.sent().resend(List.of()).missing());
  }

  @Test
  void manyAreSentAgainInTheOrderOfSendingWhateverTheOrderOfTheirIds() throws Exception {
    List<Message> many = new ArrayList<>();
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 3 * OutboxLedger.ROWS_AT_ONCE; i++) {
      many.add(message("k", "m" + i));
      ids.add("m" + i);
    }
    outbox.inTransaction(c -> outbox.append(c, many));
    send(outbox);
    List<String> backwards = new ArrayList<>(ids);
    Collections.reverse(backwards);
    assertIterableEquals(ids, outbox.sent().resend(backwards).resent());
    assertIterableEquals(ids, ids(waiting()));
    send(outbox);
    Resent<KeyNumbers> all = outbox.sent().resend(topic, numbers(1, 3L * ids.size()));
    assertIterableEquals(ids, all.resent());
    assertEquals(List.of(numbers(ids.size() + 1, 3L * ids.size())), all.missing());
  }

  @Test
  void theOrderOfSendingDependsNeitherOnTheTableNorOnTheOrderOfConfirmations() throws Exception {
    List<String> ids = IntStream.range(0, 1_500).mapToObj(i -> "m" + i).toList();
    List<Message> many = ids.stream().map(id -> message("k", id)).toList();
    outbox.inTransaction(c -> outbox.append(c, many));
    // PostgreSQL stores an updated row anew: these now lie behind later ones.
    String update =
        "update bowline_outbox set appended_at = 1 where outbox = ? and key_number < 700";
    new JdbcTransactionRunner(database).run("Moving rows", t -> t.update(update, name));
    for (LaneLease lease : leases()) {
      List<OutboxRow> rows = readLane(outbox, lease, 10_000, Long.MAX_VALUE);
      List<OutboxRow> newestFirst =
          rows.stream().sorted(Comparator.comparingLong(OutboxRow::id).reversed()).toList();
      assertTrue(deleteRows(outbox, lease, newestFirst));
    }
    assertIterableEquals(ids, outbox.sent().resend(ids).resent());
    assertIterableEquals(ids, ids(waiting()));
  }

  @Test
  void aFinishUnderAnOldLeaseKeepsNoSentCopy() throws Exception {
    append("k", "1");
    LaneLease lane =
        leases().stream()
            .filter(one -> !readLane(outbox, one, 9, 9).isEmpty())
            .findFirst()
            .orElseThrow();
    List<OutboxRow> rows = readLane(outbox, lane, 9, 9);
    outbox.giveBack(List.of(lane));
    assertEquals(false, deleteRows(outbox, lane, rows));
    assertEquals(List.of("1"), outbox.sent().resend(List.of("1")).waiting());
  }

  @Test
  void aResentMessageKeepsItsNumberThroughParking() throws Exception {
    append("k", "1", "2");
    send(outbox);
    append("k", "3");
    outbox.sent().resend(topic, numbers(1, 1));
    OutboxRow refused = waiting().getFirst();
    LaneLease lane =
        leases().stream()
            .filter(one -> !readLane(outbox, one, 9, 9).isEmpty())
            .findFirst()
            .orElseThrow();
    assertTrue(outbox.park(lane, refused, "a test"));
    assertEquals(List.of(), waiting());
    assertEquals(List.of("3", "1"), outbox.sent().resend(topic, numbers(1, 3)).waiting());
    assertTrue(outbox.unpark(outbox.parked(9).getFirst().token()));
    assertEquals(List.of(3L, 1L, 2L), waiting().stream().map(OutboxRow::number).toList());
  }

  @Test
  void aPurgeDeletesOldMessagesOfItsOwnOutboxInParts() throws Exception {
    JdbcOutbox other = JdbcOutbox.in(database, "other-" + name).keepSent(LONG);
    other.inTransaction(c -> other.append(c, message("k", "theirs")));
    other.beat("relay", LONG);
    for (LaneLease lease : other.take("relay", other.lanes(), LONG)) {
      List<OutboxRow> rows = readLane(other, lease, 9, 999);
      assertTrue(deleteRows(other, lease, rows));
    }
    List<Message> many = new ArrayList<>();
    for (int i = 0; i < ExpiredRowSweeper.DEFAULT_PAGE_SIZE + 5; i++) {
      many.add(message("k", "m" + i));
    }
    outbox.inTransaction(c -> outbox.append(c, many));
    send(outbox);
    assertEquals(0, outbox.sent().purge(Duration.ofHours(1)));
    assertEquals(many.size(), outbox.sent().purge(Duration.ZERO));
    assertEquals(List.of("m1"), outbox.sent().resend(List.of("m1")).missing());
    assertEquals(List.of("theirs"), other.sent().resend(List.of("theirs")).resent());
  }

  @Test
  void badQuestionsAreRefused() {
    OutboxLedger sent = outbox.sent();
    assertThrows(IllegalArgumentException.class, () -> sent.resend(topic, numbers(0, 1)));
    assertThrows(IllegalArgumentException.class, () -> sent.resend(topic, numbers(2, 1)));
    assertThrows(IllegalArgumentException.class, () -> sent.resend(topic, numbers(1, 10_001)));
    assertThrows(IllegalArgumentException.class, () -> sent.purge(Duration.ofSeconds(-1)));
    assertThrows(IllegalArgumentException.class, () -> outbox.keepSent(Duration.ofSeconds(-1)));
  }

  private Gap gap(long epoch, long from, long to) {
    return new Gap(
        new Gap.Chain(topic, "group", "shop", epoch, 5),
        from,
        to,
        List.of(),
        Instant.EPOCH,
        Gap.State.GAP);
  }

  @Test
  void aGapIsFoundByItsRecordedNumbersUntilTheyArePurged() throws Exception {
    append("k", "before", "a", "b", "after", "of another run");
    outbox.inTransaction(c -> outbox.append(c, Message.to("other").id("a").text("a copy")));
    var numbers =
        Map.of(
            new SentChain(topic, 5, "shop", 1),
            Map.of(1L, "before", 2L, "a", 3L, "purged", 5L, "b", 6L, "after"),
            new SentChain(topic, 5, "shop", 2),
            Map.of(4L, "of another run"));
    outbox.recordNumbers(numbers);
    outbox.recordNumbers(numbers);
    send(outbox);

    var expected = new Resent<>(List.of("a", "b"), List.of(), List.of(new KeyNumbers("", 3, 4)));
    assertEquals(expected, outbox.sent().dryRun().resend(gap(1, 2, 5)));
    assertEquals(expected, outbox.sent().resend(gap(1, 2, 5)));
    assertEquals(List.of("a", "b"), ids(waiting()));

    assertEquals(4, outbox.sent().purge(Duration.ZERO));
    assertThrows(IllegalArgumentException.class, () -> outbox.sent().resend(gap(2, 4, 4)));
  }

  /** Sends "old" and "young" as numbers 1 and 2 of a lane, two hours and ten minutes ago. */
  private void sendAnOldAndAYoungMessage() throws Exception {
    append("k", "old", "young");
    outbox.recordNumbers(
        Map.of(new SentChain(topic, 5, "shop", 1), Map.of(1L, "old", 2L, "young")));
    send(outbox);
    age("old", Duration.ofHours(2));
    age("young", Duration.ofMinutes(10));
  }

  private void age(String id, Duration by) {
    String sql = "update %s set %s = %2$s - ? where outbox = ? and message_id = ?";
    String message = sql.formatted("bowline_outbox_sent", "sent_at");
    String number = sql.formatted("bowline_outbox_number", "recorded");
    new JdbcTransactionRunner(database)
        .run(
            "A test",
            t ->
                t.update(message, by.toMillis(), name, id)
                    + t.update(number, by.toMillis(), name, id));
  }

  private long rowsOf(String table) {
    return new JdbcTransactionRunner(database)
        .run(
            "A test",
            t -> t.queryLong("select count(*) from " + table + " where outbox = ?", name));
  }

  @Test
  void aYoungerMessageStillFillsAGapAfterAPurge() throws Exception {
    sendAnOldAndAYoungMessage();
    assertEquals(1, outbox.sent().purge(Duration.ofHours(1)));
    assertEquals(List.of("young"), outbox.sent().resend(gap(1, 1, 2)).resent());
  }

  @Test
  void aYoungerMessageStillFillsAGapAfterAPurgeInTheBackground() throws Exception {
    sendAnOldAndAYoungMessage();
    PurgeScheduler purge =
        outbox.sent().startPurge(Duration.ofHours(1), null, Duration.ofMillis(20));
    try (purge) {
      Patience.until(
          "both tables are purged",
          () -> rowsOf("bowline_outbox_sent") < 2 && rowsOf("bowline_outbox_number") < 2);
    }
    assertEquals(List.of("young"), outbox.sent().resend(gap(1, 1, 2)).resent());
  }

  @Test
  void aDryRunRefusesToPurge() {
    assertThrows(IllegalStateException.class, () -> outbox.sent().dryRun().purge(Duration.ZERO));
  }
}
