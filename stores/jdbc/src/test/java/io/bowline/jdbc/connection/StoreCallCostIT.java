// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.attempt.AttemptKey;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Parked;
import io.bowline.retrystore.StoredKeys;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A call for many items executes as few statements as one for few. A batch counts as one. */
@ParameterizedClass
@EnumSource(TestDatabases.class)
final class StoreCallCostIT {
  private static final int MANY = 300;
  private static final int MAX_STATEMENTS = 20;
  private static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");

  private final DataSource database;
  private final JdbcOutbox outbox;
  private final ThreadLocal<Integer> statements = ThreadLocal.withInitial(() -> 0);

  StoreCallCostIT(TestDatabases kind) throws SQLException {
    DataSource real = kind.empty();
    JdbcSchema.of(real).create();
    database = counting(DataSource.class, real);
    outbox = JdbcOutbox.in(database, "shop").keySequences("shop").scheduling();
  }

  private <T> T counting(Class<T> type, Object real) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              if (method.getName().matches("execute.*|commit")) {
                statements.set(statements.get() + 1);
              }
              try {
                Object result = method.invoke(real, arguments);
                Class<?> kind = method.getReturnType();
                return kind == Connection.class || Statement.class.isAssignableFrom(kind)
                    ? counting(kind, result)
                    : result;
              } catch (InvocationTargetException failure) {
                throw failure.getCause();
              }
            }));
  }

  private <T> T inFewStatements(Callable<T> call) throws Exception {
    statements.set(0);
    T result = call.call();
    assertTrue(statements.get() <= MAX_STATEMENTS, statements.get() + " statements");
    return result;
  }

  private static List<String> keys() {
    return IntStream.range(0, MANY).mapToObj(at -> "k" + at).toList();
  }

  private static List<Message> messageOfEachKey() {
    return keys().stream().map(key -> Message.to("orders").key(key)).toList();
  }

  private long queryLong(String sql) {
    return new JdbcTransactionRunner(database).run("Reading", t -> t.queryLong(sql));
  }

  private void update(String sql) {
    new JdbcTransactionRunner(database).run("Changing", t -> t.update(sql));
  }

  @Test
  void attemptsAreCountedTogether() throws Exception {
    JdbcAttemptStore attempts = JdbcAttemptStore.in(database);
    List<AttemptKey> all = keys().stream().map(id -> new AttemptKey("t", "g", id)).toList();
    attempts.begin(all.subList(0, 1));

    List<Integer> counts = inFewStatements(() -> attempts.begin(all));

    assertEquals(2, counts.getFirst());
    assertEquals(MANY - 1, Collections.frequency(counts, 1));
    assertEquals(List.of(3, 2), attempts.begin(all.subList(0, 2)));
  }

  @Test
  void keysAreNumberedTogether() throws Exception {
    JdbcKeySequences sequences = JdbcKeySequences.in(database);
    List<SequenceKey> all = keys().stream().map(key -> new SequenceKey("t", key)).toList();
    sequences.next("s", all, Patience.limit());

    assertEquals(
        Collections.nCopies(MANY, 2L),
        inFewStatements(() -> sequences.next("s", all, Patience.limit())));
  }

  @Test
  void aListIsScheduledTogetherOrNotAtAll() throws Exception {
    outbox.inTransaction(c -> outbox.schedule(c, Message.to("orders").id("taken"), LATER));

    List<String> ids =
        inFewStatements(
            () -> outbox.inTransaction(c -> outbox.schedule(c, messageOfEachKey(), LATER)));
    List<Message> refused =
        List.of(Message.to("orders").id("free"), Message.to("orders").id("taken"));
    try (Connection own = database.getConnection()) {
      own.setAutoCommit(false);
      assertThrows(IllegalArgumentException.class, () -> outbox.schedule(own, refused, LATER));
      own.commit();
    }

    assertEquals(MANY, Set.copyOf(ids).size());
    assertEquals(MANY + 1, queryLong("select count(*) from bowline_outbox_scheduled"));
    assertEquals(MANY, queryLong("select count(*) from bowline_key_sequence"));
  }

  @Test
  void keysAreUnparkedTogetherUnlessTheyNeedNumbers() throws Exception {
    outbox.inTransaction(c -> outbox.append(c, messageOfEachKey()));
    update(
        "insert into bowline_outbox_parked select outbox, line_key, lane, topic, key_name,"
            + " message_id, 'refused', 1 from bowline_outbox");
    update("update bowline_outbox set lane = -1 - lane");
    outbox.inTransaction(c -> outbox.append(c, messageOfEachKey()));
    update("update bowline_outbox set key_number = 0 where key_name = 'k1' and key_number = 2");
    update("update bowline_outbox set key_number = 1 where key_name = 'k2'");
    List<String> tokens = outbox.parked(MANY).stream().map(Parked::token).toList();
    OutboxKeys parked = OutboxKeys.in(database, "shop");
    assertTrue(parked.known());

    Set<String> planned = inFewStatements(() -> parked.unparkWithoutRenumbering(tokens, true));
    Set<String> unparked = inFewStatements(() -> parked.unparkWithoutRenumbering(tokens, false));

    assertEquals(MANY - 2, unparked.size());
    assertEquals(planned, unparked);
    assertEquals(
        List.of("k1", "k2"), outbox.parked(MANY).stream().map(Parked::key).sorted().toList());
    assertEquals(2, queryLong("select count(*) from bowline_outbox where lane < 0"));
  }

  @Test
  void keptMessagesAreResentTogetherAndInOrder() throws Exception {
    List<String> ids =
        outbox.inTransaction(
            c -> outbox.append(c, Collections.nCopies(MANY, Message.to("orders").key("k"))));
    try (Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      bowline.admin().ensure(TopicSpec.of("orders"));
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      Patience.until(
          "all are sent", () -> queryLong("select count(*) from bowline_outbox_sent") == MANY);
    }

    assertEquals(MANY, inFewStatements(() -> outbox.sent().resend("orders", ids)).resent().size());

    assertEquals(
        0,
        queryLong(
            "select count(*) from bowline_outbox a join bowline_outbox b on a.id < b.id and"
                + " a.key_number < b.key_number"));
  }

  @Test
  void storedKeysAreRetriedTogether() throws Exception {
    JdbcRetryStore store = JdbcRetryStore.in(database);
    StoredKeys stored = store.keys("orders", "billing");
    try (Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      TopicSpec topic = TopicSpec.of("orders").lanes(2).groups("billing").deadLetters("dead");
      bowline.admin().ensure(topic);
      var producer = bowline.producer("shop").open();
      messageOfEachKey().stream().map(producer::send).toList().forEach(sent -> sent.join());
      bowline
          .consumer(topic, "billing")
          .parkKey()
          .retryStore(store, Duration.ofMillis(1))
          .start(_ -> {
            throw new Unprocessable("no such account");
          });
      Patience.until("all are parked", () -> stored.summary().parked() == MANY);
    }

    assertEquals(Set.copyOf(keys()), inFewStatements(() -> stored.retryAll(keys())));
    assertEquals(0, stored.summary().parked());
  }
}
