// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** The rows that a commit leaves after it has numbered the appends of its transaction. */
abstract class DeferredAppending {
  final String name = "deferred-" + UUID.randomUUID();
  private final DataSource database;
  private final JdbcOutbox outbox;

  DeferredAppending(DataSource database) {
    JdbcSchema.of(database).create();
    this.database = database;
    outbox = outboxIn(database);
  }

  final JdbcOutbox outboxIn(DataSource tables) {
    return JdbcOutbox.in(tables, name).keySequences(name);
  }

  static Message message(String key, String id) {
    return Message.to("orders").key(key).id(id).text(id);
  }

  /** The ids and key numbers in the lane of this key, in the order in which a relay sends them. */
  final List<String> rowsOf(DataSource tables, String key) {
    return new JdbcTemplate(tables)
        .query(
            "select message_id, key_number from bowline_outbox where outbox = ? and key_name = ?"
                + " and lane = ? order by id",
            (row, _) -> row.getString(1) + ":" + row.getLong(2),
            name,
            key,
            OutboxMessages.lane(message(key, "any")));
  }

  final void commit(DataSource tables, JdbcOutbox to, Message... messages) throws SQLException {
    try (DeferringTransaction transaction = new DeferringTransaction(tables)) {
      to.append(transaction.connection, List.of(messages));
      transaction.commit();
    }
  }

  @Test
  void aKeyHasOneLaneAndTheOrderOfItsCommitsHoweverItsMessagesAreAppended() throws Exception {
    try (DeferringTransaction slow = new DeferringTransaction(database)) {
      outbox.append(slow.connection, message("anna", "slow"));
      commit(database, outbox, message("anna", "first"), message("anna", "second"));
      outbox.inTransaction(plain -> outbox.append(plain, message("anna", "immediate")));
      slow.commit();
    }
    assertEquals(List.of("first:1", "second:2", "immediate:3", "slow:4"), rowsOf(database, "anna"));
  }

  @Test
  void aMixedListKeepsItsMessagesWithoutAKey() throws Exception {
    Message keyless = Message.to("orders");
    commit(database, outbox, keyless.id("before"), message("anna", "keyed"), keyless.id("after"));
    assertEquals(List.of("keyed:1"), rowsOf(database, "anna"));
    assertEquals(
        List.of("before", "after"),
        new JdbcTemplate(database)
            .queryForList(
                "select message_id from bowline_outbox where outbox = ? and key_name = ''"
                    + " order by id",
                String.class,
                name));
  }

  @Test
  void anAppendAfterTheNumberingIsNumberedAtOnce() throws Exception {
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      outbox.append(transaction.connection, message("anna", "early"));
      transaction.numberRows();
      outbox.append(transaction.connection, message("anna", "late"));
      transaction.connection.commit();
    }
    assertEquals(List.of("early:1", "late:2"), rowsOf(database, "anna"));
  }

  @Test
  void aMessageThatASavepointHasUndoneUsesNoNumber() throws Exception {
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      Connection connection = transaction.connection;
      outbox.append(connection, message("anna", "kept"));
      Savepoint savepoint = connection.setSavepoint();
      outbox.append(connection, message("anna", "undone"));
      connection.rollback(savepoint);
      outbox.append(connection, message("anna", "later"));
      transaction.commit();
    }
    assertEquals(List.of("kept:1", "later:2"), rowsOf(database, "anna"));
  }

  @Test
  void aTransactionPassesItsVerificationBeforeAndAfterTheNumbering() throws Exception {
    Message message = message("anna", "kept");
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      outbox.append(transaction.connection, message);
      outbox.verify(transaction.connection, message, "kept");
      transaction.numberRows();
      outbox.verify(transaction.connection, message, "kept");
      transaction.connection.commit();
    }
    assertEquals(List.of("kept:1"), rowsOf(database, "anna"));
  }

  /** As Spring does, this verifies the first append after the numbering. */
  @Test
  void aRollbackOnTheConnectionFailsTheCommit() throws Exception {
    Message first = message("anna", "first");
    for (List<Message> messages : List.of(List.of(first), List.of(first, message("bert", "b")))) {
      try (DeferringTransaction transaction = new DeferringTransaction(database)) {
        outbox.append(transaction.connection, messages);
        transaction.connection.rollback();

        assertThrows(
            SQLException.class,
            () -> {
              transaction.numberRows();
              outbox.verify(transaction.connection, first, "first");
            });
      }
    }
  }

  @Test
  void aListThatTakesSeveralStepsKeepsTheOrderOfEachKey() throws Exception {
    commit(
        database,
        outbox,
        IntStream.range(0, 600)
            .mapToObj(at -> message("key-" + at % 3, "m" + at / 3))
            .toArray(Message[]::new));
    List<String> inOrder = IntStream.range(0, 200).mapToObj(n -> "m" + n + ":" + (n + 1)).toList();
    for (String key : List.of("key-0", "key-1", "key-2")) {
      assertEquals(inOrder, rowsOf(database, key));
    }
  }
}
