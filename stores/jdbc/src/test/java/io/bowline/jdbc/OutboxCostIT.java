// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static io.bowline.testkit.engine.store.RelayCalls.readLanes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * How many rows the database reads for the calls of a relay. An outbox is almost empty until an
 * outage, so its statistics and cached plans are those of an empty table.
 */
@ParameterizedClass(name = "{0}")
@EnumSource(names = {"POSTGRESQL", "MARIADB"})
final class OutboxCostIT {
  private static final int MANY = 6_000;

  /** The shared query looks into 32 lanes, and returns 2 rows of each. */
  private static final int MAX_ROWS_READ = 1_000;

  private final CountingSession session;
  private final String dialect;
  private final JdbcOutbox outbox;
  private final List<LaneLease> leases;

  OutboxCostIT(TestDatabases kind) throws Exception {
    session = new CountingSession(kind, List.of("bowline_outbox", "bowline_outbox_parked"));
    dialect = kind == TestDatabases.MARIADB ? "mysql" : "postgresql";
    outbox = JdbcOutbox.in(session.source(), "shop");
    outbox.beat("relay", Duration.ofMinutes(10));
    leases = outbox.take("relay", outbox.lanes(), Duration.ofMinutes(10));
    append(outbox, "first", 1);
    session.analyze();
    for (int i = 0; i < 12; i++) { // until driver and server keep their plans
      calls().values().forEach(Runnable::run);
    }
  }

  @AfterEach
  void close() throws Exception {
    session.close();
  }

  @Test
  void aRelayReadsNoMoreBehindABacklog() throws Exception {
    append(outbox, "waiting", MANY);
    assertNoCallReadsMuch();
  }

  @Test
  void theAgeOfAnOutboxThatNeverHadARelayIsFoundWithoutReadingABacklog() throws Exception {
    append(outbox, "older", MANY);
    JdbcOutbox unserved = JdbcOutbox.in(session.source(), "unserved").withoutKeyOrder();
    append(unserved, "waiting", MANY);
    Map<String, Runnable> count = Map.of("pending", () -> unserved.pending(1));
    assertEquals(Map.of(), session.readingMoreThan(MAX_ROWS_READ, count));
    session.analyze();
    assertEquals(Map.of(), session.readingMoreThan(MAX_ROWS_READ, count));
  }

  @Test
  void aHealthyMessageCostsNoMoreBesideManyParkedKeys() throws Exception {
    parkMany();
    assertNoCallReadsMuch();
  }

  @Test
  void unparkingReadsOneLaneAndWithTheOptionalIndexOneKey() throws Exception {
    parkMany();
    session.analyze();
    JdbcOutbox numbered = outbox.keySequences("shop");
    Iterator<Parked> keys = outbox.parked(9).iterator();
    Map<String, Runnable> unpark =
        Map.of("unpark", () -> assertTrue(numbered.unpark(keys.next().token())));
    assertEquals(Map.of(), session.readingMoreThan(MANY / 3, unpark));
    for (String sql :
        JdbcSchema.splitStatements(
            JdbcSchema.readResource("bowline/index-outbox-parked-rows-" + dialect + ".sql"))) {
      session.run(sql);
    }
    session.analyze();
    assertEquals(Map.of(), session.readingMoreThan(100, unpark));
    assertNoCallReadsMuch();
  }

  private void parkMany() throws Exception {
    // They are copied, since moving them would leave dead index entries for the next query.
    append(JdbcOutbox.in(session.source(), "model"), "refused", MANY);
    session.run(
        "insert into bowline_outbox_parked select 'shop', line_key, lane, topic, key_name,"
            + " message_id, 'too large', 1 from bowline_outbox where outbox = 'model'");
    session.run(
        "insert into bowline_outbox (outbox, lane, line_key, key_number, topic, key_name,"
            + " message_id, message, appended_at) select 'shop', -1 - lane, line_key, 0, topic,"
            + " key_name, message_id, message, 1 from bowline_outbox where outbox = 'model'");
  }

  private void assertNoCallReadsMuch() throws Exception {
    Map<String, Long> outdated = session.readingMoreThan(MAX_ROWS_READ, calls());
    session.analyze();
    Map<String, Long> analyzed = session.readingMoreThan(MAX_ROWS_READ, calls());
    assertEquals(List.of(Map.of(), Map.of()), List.of(outdated, analyzed));
  }

  private Map<String, Runnable> calls() throws Exception {
    append(outbox, "healthy", 1);
    Map<String, Runnable> calls = new LinkedHashMap<>();
    calls.put("ready", () -> outbox.ready("relay"));
    calls.put("read a lane", () -> readLane(outbox, leases.getFirst(), 10, Long.MAX_VALUE));
    calls.put("read all lanes, and delete a row", this::sendOne);
    return calls;
  }

  private void sendOne() {
    var lane = readLanes(outbox, leases, 2, Long.MAX_VALUE).entrySet().iterator().next();
    OutboxRow row = lane.getValue().getFirst();
    Map<Long, String> confirmed = Map.of(row.id(), row.message().id().orElseThrow());
    assertTrue(outbox.finishMessages(Map.of(lane.getKey(), confirmed)).isEmpty());
  }

  private static void append(JdbcOutbox to, String prefix, int keys) throws Exception {
    List<Message> messages =
        IntStream.range(0, keys).mapToObj(i -> Message.to("orders").key(prefix + i)).toList();
    to.inTransaction(connection -> to.append(connection, messages));
  }
}
