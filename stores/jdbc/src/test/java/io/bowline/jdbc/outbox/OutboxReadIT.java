// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static io.bowline.testkit.engine.store.RelayCalls.readLanes;
import static io.bowline.testkit.engine.store.RelayCalls.readUnknownRows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.OutboxRow;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What relays read and services append, where messages are large or many, or transactions meet. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class OutboxReadIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final int MEGABYTE = 1 << 20;

  private final DataSource database;
  private final String name = "read-" + UUID.randomUUID();
  private final JdbcOutbox outbox;

  OutboxReadIT(TestDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
    outbox = JdbcOutbox.in(database, name);
  }

  private void append(JdbcOutbox to, Message... messages) throws Exception {
    to.inTransaction(connection -> to.append(connection, List.of(messages)));
  }

  private static Message message(String id, int bytes) {
    return Message.to("beans").key("k").id(id).body(new byte[bytes]);
  }

  private static List<LaneLease> lanes(JdbcOutbox of) {
    of.beat("relay", MINUTE);
    return of.take("relay", of.lanes(), MINUTE);
  }

  private static List<String> ids(List<OutboxRow> rows) {
    return rows.stream().map(row -> row.message().id().orElseThrow()).toList();
  }

  private static List<String> first(JdbcOutbox of, List<LaneLease> lanes, long bytes) {
    Map<LaneLease, List<OutboxRow>> first = readLanes(of, lanes, 9, bytes);
    return first.values().stream().flatMap(rows -> ids(rows).stream()).toList();
  }

  @Test
  void largeMessagesAreReadAsFarAsTheBytesGo() throws Exception {
    append(
        outbox,
        message("1", 10),
        message("2", MEGABYTE),
        message("3", 20),
        message("4", MEGABYTE),
        message("5", 30));
    List<LaneLease> lanes = lanes(outbox);
    assertEquals(List.of("1", "2", "3"), first(outbox, lanes, MEGABYTE + 10_000));
    assertEquals(List.of("1", "2", "3", "4", "5"), first(outbox, lanes, 3 * MEGABYTE));
    assertEquals(List.of("1"), first(outbox, lanes, 1));
    for (LaneLease lane : lanes) {
      List<OutboxRow> rows = readLane(outbox, lane, 9, 3 * MEGABYTE);
      if (!rows.isEmpty()) {
        assertEquals(
            List.of(10, MEGABYTE, 20, MEGABYTE, 30),
            rows.stream().map(row -> row.message().body().length).toList());
      }
    }
  }

  @Test
  void knownMessagesAreNotFetchedAgain() throws Exception {
    append(
        outbox, message("1", MEGABYTE), message("2", 10), message("3", 10), message("4", MEGABYTE));
    var lane = readLanes(outbox, lanes(outbox), 2, 2 * MEGABYTE).entrySet().iterator().next();
    Map<Long, String> known =
        Map.of(lane.getValue().get(0).id(), "1", lane.getValue().get(1).id(), "2");
    List<String> statements = new ArrayList<>();
    JdbcOutbox relays = JdbcOutbox.in(watched(statements::add), name);
    LaneRead read = new LaneRead(lane.getKey(), known, MEGABYTE + 10, 9);
    assertEquals(
        List.of("3"),
        ids(readUnknownRows(relays, List.of(read), 10_000).getOrDefault(lane.getKey(), List.of())));
    assertEquals(List.of(), statements.stream().filter(sql -> sql.contains("id in (")).toList());
  }

  /** Otherwise a relay would send its message again and again. */
  @Test
  void aConfirmedRowIsDeletedAlthoughItsColumnShowsAnotherId() throws Exception {
    append(outbox, message("1", 10), message("2", 10));
    try (Connection connection = database.getConnection();
        var edit =
            connection.prepareStatement(
                "update bowline_outbox set message_id = 'x' where outbox = ? and message_id ="
                    + " '1'")) {
      edit.setString(1, name);
      assertEquals(1, edit.executeUpdate());
    }
    var lane = readLanes(outbox, lanes(outbox), 2, MEGABYTE).entrySet().iterator().next();
    List<OutboxRow> rows = lane.getValue();
    outbox.finishMessages(
        Map.of(lane.getKey(), Map.of(rows.get(0).id(), "1", rows.get(1).id(), "2")));
    assertEquals(0, outbox.pending().rows());
  }

  /** A source that passes each statement to a listener before it is prepared. */
  private DataSource watched(Consumer<String> statements) {
    ClassLoader loader = OutboxReadIT.class.getClassLoader();
    return (DataSource)
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {DataSource.class},
            (_, _, _) -> {
              Connection real = database.getConnection();
              return Proxy.newProxyInstance(
                  loader,
                  new Class<?>[] {Connection.class},
                  (_, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")) {
                      statements.accept((String) arguments[0]);
                    }
                    try {
                      return method.invoke(real, arguments);
                    } catch (InvocationTargetException failure) {
                      throw failure.getCause();
                    }
                  });
            });
  }

  /**
   * @param before a part of the statement that the unparking precedes: the query for rows, or the
   *     lock of the lane that would move the second message aside
   */
  @ParameterizedTest
  @CsvSource({"octet_length, 2", "for update, 0"})
  void aKeyThatIsUnparkedDuringAReadingIsReadFromItsFirstMessageOn(String before, int readAtOnce)
      throws Exception {
    append(outbox, message("1", 1));
    List<LaneLease> lanes = lanes(outbox);
    assertTrue(OutboxKeys.in(database, name).park("beans", "k", "a test"));
    assertEquals(List.of(), first(outbox, lanes, MINUTE.toMillis()));
    append(outbox, message("2", 1));
    String token = outbox.parked(1).getFirst().token();
    List<Boolean> unparked = new ArrayList<>();
    JdbcOutbox relays =
        JdbcOutbox.in(
            watched(sql -> {
              if (sql.contains(before) && unparked.isEmpty()) {
                unparked.add(outbox.unpark(token));
              }
            }),
            name);
    List<String> both = List.of("1", "2");
    assertEquals(both.subList(0, readAtOnce), first(relays, lanes, MINUTE.toMillis()));
    assertEquals(List.of(true), unparked);
    assertEquals(both, first(relays, lanes, MINUTE.toMillis()));
  }

  /** PostgreSQL's driver sends at most 65,535 parameters, and each key takes five. */
  @Test
  void oneAppendTakesAnyNumberOfKeys() throws Exception {
    int keys = 13_108;
    List<Message> messages = new ArrayList<>();
    for (int i = 0; i < keys; i++) {
      messages.add(Message.to("beans").key("k" + i).text("x"));
    }
    append(outbox.keySequences(name), messages.toArray(Message[]::new));
    assertEquals(keys, outbox.pending().rows());
  }

  private Connection begun() throws Exception {
    Connection connection = database.getConnection();
    connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    connection.setAutoCommit(false);
    try (var statement = connection.createStatement()) {
      statement.executeQuery("select count(*) from bowline_key_sequence");
    }
    return connection;
  }

  /** Whether a transaction that saw the key before another one changed it still appends to it. */
  @Test
  void anAppendThatLostSaysThatTheTransactionIsToBeRepeated() throws Exception {
    JdbcOutbox numbered = outbox.keySequences(name);
    append(numbered, message("0", 1));
    try (Connection late = begun()) {
      append(numbered, message("1", 1));
      try {
        numbered.append(late, message("2", 1));
        late.commit(); // MariaDB 10.11 reads the newest row, whatever the transaction saw
      } catch (SQLTransactionRollbackException lost) {
        assertTrue(String.valueOf(lost.getMessage()).contains("repeat the whole transaction"));
        late.rollback();
      }
    }
  }

  @Test
  void aTransactionOfTheOutboxIsRepeatedByItselfAfterItLost() throws Exception {
    JdbcOutbox numbered = outbox.keySequences(name);
    append(numbered, message("0", 1));
    List<Integer> calls = new ArrayList<>();
    String id =
        numbered.inTransaction(connection -> {
          calls.add(calls.size());
          if (calls.size() == 1) {
            throw new SQLTransactionRollbackException("a test", "40001", 1213);
          }
          return numbered.append(connection, message("1", 1));
        });
    assertEquals("1", id);
    assertEquals(2, calls.size());
    assertEquals(2, numbered.pending().rows());
    assertThrows(
        SQLTransactionRollbackException.class,
        () ->
            numbered.inTransaction(_ -> {
              throw new SQLTransactionRollbackException("for ever", "40001", 1213);
            }));
  }
}
