// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.search.Found;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Messages that share a base id, beside what the released versions record under that base. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class DerivedIdsIT {
  private static final long HOUR = 3_600_000;

  private final String group = "billing-" + UUID.randomUUID();
  private final InboxFixture fixture;
  private final JdbcInbox inbox;
  private final Handler handler;
  private final List<String> applied = new CopyOnWriteArrayList<>();
  private final long now = System.currentTimeMillis();

  DerivedIdsIT(TestDatabases kind) throws SQLException {
    fixture = new InboxFixture(kind.pooled());
    inbox =
        JdbcInbox.in(fixture.database, group)
            .remembers(JdbcInboxBuilder.DEFAULT_REMEMBERS)
            .purgeByHand()
            .open();
    handler = inbox.handler((message, _) -> applied.add(message.id()));
  }

  @AfterEach
  void close() {
    inbox.close();
  }

  private static String derived(String base, long timestamp, int fingerprint) {
    return "%s~%d.%016x".formatted(base, timestamp, fingerprint);
  }

  private void deliverTwice(List<String> ids) throws Exception {
    for (int round = 0; round < 2; round++) {
      for (String id : ids) {
        handler.handle(fixture.message(id));
      }
    }
  }

  private int update(String sql, Object... values) throws SQLException {
    try (Connection connection = fixture.database.getConnection()) {
      return new Transaction(connection, dialect(connection)).update(sql, values);
    }
  }

  private Dialect dialect(Connection connection) throws SQLException {
    return new JdbcTransactionRunner(fixture.database, InboxRows.TABLE)
        .detectDatabaseInfo(connection)
        .dialect();
  }

  /** Inserts the row of the released versions; whether they would call the handler. */
  private boolean releasedInboxTakes(String id, long doneAt) throws SQLException {
    byte[] key = RowKey.of(fixture.topic, group, id);
    if (update("update bowline_inbox set done_at = done_at + 1 where message_key = ?", key) > 0) {
      return false;
    }
    String insert =
        "insert into bowline_inbox (message_key, group_key, topic, group_name, message_id, done_at)"
            + " values (?, ?, ?, ?, ?, ?)";
    return update(insert, key, RowKey.of(group), fixture.topic, group, id, doneAt) == 1;
  }

  @Test
  void messagesOfOneBaseTakeEffectOnceEach() throws Exception {
    String tooLong = "é".repeat(300);
    List<String> ids = new ArrayList<>();
    ids.addAll(List.of("a", derived("a", 0, 1), derived("a", 0, 2)));
    ids.addAll(List.of(derived("b", 0, 1), "b", derived("b", 1, 1)));
    ids.addAll(List.of(derived(tooLong, now, 1), derived(tooLong, now, 2), tooLong));
    deliverTwice(ids);
    assertEquals(ids, applied);
  }

  /** The repair of a gap does not resend what it finds. */
  @Test
  void aSearchFindsOnlyTheProcessedMessagesOfABase() throws Exception {
    List<String> ids = List.of(derived("a", 0, 1), derived("a", 0, 2), derived("a", 0, 3), "a");
    deliverTwice(ids.subList(0, 2));
    List<Found> found =
        JdbcMessageSearch.in(fixture.database, fixture.topic)
            .inbox(List.of(group), ids)
            .orElseThrow();
    assertEquals(applied, found.stream().map(Found::id).toList());
  }

  @Test
  void aBatchOfOneBaseLosesOnlyItsDuplicates() throws Exception {
    List<String> ids = List.of(derived("a", 0, 1), derived("a", 0, 2), derived("a", 0, 3));
    List<Received> batch =
        IntStream.of(0, 1, 0, 2, 1).mapToObj(at -> fixture.message(ids.get(at))).toList();
    for (int round = 0; round < 2; round++) {
      inbox.batchHandler((fresh, _) -> fresh.forEach(one -> applied.add(one.id()))).handle(batch);
    }
    assertEquals(ids, applied);
  }

  @Test
  void concurrentMessagesOfOneBaseTakeEffectOnceEach() throws Exception {
    List<String> ids = IntStream.range(0, 40).mapToObj(at -> derived("a", 0, at)).toList();
    List<Callable<String>> deliveries = new ArrayList<>();
    for (String id : ids) {
      Callable<String> delivery =
          () -> {
            inbox.handler(fixture::deduct).handle(fixture.message(id));
            return id;
          };
      deliveries.addAll(List.of(delivery, delivery));
    }
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      for (Future<String> delivered : threads.invokeAll(deliveries)) {
        assertEquals(1, fixture.effects(delivered.get()));
      }
    } finally {
      threads.shutdown();
    }
  }

  @Test
  void aMessageIsRememberedAfterTheFirstOfItsBaseWasDeleted() throws Exception {
    List<String> ids = List.of(derived("a", 0, 1), derived("a", 0, 2));
    deliverTwice(ids);
    update(
        "update bowline_inbox set done_at = 1 where topic = ? and message_id = ?",
        fixture.topic,
        ids.getFirst());
    assertEquals(1, inbox.purge());
    deliverTwice(ids.subList(1, 2));
    assertEquals(ids, applied);
  }

  @Test
  void rowsOfAReleasedInboxAreRecognisedUnlessTheMessageIsNewer() throws Exception {
    assertTrue(releasedInboxTakes("orders/0/7", now - HOUR));
    String newer = derived("orders/0/7", now, 2);
    deliverTwice(List.of("orders/0/7", derived("orders/0/7", now - 2 * HOUR, 1), newer));
    assertEquals(List.of(newer), applied);
  }

  @Test
  void aReleasedInboxRecognisesWhatThisOneRecorded() throws Exception {
    deliverTwice(List.of(derived("orders/0/7", now, 1), "order-1"));
    assertFalse(releasedInboxTakes("orders/0/7", now));
    assertFalse(releasedInboxTakes("order-1", now));
  }

  @Test
  void theRowsOfAReleasedInboxArePurged() throws Exception {
    assertTrue(releasedInboxTakes("old", 1));
    assertTrue(releasedInboxTakes("young", now));
    assertEquals(1, inbox.purge());
  }

  private void releasedDedupeStoreRecords(String id, int done, long until) throws SQLException {
    update(
        "insert into bowline_dedupe values (?, ?, ?, ?, ?, ?, ?)",
        RowKey.of(fixture.topic, group, id),
        fixture.topic,
        group,
        id,
        UUID.randomUUID() + "/60000",
        done,
        until);
  }

  private Answer claim(String id) {
    return JdbcDedupeStore.in(fixture.database).claim(new DedupeKey(fixture.topic, group, id));
  }

  @Test
  void rowsOfAReleasedDedupeStoreAreRecognisedUnlessTheMessageIsNewer() throws SQLException {
    releasedDedupeStoreRecords("done", 1, now - HOUR);
    releasedDedupeStoreRecords("busy", 0, now + HOUR);
    releasedDedupeStoreRecords("expired", 0, now - HOUR);
    assertInstanceOf(Answer.Done.class, claim(derived("done", now - 2 * HOUR, 1)));
    assertInstanceOf(Answer.Mine.class, claim(derived("done", now, 2)));
    assertInstanceOf(Answer.Busy.class, claim(derived("busy", 0, 1)));
    assertInstanceOf(Answer.Mine.class, claim(derived("expired", 0, 1)));
  }
}
