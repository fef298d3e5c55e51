// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static io.bowline.jdbc.released.ReleasedTablesWriter.FAR_AHEAD;
import static io.bowline.jdbc.released.ReleasedTablesWriter.GROUP;
import static io.bowline.jdbc.released.ReleasedTablesWriter.TOPIC;
import static io.bowline.jdbc.released.ReleasedTablesWriter.WHOLE;
import static io.bowline.jdbc.released.ReleasedTablesWriter.message;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Scheduled;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Messages that a released version left in the retry store, or scheduled, are delivered by this
 * one.
 */
@ParameterizedClass(name = "{0}, format {1}")
@MethodSource("samples")
final class ReleasedWaitingMessagesIT {
  private final InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
  @AutoClose private final Bowline bowline = Bowline.connect(broker.address());
  private final DataSource database;

  ReleasedWaitingMessagesIT(TestDatabases kind, int version) throws Exception {
    database = ReleasedTables.restored(kind, version);
    // The samples record a real broker for the group, which would hold a consumer in memory.
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("delete from bowline_gap_chain where source = 'bowline-placement'");
    }
  }

  static Stream<Arguments> samples() {
    return Stream.of(TestDatabases.values())
        .flatMap(kind ->
            ReleasedTables.versions()
                .filter(version -> version >= ReleasedTables.WITH_WAITING)
                .mapToObj(version -> Arguments.of(kind, version)));
  }

  private List<String> ids(String topic) {
    return broker.stored(topic).stream().map(Outgoing::messageId).toList();
  }

  @Test
  void scheduledMessagesAreListedCancelledMovedAndSent() throws Exception {
    JdbcSchema.of(database).only("outbox").create(); // the step of the upgrade
    JdbcOutbox outbox = ReleasedTablesWriter.reminders(database);
    outbox.inTransaction(c -> outbox.schedule(c, message("user-1", "new"), FAR_AHEAD));
    assertEquals(
        List.of("whole", "first", "second", "third", "new"),
        outbox.scheduled(9).stream().map(Scheduled::messageId).toList());
    assertEquals(new Scheduled("first", TOPIC, "user-1", FAR_AHEAD), outbox.scheduled(9).get(1));
    boolean changed =
        outbox.inTransaction(
            c -> outbox.cancel(c, "first") && outbox.reschedule(c, "second", Instant.EPOCH));
    assertTrue(changed);

    bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(2).groups(GROUP));
    try (OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
      Patience.until("the due ones are sent", () -> ids(TOPIC).size() >= 2, relay::lanes);
    }
    assertEquals(Set.of("whole", "second"), Set.copyOf(ids(TOPIC)));
    ReleasedTablesWriter.assertWhole(broker);
    assertEquals(2, outbox.countScheduled(9));
  }

  @Test
  void storedKeysKeepTheirMessagesOrderAndRepairs() throws Exception {
    StoredKeys keys = JdbcRetryStore.in(database).keys(TOPIC, GROUP);
    assertEquals(6, keys.summary().messages());
    StoredKey waiting = keys.find(WHOLE.key().orElseThrow()).orElseThrow();
    assertEquals(1, waiting.attempts());
    assertEquals(Optional.of(ReleasedTables.STORED_AT), waiting.due());
    assertTrue(keys.parked(9).getFirst().reason().contains("no such bean"));
    endWaits();

    List<Received> handled = new CopyOnWriteArrayList<>();
    ReleasedTablesWriter.retrying(bowline, database).start(handled::add);
    bowline.producer("shop").open().send(message("parked", "new")).join();
    Patience.until(
        "only the parked key is left, with the new message",
        () -> keys.summary().keys() == 1 && keys.messages("parked", 9).size() == 3,
        keys::summary);
    List<Received> due = handled.stream().sorted(Comparator.comparing(Received::id)).toList();
    assertEquals(
        List.of("bad-edited", "keyless", "whole"), due.stream().map(Received::id).toList());
    assertEquals("corrected", due.getFirst().text());
    assertArrayEquals(WHOLE.body(), due.get(2).body());
    assertTrue(due.get(2).headers().entrySet().containsAll(WHOLE.headers().entrySet()));
    assertEquals(Optional.of("paid"), due.get(2).tag());
    assertEquals(List.of("bad-skipped"), ids("dead"));

    assertTrue(keys.retry("parked"));
    Patience.until("the store is empty", () -> keys.summary().keys() == 0, keys::summary);
    assertEquals(
        List.of("bad", "behind", "new"), handled.stream().skip(3).map(Received::id).toList());
  }

  /** Makes the test independent of today's date. */
  private void endWaits() throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      assertEquals(
          4,
          statement.executeUpdate(
              "update bowline_retry_key set due_at = 1 where due_at is not null and group_key in"
                  + " (select group_key from bowline_retry_lane where topic = '"
                  + TOPIC
                  + "')"));
    }
  }
}
