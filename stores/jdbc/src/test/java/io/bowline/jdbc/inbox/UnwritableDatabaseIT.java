// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.memory.InMemoryKeySequences;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** A consumer's database answers, but refuses to write. The gauge of the page must show that. */
@SuppressWarnings("NullAway.Init") // each test chooses its database first
final class UnwritableDatabaseIT {
  private final InMemoryBroker broker = InMemoryBroker.named("unwritable-" + UUID.randomUUID());
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final Bowline bowline = Bowline.at(broker.address()).metrics(meters).connect();
  private final ReliableProducer producer =
      bowline.producer("shop").keySequences(new InMemoryKeySequences()).open();
  private final AtomicInteger calls = new AtomicInteger();
  private final InboxHandler counting = (_, _) -> calls.incrementAndGet();
  private TestDatabases kind = TestDatabases.POSTGRESQL;
  private DataSource database;
  private ReliableConsumer consumer;

  private ConsumerBuilder prepare() throws SQLException {
    database = kind.empty();
    return prepareTablesAndTopic();
  }

  private ConsumerBuilder prepareTablesAndTopic() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
    Duration pause = Duration.ofMillis(50);
    return bowline.consumer("orders", "billing").retry(Retry.forever().backoff(pause, pause));
  }

  private Handler inbox(InboxHandler handler) {
    return JdbcInbox.in(database, "billing").purgeByHand().open().handler(handler);
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  private void run(String sql) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void refuseInserts(String table, String sqlState, int errorCode) throws SQLException {
    String trigger = "create trigger refuse before insert on " + table + " for each row ";
    if (kind == TestDatabases.POSTGRESQL) {
      run(
          "create function refuse() returns trigger language plpgsql as"
              + " $$begin raise 'secret' using errcode = '%s'; end$$".formatted(sqlState));
      run(trigger + "execute function refuse()");
    } else {
      run(
          trigger
              + "signal sqlstate '%s' set mysql_errno = %d, message_text = 'secret'"
                  .formatted(sqlState, errorCode));
    }
  }

  private void acceptInserts() throws SQLException {
    run(
        kind == TestDatabases.POSTGRESQL
            ? "drop function refuse() cascade"
            : "drop trigger refuse");
  }

  private void send() {
    producer.send(Message.to("orders").key("anna").text("order")).join();
  }

  private boolean pages() {
    return meters.get("bowline.consumer.store.unreachable").gauge().value() > 0;
  }

  private void assertRecovers(int expectedCalls) throws SQLException {
    acceptInserts();
    Patience.until(
        "it has recovered",
        () ->
            calls.get() == expectedCalls
                && broker.unaccepted("orders", "billing") == 0
                && !pages()
                && consumer.health().status() == Health.Status.UP,
        consumer::health);
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, 53100, 0", // the disk is full
    "POSTGRESQL, 25006, 0", // read-only
    "POSTGRESQL, 42501, 0", // a right was revoked
    "MARIADB, HY000, 1114", // the table is full
    "MARIADB, HY000, 1290", // read-only
    "MARIADB, HY000, 1030" // an error of the storage engine
  })
  void anInboxThatCannotWriteItsRowPagesAndNamesTheSqlState(
      TestDatabases kind, String sqlState, int errorCode) throws SQLException {
    this.kind = kind;
    consumer = prepare().start(inbox(counting));
    refuseInserts("bowline_inbox", sqlState, errorCode);

    send();

    Patience.until("it pages", this::pages, consumer::health);
    Patience.until(
        "health names the failure",
        () ->
            consumer
                .health()
                .reason()
                .matches(
                    ".*its database has been failing .*SQL state " + sqlState + ".* wait for it.*"),
        consumer::health);
    String reason = consumer.health().reason();
    assertFalse(reason.matches(".*(handler|secret|takes no messages).*"), reason);
    assertRecovers(1);
  }

  /** A paused consumer makes no call, and so cannot learn that its database works again. */
  @Test
  void aPauseEndsThePage() throws SQLException {
    consumer = prepare().start(inbox(counting));
    refuseInserts("bowline_inbox", "53100", 0);
    send();
    Patience.until("it pages", this::pages, consumer::health);

    consumer.pause();
    assertFalse(pages());

    consumer.resume();
    assertRecovers(1);
  }

  @Test
  void aVersionGuardThatCannotWritePages() throws SQLException {
    consumer = prepare().start(JdbcVersionGuard.in(database, "billing").open().handler(counting));
    refuseInserts("bowline_version", "53100", 0);

    send();

    Patience.until("it pages", this::pages, consumer::health);
    assertRecovers(1);
  }

  @Test
  void itPagesAlsoIfTheMessagesWaitInARetryStore() throws SQLException {
    ConsumerBuilder builder = prepare();
    JdbcSchema.of(database).only("retry").create();
    consumer =
        builder
            .retry(Retry.forever().backoff(Duration.ofSeconds(1), Duration.ofSeconds(1)))
            .retryStore(JdbcRetryStore.in(database), Duration.ofMillis(100))
            .start(inbox(counting));
    refuseInserts("bowline_inbox", "53100", 0);

    send();

    Patience.until("it is stored", () -> broker.unaccepted("orders", "billing") == 0);
    Patience.until(
        "nothing is in memory, and it pages",
        () -> meters.get("bowline.consumer.held.messages").gauge().value() == 0 && pages(),
        consumer::health);
    assertRecovers(1);
  }

  @Test
  void aGapStoreThatCannotSavePages() throws SQLException {
    ConsumerBuilder builder = prepare();
    consumer = builder.gapStore(JdbcGapStore.in(database)).start(_ -> calls.incrementAndGet());
    send();
    Patience.until("it is acknowledged", () -> broker.unaccepted("orders", "billing") == 0);
    refuseInserts("bowline_gap_chain", "53100", 0);

    send();

    Patience.until("it pages", this::pages, consumer::health);
    assertRecovers(2);
  }

  @ParameterizedTest
  @CsvSource({"40P01", "55P03", "57014"})
  void aConflictOrAWaitForALockDoesNotPage(String sqlState) throws SQLException {
    consumer = prepare().start(inbox(counting));
    refuseInserts("bowline_inbox", sqlState, 0);

    send();

    Patience.until(
        "it is postponed",
        () -> consumer.health().reason().contains("postponing"),
        consumer::health);
    assertFalse(pages());
    assertRecovers(1);
  }

  private long endedCalls() {
    return meters.find("bowline.consumer.calls").timers().stream().mapToLong(Timer::count).sum();
  }

  /** Each later attempt only waits for the lock of the commit that hangs. */
  @Test
  void aCommitThatHangsPagesUntilItEnds() throws SQLException {
    try (BrokerServer server = LocalPostgres.startNew("synchronous_commit=on")) {
      database = TestDatabases.source(server);
      JdbcInbox inbox =
          JdbcInbox.in(database, "billing").timeout(Duration.ofSeconds(5)).purgeByHand().open();
      consumer = prepareTablesAndTopic().start(inbox.handler(counting));
      requireStandby("gone");

      send();

      Patience.until("a second call has begun and ended", () -> endedCalls() >= 2);
      assertTrue(pages(), () -> consumer.health().toString());
      assertTrue(consumer.health().reason().contains("its database"), consumer.health().reason());
      requireStandby("");
      Patience.until(
          "it has recovered",
          () -> broker.unaccepted("orders", "billing") == 0 && !pages(),
          consumer::health);
      assertEquals(1, calls.get());
      consumer.close();
    }
  }

  private void requireStandby(String name) throws SQLException {
    run("alter system set synchronous_standby_names = '" + name + "'");
    run("select pg_reload_conf()");
    JdbcTemplate server = new JdbcTemplate(database);
    Patience.until(
        "the server has the setting",
        () -> name.equals(server.queryForObject("show synchronous_standby_names", String.class)));
  }

  @Test
  void aHandlerThatPostponesAfterAnOutageEndsThePage() throws SQLException {
    consumer =
        prepare()
            .start(
                inbox((_, _) -> {
                  throw new Postponed("The tax service is away");
                }));
    refuseInserts("bowline_inbox", "53100", 0);
    send();
    Patience.until("it pages", this::pages, consumer::health);

    acceptInserts();

    Patience.until("the database is not blamed", () -> !pages(), consumer::health);
  }

  @Test
  void aHandlerThatPostponesForItsOwnReasonDoesNotPage() throws SQLException {
    consumer =
        prepare()
            .start(
                inbox((_, _) -> {
                  calls.incrementAndGet();
                  throw new Postponed("The tax service is away");
                }));

    send();

    Patience.until("it was postponed twice", () -> calls.get() > 2);
    assertEquals(Health.Status.DEGRADED, consumer.health().status());
    assertTrue(consumer.health().reason().contains("its handler has been postponing"));
    assertFalse(pages());
  }
}
