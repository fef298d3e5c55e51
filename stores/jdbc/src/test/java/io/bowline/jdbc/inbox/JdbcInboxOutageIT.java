// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.durable.SmallDisk;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Real databases that do not write. */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class JdbcInboxOutageIT {
  private final TestDatabases kind;
  private final BrokerServer server;
  private final InboxFixture fixture;
  private final AtomicInteger calls = new AtomicInteger();

  JdbcInboxOutageIT(TestDatabases kind) throws SQLException {
    this.kind = kind;
    server = kind.server();
    fixture = new InboxFixture(kind.source());
  }

  private String option(String option) {
    return server.address() + (server.address().contains("?") ? '&' : '?') + option;
  }

  private void deduct(Received message, Connection connection) throws SQLException {
    calls.incrementAndGet();
    fixture.deduct(message, connection);
  }

  @Test
  void aDatabaseThatIsFullOrSaysSoInTheHandlerPostpones() throws Exception {
    try (JdbcInbox inbox = inbox(fixture.database)) {
      Handler handler =
          inbox.handler((message, connection) -> {
            deduct(message, connection);
            fill(connection);
          });
      Postponed error = assertThrows(Postponed.class, () -> handler.handle(fixture.message("m")));
      assertInstanceOf(SQLException.class, error.getCause());
    }
    assertEquals(0, fixture.effects("m"));
    assertEquals(0, fixture.remembered());
  }

  /** PostgreSQL says so itself, though its disk is not full; MariaDB's table is. */
  private void fill(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      if (kind == TestDatabases.POSTGRESQL) {
        statement.execute("do $$ begin raise exception using errcode = '53100'; end $$");
        return;
      }
      statement.execute("set max_heap_table_size = 16384");
      statement.execute("create temporary table small (t char(250)) engine = memory");
      for (int i = 0; i < 10_000; i++) {
        statement.executeUpdate("insert into small values ('x')");
      }
    }
  }

  @Test
  void whileTheDatabaseIsReadOnlyMessagesStayAndHealthIsDegraded() throws Exception {
    String readOnly =
        kind == TestDatabases.POSTGRESQL
            ? "options=-c%20default_transaction_read_only%3Don"
            : "sessionVariables=tx_read_only=1";
    SwitchedSource source = new SwitchedSource(new UrlDataSource(option(readOnly)));
    try (JdbcInbox inbox = inbox(source.source())) {
      staysUntilRepaired(
          inbox.handler(this::deduct),
          () -> {
            assertEquals(0, calls.get());
            source.lead(new UrlDataSource(server.address()));
          });
    }
    assertEquals(1, fixture.effects("m"));
    assertEquals(1, fixture.paid("user-7"));
    assertEquals(1, fixture.remembered());
  }

  @Test
  @Tag("long")
  void whileTheDiskIsFullMessagesStayAndHealthIsDegraded() throws Exception {
    try (SmallDisk disk = SmallDisk.mounted();
        BrokerServer own = server();
        HikariDataSource pool = TestDatabases.pool(own)) {
      InboxFixture there = new InboxFixture(pool);
      there.sql(notes(disk, there));
      try (JdbcInbox inbox = inbox(pool)) {
        staysUntilRepaired(
            inbox.handler((message, connection) -> {
              there.deduct(message, connection);
              note(connection);
            }),
            () -> room(disk, own, there));
      }
      assertEquals(1, there.effects("m"));
      assertEquals(1, there.count("select count(*) from notes"));
    }
  }

  /** MariaDB 10.11 may die of a full disk: so it is started again. */
  private void room(SmallDisk disk, BrokerServer own, InboxFixture there) throws Exception {
    if (kind == TestDatabases.MARIADB) {
      own.kill();
      disk.grow();
      own.start();
    } else {
      assertEquals(0, there.effects("m"));
      assertEquals(0, there.remembered());
      disk.grow();
    }
  }

  private BrokerServer server() {
    return kind == TestDatabases.POSTGRESQL ? LocalPostgres.startNew() : LocalMariaDb.startNew();
  }

  /** Makes a table on the small disk. */
  private String notes(SmallDisk disk, InboxFixture there) throws Exception {
    if (kind == TestDatabases.POSTGRESQL) {
      there.sql("create tablespace small location '" + disk.folder("postgres") + "'");
      return "create table notes (n bytea) tablespace small";
    }
    return "create table notes (n longblob) engine = innodb data directory = '"
        + disk.folder(System.getProperty("user.name"))
        + "'";
  }

  /** Writes more than the small disk has room for, and nothing that can be packed. */
  private static void note(Connection connection) throws SQLException {
    byte[] much = new byte[4 << 20];
    new Random(7).nextBytes(much);
    try (PreparedStatement insert = connection.prepareStatement("insert into notes values (?)")) {
      insert.setBytes(1, much);
      insert.executeUpdate();
    }
  }

  private static JdbcInbox inbox(DataSource source) {
    return JdbcInbox.in(source, "billing").purgeByHand().open();
  }

  /** Done while a message could not be handled for some time. */
  private interface Repair {
    void run() throws Exception;
  }

  private void staysUntilRepaired(Handler handler, Repair repair) throws Exception {
    String name = "inbox-" + UUID.randomUUID();
    try (Bowline bowline = Bowline.connect("memory://" + name)) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).groups("billing"));
      bowline.admin().ensure(TopicSpec.of("dead"));
      ReliableConsumer consumer =
          bowline
              .consumer(fixture.topic, "billing")
              .retry(Retry.attempts(2).backoff(Duration.ofMillis(1), Duration.ofMillis(20)))
              .deadLetters("dead")
              .start(handler);
      bowline.producer("trade").open().send(Message.to(fixture.topic).id("m").text("1")).join();
      Patience.until("it is reported", () -> consumer.health().status() == Status.DEGRADED);
      assertEquals(1, InMemoryBroker.named(name).unaccepted(fixture.topic, "billing"));
      repair.run();
      Patience.until(
          "it is handled",
          () -> InMemoryBroker.named(name).unaccepted(fixture.topic, "billing") == 0);
      Patience.until("all is well", () -> consumer.health().status() == Status.UP);
    }
  }
}
