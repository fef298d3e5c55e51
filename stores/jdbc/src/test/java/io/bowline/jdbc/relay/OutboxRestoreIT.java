// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static io.bowline.testkit.engine.store.RelayCalls.readLanes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.versionguard.VersionFixture;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** An outbox whose database goes back under a running relay, so that ids and numbers repeat. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class OutboxRestoreIT {
  private final String name = "restored-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(name);
  private final Bowline bowline = Bowline.connect(broker.address());
  private final VersionFixture fixture;
  private final JdbcOutbox outbox;

  OutboxRestoreIT(TestDatabases kind) throws SQLException {
    fixture = new VersionFixture(kind.pooled());
    outbox = JdbcOutbox.in(fixture.database, name);
    bowline.admin().ensure(TopicSpec.of(fixture.topic).lanes(1).groups(name));
    bowline.admin().ensure(TopicSpec.of("dead").groups(ReplayBuilder.reader(name)));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  private Message message(String key, String id) {
    return Message.to(fixture.topic).key(key).id(id).text(id.replace('\0', ' '));
  }

  private void append(JdbcOutbox to, String... ids) throws Exception {
    for (String id : ids) {
      to.inTransaction(connection -> to.append(connection, message("a", id)));
    }
  }

  private List<String> stored(String topic) {
    return broker.stored(topic).stream().map(Outgoing::messageId).distinct().toList();
  }

  private void awaitEmpty() throws Exception {
    Patience.until("nothing waits", () -> outbox.pending().rows() == 0);
  }

  /** Gives the id of the only row to another message; other tests share the table's counter. */
  private void replaceRowBy(Message message) throws Exception {
    String id = fixture.text("select id from bowline_outbox where outbox = '" + name + "'");
    try (Connection connection = fixture.database.getConnection()) {
      new Transaction(connection, Dialects.of(connection.getMetaData()))
          .update(
              "update bowline_outbox set line_key = ?, message_id = ?, message = ? where id = "
                  + id,
              OutboxMessages.keyDigest(message),
              message.id().orElseThrow(),
              OutboxCodec.encode(message));
    }
  }

  @Test
  void aNewRowUnderTheIdOfAConfirmedOneIsSent() throws Exception {
    JdbcOutbox keeping = outbox.keepSent(Duration.ofDays(1));
    broker.cutAfterStoring(Integer.MAX_VALUE);
    append(keeping, "old");
    try (OutboxRelay relay = OutboxRelay.of(keeping, bowline.producer(name)).start()) {
      Patience.until("it is in flight", () -> !stored(fixture.topic).isEmpty());
      replaceRowBy(message("a", "OLD")); // equal in MariaDB's collation
      broker.cutAfterStoring(0);
      relay.retryNow();
      awaitEmpty();
    }
    assertEquals(List.of("old", "OLD"), stored(fixture.topic));
    String kept = "select count(*) from bowline_outbox_sent where outbox = '" + name + "'";
    assertEquals("1", fixture.text(kept));
  }

  @Test
  void aRowIsDeletedAlthoughItsColumnCannotHoldTheId() throws Exception {
    append(outbox, "x".repeat(300), "a\0b");
    try (OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer(name)).start()) {
      awaitEmpty();
      assertEquals(2, stored(fixture.topic).size(), relay.health()::toString);
    }
  }

  @Test
  void aNewRowUnderTheIdOfARefusedOneIsNotSetAside() throws Exception {
    append(outbox, "old");
    outbox.beat("relay", Duration.ofMinutes(10));
    List<LaneLease> leases = outbox.take("relay", outbox.lanes(), Duration.ofMinutes(10));
    var read = readLanes(outbox, leases, 10, Long.MAX_VALUE).entrySet().iterator().next();
    replaceRowBy(message("b", "new"));
    assertTrue(outbox.park(read.getKey(), read.getValue().getFirst(), "too large"));
    List<OutboxRow> rows = readLane(outbox, read.getKey(), 10, Long.MAX_VALUE);
    assertEquals(
        List.of("new"), rows.stream().map(row -> row.message().id().orElseThrow()).toList());
  }

  @Test
  void messagesUnderUsedNumbersAreSentAndDeadLetteredAndCanBeApplied() throws Exception {
    JdbcOutbox numbered = outbox.keySequences(name);
    JdbcVersionGuard guard = JdbcVersionGuard.in(fixture.database, name).throughOutbox().open();
    try (OutboxRelay relay = OutboxRelay.of(numbered, bowline.producer(name)).start();
        ReliableConsumer consumer =
            bowline
                .consumer(fixture.topic, name)
                .deadLetters("dead")
                .start(guard.handler(fixture::apply))) {
      append(numbered, "old1", "old2", "old3");
      awaitEmpty();
      fixture.sql("update bowline_key_sequence set last_number = 1 where source = '" + name + "'");
      append(numbered, "new2", "new3", "new4");
      awaitEmpty();
      awaitHandled();
      assertEquals(
          "old1 old2 old3 new4 ",
          fixture.reported("a"),
          () -> relay.health() + " " + consumer.health());
      assertEquals(List.of("new2", "new3"), stored("dead"));

      assertTrue(guard.admit("new3"));
      bowline
          .replay("dead", name)
          .all()
          .limit(2)
          .quiet(Duration.ofSeconds(2))
          .run(Patience.limit());
      awaitHandled();
      assertEquals("old1 old2 old3 new4 new3 ", fixture.reported("a"));
    }
  }

  @Test
  void aVersionGuardAppliesTheMessagesOfAnUnparkedKey() throws Exception {
    JdbcOutbox numbered = outbox.keySequences(name);
    JdbcVersionGuard guard =
        JdbcVersionGuard.in(fixture.database, name).throughOutbox().waits(Duration.ZERO).open();
    broker.limitMessages(2_000);
    append(numbered, "first");
    Message large = message("a", "large").header("note", "x".repeat(3_000));
    numbered.inTransaction(connection -> numbered.append(connection, large));
    append(numbered, "behind");
    try (var _ = OutboxRelay.of(numbered, bowline.producer(name)).start();
        ReliableConsumer _ =
            bowline
                .consumer(fixture.topic, name)
                .deadLetters("dead")
                .start(guard.handler(fixture::apply))) {
      Patience.until("it is parked", () -> !outbox.parked(1).isEmpty());
      broker.limitMessages(20_000);
      assertTrue(numbered.unpark(outbox.parked(1).getFirst().token()));
      append(numbered, "later");
      awaitEmpty();
      awaitHandled();
      assertEquals(List.of(), stored("dead"));
      assertEquals("first large behind later ", fixture.reported("a"));
    }
  }

  private void awaitHandled() throws Exception {
    Patience.until("all are acknowledged", () -> broker.unaccepted(fixture.topic, name) == 0);
  }
}
