// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.store.SerializationFailure;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A handler at REPEATABLE READ updates a row that another transaction has changed meanwhile. */
@ParameterizedClass(name = "{0}")
@EnumSource(names = {"POSTGRESQL", "MARIADB"})
final class SerializationFailuresIT {
  private static final Duration SHORT = Duration.ofMillis(1);

  @AutoClose private final HikariDataSource pool = new HikariDataSource();
  private final TestDatabases kind;
  private final InboxFixture beans;
  private final AtomicBoolean contested = new AtomicBoolean(true);

  SerializationFailuresIT(TestDatabases kind) throws SQLException {
    this.kind = kind;
    assumeFalse(kind.server().address().startsWith("jdbc:mysql"), "MySQL reports no such failure");
    pool.setJdbcUrl(kind.server().address());
    pool.setMaximumPoolSize(2);
    pool.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
    if (kind == TestDatabases.MARIADB) {
      pool.setConnectionInitSql("set innodb_snapshot_isolation = on");
    }
    beans = new InboxFixture(kind.pooled());
  }

  private JdbcInbox openInbox() {
    return JdbcInbox.in(pool, "billing").purgeByHand().open();
  }

  private void payAfterOtherTransaction(Received message, Connection connection)
      throws SQLException {
    JdbcCalls.execute(connection, "select n from " + beans.table);
    if (contested.get()) {
      beans.sql("update " + beans.table + " set n = n + 1 where id = 'user-7'");
    }
    beans.deduct(message, connection);
  }

  private @Nullable Throwable causeOfPostponement(InboxHandler handler) {
    try (JdbcInbox inbox = openInbox()) {
      return assertThrows(Postponed.class, () -> inbox.handler(handler).handle(beans.message("m")))
          .getCause();
    }
  }

  @Test
  void theMessageWaitsAndHealthNamesTheCure() throws Exception {
    try (JdbcInbox inbox = openInbox();
        Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      TopicSpec topic = TopicSpec.of(beans.topic).lanes(1).groups("billing").deadLetters("dead");
      bowline.admin().ensure(topic);
      ReliableConsumer consumer =
          bowline
              .consumer(topic, "billing")
              .retry(Retry.attempts(1).backoff(SHORT, SHORT))
              .start(inbox.handler(this::payAfterOtherTransaction));
      bowline.producer("shop").open().send(Message.to(beans.topic).id("m").text("")).join();
      Patience.until(
          "health names the cure",
          () -> consumer.health().toString().contains("lock that row before the first read"),
          consumer::health);
      contested.set(false);
      Patience.until("it takes effect", TestDatabases.holds(() -> beans.effects("m") == 1));
      Patience.until(
          "health is UP", () -> consumer.health().status() == Health.Status.UP, consumer::health);
    }
  }

  @Test
  void itIsRecognisedEvenIfTheHandlerHidesIt() {
    InboxHandler hiding =
        (message, connection) -> {
          try {
            payAfterOtherTransaction(message, connection);
          } catch (SQLException _) {
            throw new IllegalStateException("The payment failed");
          }
        };
    assertInstanceOf(SerializationFailure.class, causeOfPostponement(hiding));
  }

  @Test
  void aBatchKeepsTheLimitOfOtherConflictsSoThatItIsSplit() {
    List<Received> batch = List.of(beans.message("a"), beans.message("b"));
    try (JdbcInbox inbox = openInbox()) {
      BatchHandler handler =
          inbox.batchHandler(
              (all, connection) -> payAfterOtherTransaction(all.getFirst(), connection));

      Postponed postponed = assertThrows(Postponed.class, () -> handler.handle(batch));

      assertTrue(postponed.toString().contains("uses no attempt for 60 s"), postponed::toString);
    }
  }

  /** MariaDB gives a deadlock the state that PostgreSQL gives a serialization failure. */
  @Test
  void aDeadlockIsAnotherConflict() {
    boolean postgres = kind == TestDatabases.POSTGRESQL;
    String deadlock =
        postgres
            ? "do 'begin raise deadlock_detected; end'"
            : "signal sqlstate '40001' set mysql_errno = 1213";
    Throwable cause =
        causeOfPostponement((_, connection) -> JdbcCalls.execute(connection, deadlock));
    assertEquals(
        postgres ? "40P01" : "40001", assertInstanceOf(SQLException.class, cause).getSQLState());
  }

  @Test
  void aPostponedMessageTakesOneTransactionForEachCall() {
    AtomicInteger transactions = new AtomicInteger();
    try (JdbcInbox inbox = openInbox()) {
      Handler handler =
          inbox.handler((message, connection) -> {
            transactions.incrementAndGet();
            payAfterOtherTransaction(message, connection);
          });
      assertThrows(Postponed.class, () -> handler.handle(beans.message("m")));
      transactions.set(0);

      assertThrows(Postponed.class, () -> handler.handle(beans.message("m")));

      assertEquals(1, transactions.get());
    }
  }

  @Test
  void healthKeepsNamingTheCureAfterAnotherKeyHasSucceeded() throws Exception {
    Duration hour = Duration.ofHours(1);

    try (JdbcInbox inbox = openInbox();
        Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      TopicSpec topic = TopicSpec.of(beans.topic).lanes(1).groups("billing");
      bowline.admin().ensure(topic);
      ReliableConsumer consumer =
          bowline
              .consumer(topic, "billing")
              .concurrency(1)
              .retry(Retry.attempts(2).backoff(hour, hour))
              .start(inbox.handler(this::payAfterOtherTransaction));
      ReliableProducer producer = bowline.producer("shop").open();
      BooleanSupplier namesCure = () -> consumer.health().toString().contains("lock that row");
      producer.send(Message.to(beans.topic).key("anna").text("")).join();
      Patience.until("the first key waits", namesCure, consumer::health);

      contested.set(false);
      producer.send(Message.to(beans.topic).key("ben").text("")).join();
      producer.send(Message.to(beans.topic).key("ben").id("last").text("")).join();
      Patience.until(
          "the other key is done", TestDatabases.holds(() -> beans.effects("last") == 1));

      Patience.until("health still names the cure", namesCure, consumer::health);
    }
  }
}
