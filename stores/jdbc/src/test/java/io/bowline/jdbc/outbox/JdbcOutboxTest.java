// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxFull;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.sql.Connection;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** What an outbox in H2 takes in, and how it lies there. */
final class JdbcOutboxTest {
  private final DataSource database = TestDatabases.h2();
  private final JdbcOutbox outbox = JdbcOutbox.in(database, "trades");

  @BeforeEach
  void makeTables() {
    JdbcSchema.of(database).create();
  }

  private void append(JdbcOutbox to, Message... messages) throws Exception {
    to.inTransaction(connection -> to.append(connection, List.of(messages)));
  }

  private static Message message(String key, String text) {
    return Message.to("beans.deduct").key(key).text(text);
  }

  @Test
  void withoutATransactionItIsNotAppended() throws Exception {
    try (Connection connection = database.getConnection()) {
      String reported =
          String.valueOf(
              assertThrows(
                      IllegalStateException.class,
                      () -> outbox.append(connection, message("k", "1")))
                  .getMessage());
      assertTrue(reported.contains("setAutoCommit(false)"), reported);
    }
    assertEquals(0, outbox.pending().rows());
  }

  @Test
  void beforeTheFirstRelayTheOldestUnparkedMessageOfAnyLaneIsFoundWithoutSorting()
      throws Exception {
    JdbcTemplate sql = new JdbcTemplate(database);
    int[] lanes = {-1, 17, 31, 0, 17};
    for (int i = 0; i < lanes.length; i++) {
      append(outbox, message("k", "1").id("m" + i));
      sql.update(
          "update bowline_outbox set lane = ?, appended_at = appended_at - ? where message_id = ?",
          lanes[i],
          Duration.ofDays(lanes.length - i).toMillis(),
          "m" + i);
    }
    sql.execute("set query_statistics true");

    assertEquals(4, outbox.pending().oldest().toDays());
    List<String> ordered =
        sql.queryForList(
            "select sql_statement from information_schema.query_statistics"
                + " where sql_statement like '%appended_at from bowline_outbox where%order by%'"
                + " and sql_statement not like '%query_statistics%'",
            String.class);
    assertEquals(1, ordered.size());
    String plan = String.valueOf(sql.queryForList("explain " + ordered.getFirst()));
    assertTrue(plan.contains("BOWLINE_OUTBOX_NEXT") && plan.contains("index sorted"), plan);
  }

  @Test
  void aFullOutboxRefusesOrIsReported() throws Exception {
    JdbcOutbox strict = outbox.maxPending(2);
    append(strict, message("k", "1"), message("k", "2"));
    JdbcOutbox other = outbox.maxPending(2);
    assertThrows(OutboxFull.class, () -> append(other, message("k", "3")));
    assertEquals(2, outbox.pending().rows());
    append(outbox.warnWhenFull().maxPending(2), message("k", "3"));
    assertEquals(3, outbox.pending().rows());
    assertThrows(IllegalArgumentException.class, () -> outbox.maxPending(0));
  }

  @Test
  void aNameIsShortAndPlain() {
    assertThrows(IllegalArgumentException.class, () -> JdbcOutbox.in(database, ""));
    assertThrows(IllegalArgumentException.class, () -> JdbcOutbox.in(database, "a b"));
    assertThrows(IllegalArgumentException.class, () -> outbox.keySequences(" "));
  }

  /** Rows of yesterday are read tomorrow: who changes this writes how. */
  @Test
  void theStoredFormatOfAMessageIsUnchanged() {
    Message message = Message.to("t").id("i").key("k").header("h", "v").text("b");
    String golden =
        "01000000017400000001690100000001" + "6b0000000100000001" + "68000000017600000001" + "62";
    String sinceVersion11 = "0100000000" + "f3e17352";
    assertEquals(golden + sinceVersion11, HexFormat.of().formatHex(OutboxCodec.encode(message)));
    Message read = OutboxCodec.decode(HexFormat.of().parseHex(golden));
    assertEquals(message.toString(), read.toString());
    assertEquals(message.id(), read.id());
    assertEquals(message.headers(), read.headers());
    assertArrayEquals(message.body(), read.body());
  }

