// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.KitDatabases;
import io.bowline.jdbc.OutboxWork;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.testkit.OutboxStoreConformance;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Outboxes in databases, with numbers of keys. */
@ParameterizedClass(name = "{0}")
@MethodSource(KitDatabases.OF_TIER)
@Tag("contract")
final class JdbcOutboxIT extends OutboxStoreConformance {
  private static final Duration LONG = Duration.ofMinutes(10);

  private final DataSource database;
  private final String own = "outbox-" + UUID.randomUUID();

  JdbcOutboxIT(KitDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Override
  protected JdbcOutbox open(String name) {
    return JdbcOutbox.in(database, name).keySequences(name).scheduling();
  }

  @Override
  protected void append(String name, List<Message> messages) {
    committed(name, connection -> open(name).append(connection, messages));
  }

  @Override
  protected AutoCloseable appendWithoutCommit(String name, Message message) throws Exception {
    Connection connection = begun();
    open(name).append(connection, message);
    return () -> {
      try (connection) {
        connection.rollback();
      }
    };
  }

  @Override
  protected void schedule(String name, Message message, Instant due) {
    committed(name, connection -> open(name).schedule(connection, message, due));
  }

  @Override
  protected boolean reschedule(String name, String id, Instant due) {
    return committed(name, connection -> open(name).reschedule(connection, id, due));
  }

  @Override
  protected boolean cancel(String name, String id) {
    return committed(name, connection -> open(name).cancel(connection, id));
  }

  private <T> T committed(String name, OutboxWork<T> work) {
    try {
      return open(name).inTransaction(work);
    } catch (RuntimeException failure) {
      throw failure;
    } catch (Exception failure) {
      throw new AssertionError("Writing to " + name, failure);
    }
  }

  private static Message message(String key, String id) {
    return Message.to("beans").key(key).id(id).text(id);
  }

  private Connection begun() throws Exception {
    Connection connection = database.getConnection();
    connection.setAutoCommit(false);
    return connection;
  }

  private static List<String> waiting(OutboxStore store, List<LaneLease> leases) {
    List<OutboxRow> rows = new ArrayList<>();
    leases.forEach(lease -> rows.addAll(readLane(store, lease, 10_000, Long.MAX_VALUE)));
    return rows.stream().map(row -> row.message().id().orElseThrow()).sorted().toList();
  }

  private static List<LaneLease> takeAll(OutboxStore store) {
    String relay = UUID.randomUUID().toString();
    store.beat(relay, LONG);
    return store.take(relay, store.lanes(), LONG);
  }

  @Test
  void aLateCommitIsReadAfterLaterIdsWereDeleted() throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(database, own).withoutKeyOrder();
    List<LaneLease> leases = takeAll(outbox);
    try (Connection slow = begun();
        Connection quick = begun()) {
      outbox.append(slow, message("k", "first"));
      outbox.append(quick, message("k", "second"));
      quick.commit();
      assertEquals(List.of("second"), waiting(outbox, leases));
      for (LaneLease lease : leases) {
        List<OutboxRow> rows = readLane(outbox, lease, 9, 9);
        assertTrue(deleteRows(outbox, lease, rows));
      }
      slow.commit();
      assertEquals(List.of("first"), waiting(outbox, leases));
    }
  }

  /** The column differs after an edit, and for a long id. A row that stayed would be sent again. */
  @Test
  void aConfirmedRowIsDeletedWhateverItsColumnForTheIdSays() throws Exception {
    JdbcOutbox outbox = open(own);
    List<LaneLease> leases = takeAll(outbox);
    append(own, List.of(message("k", "sent")));
    new JdbcTemplate(database)
        .update("update bowline_outbox set message_id = 'other' where outbox = ?", own);
    for (LaneLease lease : leases) {
      for (OutboxRow row : readLane(outbox, lease, 9, 9)) {
        assertEquals(Set.of(), outbox.finishMessages(Map.of(lease, Map.of(row.id(), "sent"))));
      }
    }
    assertEquals(List.of(), waiting(outbox, leases));
  }

  @Test
  void aRolledBackAppendLeavesNoRow() throws Exception {
    JdbcOutbox outbox = open(own);
    List<LaneLease> leases = takeAll(outbox);
    try (Connection connection = begun()) {
      outbox.append(connection, message("k", "1"));
      assertEquals(List.of(), waiting(outbox, leases));
      connection.rollback();
    }
    assertEquals(List.of(), waiting(outbox, leases));
    append(own, List.of(message("k", "2")));
    LaneLease lane =
        leases.stream()
            .filter(one -> !readLane(outbox, one, 9, 9).isEmpty())
            .findFirst()
            .orElseThrow();
    assertEquals(1, readLane(outbox, lane, 9, 9).getFirst().number(), "no number was spent");
  }

  /** With numbers: the second one waits for the first, so that ids are in the order of commits. */
  @Test
  void ofOneKeyTransactionsFollowEachOther() throws Exception {
    JdbcOutbox outbox = open(own);
    List<LaneLease> leases = takeAll(outbox);
    try (Connection slow = begun();
        Connection quick = begun()) {
      outbox.append(slow, message("k", "1"));
      CompletableFuture<Boolean> second =
          CompletableFuture.supplyAsync(() -> appended(outbox, quick, message("k", "2")));
      outbox.append(slow, message("k", "1b"));
      assertEquals(List.of(), waiting(outbox, leases));
      slow.commit();
      assertTrue(second.get(Patience.limit().toSeconds(), TimeUnit.SECONDS));
    }
    LaneLease lane =
        leases.stream()
            .filter(one -> !readLane(outbox, one, 9, 9).isEmpty())
            .findFirst()
            .orElseThrow();
    List<OutboxRow> rows = readLane(outbox, lane, 9, 99);
    assertEquals(List.of(1L, 2L, 3L), rows.stream().map(OutboxRow::number).toList());
    assertEquals("2", rows.get(2).message().id().orElseThrow());
  }

  private static boolean appended(JdbcOutbox outbox, Connection connection, Message message) {
    try {
      outbox.append(connection, message);
      connection.commit();
      return true;
    } catch (Exception failure) {
      throw new AssertionError("Appending", failure);
    }
  }
}