  @Test
  void aNewerOrTruncatedFormatIsRefused() {
    byte[] bytes = OutboxCodec.encode(Message.to("t").id("i").text("body"));
    bytes[0] = 2;
    String reported =
        String.valueOf(
            assertThrows(IllegalStateException.class, () -> OutboxCodec.decode(bytes))
                .getMessage());
    assertTrue(reported.contains("update the relay"), reported);
    byte[] cut = java.util.Arrays.copyOf(OutboxCodec.encode(Message.to("t").id("i")), 9);
    assertThrows(IllegalStateException.class, () -> OutboxCodec.decode(cut));
  }

  @Test
  void aReasonIsCutOnlyIfItsColumnIsFullAndThenSaysSo() throws Exception {
    String fitting = "grant the right ".repeat(62);
    String twoCharacters = Character.toString(0x1F6A2);
    OutboxKeys keys = OutboxKeys.in(database, "trades");
    append(outbox, message("a", "1"));
    keys.park("beans", "a", fitting);
    keys.park("beans", "b", fitting + "to write to the topic");
    keys.park("beans", "c", twoCharacters.repeat(600));

    assertEquals(
        List.of(fitting, fitting + "to...", twoCharacters.repeat(498) + "..."),
        outbox.parked(9).stream()
            .sorted(Comparator.comparing(Parked::key))
            .map(Parked::reason)
            .toList());
  }

  @Test
  void aKeyParkedByHandWaitsUntilItIsUnparked() throws Exception {
    append(outbox, message("k", "1"), message("other", "2"));
    OutboxKeys keys = OutboxKeys.in(database, "trades");
    assertTrue(keys.park("beans.deduct", "k", "its account is being corrected"));
    assertFalse(keys.park("beans.deduct", "k", "twice"));
    append(outbox, message("k", "3"));
    assertEquals(List.of("2"), readable());
    Parked parked = outbox.parked(10).getFirst();
    assertEquals("k", parked.key());
    assertEquals("", parked.messageId());
    assertTrue(outbox.unpark(parked.token()));
    assertEquals(List.of("1", "2", "3"), readable());
  }

  @Test
  void anOutboxIsKnownOnceItHeldAMessageOrARelay() throws Exception {
    assertFalse(OutboxKeys.in(database, "trades").known());
    append(outbox, message("k", "1"));
    assertTrue(OutboxKeys.in(database, "trades").known());
    assertFalse(OutboxKeys.in(database, "tardes").known());
    JdbcOutbox.in(database, "relayed").beat("relay", Duration.ofMinutes(1));
    assertTrue(OutboxKeys.in(database, "relayed").known());
  }

  @Test
  void rowsWhoseNumbersWentBackAreUnparkedOnlyWithKeySequences() throws Exception {
    JdbcOutbox numbered = outbox.keySequences("trade-service");
    append(numbered, message("k", "1"), message("k", "2"));
    append(outbox.keySequences("restored"), message("k", "3"));
    assertTrue(OutboxKeys.in(database, "trades").park("beans.deduct", "k", "fixed"));
    assertEquals(List.of(), readable());
    String token = outbox.parked(10).getFirst().token();
    assertThrows(IllegalStateException.class, () -> outbox.unpark(token));
    assertEquals(
        List.of(1L, 2L, 1L),
        outbox.parkedRows(token, 9, 999).stream().map(OutboxRow::number).toList());
    assertTrue(numbered.unpark(token));
    assertEquals(List.of("1", "2", "3"), readable());
  }

  /** What a relay that has all lanes is given. */
  private List<String> readable() {
    outbox.beat("relay", Duration.ofMinutes(1));
    outbox.take("relay", outbox.lanes(), Duration.ofMinutes(1));
    return outbox.beat("relay", Duration.ofMinutes(1)).mine().stream()
        .flatMap(lease -> readLane(outbox, lease, 10, 1_000).stream())
        .map(row -> new String(row.message().body(), UTF_8))
        .sorted()
        .toList();
  }
}
