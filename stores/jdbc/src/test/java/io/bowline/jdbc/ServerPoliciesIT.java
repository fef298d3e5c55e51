// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.jdbc.TestDatabases.MARIADB;
import static io.bowline.jdbc.TestDatabases.POSTGRESQL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Each setting that companies prescribe for their databases works, or is reported by its name. */
final class ServerPoliciesIT {
  private final List<HikariDataSource> pools = new ArrayList<>();

  @AfterEach
  void close() {
    pools.forEach(HikariDataSource::close);
  }

  private DataSource with(DataSource database, String settings) {
    HikariDataSource pool = new HikariDataSource();
    pools.add(pool);
    pool.setDataSource(database);
    pool.setMaximumPoolSize(1);
    pool.setConnectionInitSql(settings);
    return pool;
  }

  /** A new database with these tables, whose sessions have the default settings. */
  private static DataSource created(TestDatabases kind, String... features) throws SQLException {
    DataSource database = kind.empty();
    JdbcSchema.of(database).only(features).create();
    return database;
  }

  private static String value(DataSource database, String query) {
    return String.valueOf(new JdbcTemplate(database).queryForObject(query, String.class));
  }

  private static String value(Connection connection, String query) {
    return value(new SingleConnectionDataSource(connection, true), query);
  }

  private static boolean isMySql() {
    return !value(MARIADB.pooled(), "select version()").contains("MariaDB");
  }

  private static void assertNames(String setting, Executable use) {
    String said = String.valueOf(assertThrows(RuntimeException.class, use).getMessage());
    assertTrue(said.contains(setting), said);
  }

  private static void use(DataSource database, String store) throws Exception {
    Objects.requireNonNull(new AllStores(database).uses().get(store)).run();
  }

  private static void start(Handler handler) {
    try (Bowline bowline = Bowline.connect("memory://policies-" + UUID.randomUUID())) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      bowline.consumer("orders", "billing").start(handler).close();
    }
  }

  private static void startInbox(DataSource database) {
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open()) {
      start(inbox.handler((_, _) -> {}));
    }
  }

  static Stream<Arguments> harmless() {
    String ofProduct =
        isMySql()
            ? "sql_require_primary_key = on, max_execution_time = 60000"
            : "max_statement_time = 60, idle_transaction_timeout = 60";
    return Stream.of(
        Arguments.of(
            MARIADB,
            "set sql_mode ="
                + " 'ANSI,TRADITIONAL,ONLY_FULL_GROUP_BY,NO_BACKSLASH_ESCAPES,NO_AUTO_VALUE_ON_ZERO,NO_UNSIGNED_SUBTRACTION,HIGH_NOT_PRECEDENCE',"
                + " sql_safe_updates = on, sql_select_limit = 1000, auto_increment_increment = 7,"
                + " innodb_lock_wait_timeout = 1, "
                + ofProduct),
        Arguments.of(
            MARIADB,
            "set sql_mode = '', default_storage_engine = MyISAM, collation_connection ="
                + " utf8mb4_bin"),
        Arguments.of(MARIADB, "set session transaction isolation level serializable"),
        Arguments.of(
            POSTGRESQL,
            "set default_transaction_isolation = serializable; set statement_timeout = '1min'; set"
                + " lock_timeout = '1s'; set idle_in_transaction_session_timeout = '1min'; set"
                + " synchronous_commit = off; set bytea_output = escape; set"
                + " standard_conforming_strings = off; set plan_cache_mode = force_generic_plan"));
  }

  @ParameterizedTest
  @MethodSource("harmless")
  void allStoresWork(TestDatabases kind, String settings) throws Exception {
    DataSource database = with(kind.empty(), settings);
    if (kind == MARIADB) {
      new JdbcTemplate(database).execute("alter database character set latin1");
    }
    JdbcSchema.of(database).create();
    AllStores stores = new AllStores(database);
    stores.useAll();
    stores.fence(1);
    stores.purges();
  }

  @Test
  void theGuardsOfASessionStayInForceForTheApplication() throws Exception {
    DataSource database =
        with(MARIADB.empty(), "set sql_safe_updates = on, sql_select_limit = 5000");
    InboxFixture fixture = new InboxFixture(database);
    String guards = "select concat(@@sql_safe_updates + 0, ' ', @@sql_select_limit)";
    use(database, "JdbcAttemptStore");
    assertEquals("1 5000", value(database, guards));
    assertEquals("1 5000", inHandler(fixture, guards));
  }

  /** The usual limit: the option --safe-updates sets it. */
  @Test
  void anInboxRecognisesMoreDuplicatesThanItsSessionMaySelect() throws Exception {
    InboxFixture fixture = new InboxFixture(with(MARIADB.empty(), "set sql_select_limit = 1000"));
    List<Received> batch =
        IntStream.range(0, 1_100).mapToObj(i -> fixture.message("m" + i)).toList();
    List<Received> handled = new ArrayList<>();
    try (JdbcInbox inbox = JdbcInbox.in(fixture.database, "billing").open()) {
      BatchHandler handler = inbox.batchHandler((messages, _) -> handled.addAll(messages));
      handler.handle(batch);
      handler.handle(batch);
    }
    assertEquals(batch.size(), handled.size());
  }

  private static String inHandler(InboxFixture fixture, String query) throws Exception {
    List<String> seen = new ArrayList<>();
    try (JdbcInbox inbox = JdbcInbox.in(fixture.database, "billing").open()) {
      inbox
          .handler((_, connection) -> seen.add(value(connection, query)))
          .handle(fixture.message("m"));
    }
    return seen.getFirst();
  }

  @Test
  void anInboxWaitsForTheDiskAlthoughItsSessionDoesNot() throws Exception {
    DataSource database = with(POSTGRESQL.empty(), "set synchronous_commit = off");
    assertEquals("on", inHandler(new InboxFixture(database), "show synchronous_commit"));
    assertEquals("off", value(database, "show synchronous_commit"));
  }

  /** The guard runs no statement before its handler that would apply the settings. */
  @Test
  void aVersionGuardWaitsForTheDiskAlsoWithAnUnnumberedMessage() throws Exception {
    InboxFixture fixture =
        new InboxFixture(with(POSTGRESQL.empty(), "set synchronous_commit = off"));
    List<String> seen = new ArrayList<>();
    JdbcVersionGuard.in(fixture.database, "billing")
        .passUnnumbered()
        .open()
        .handler((_, connection) -> seen.add(value(connection, "show synchronous_commit")))
        .handle(fixture.message("m"));
    assertEquals(List.of("on"), seen);
  }

  @Test
  void aRiskySettingIsLoggedAndDegradesHealth() throws Exception {
    String name = "lazy_" + UUID.randomUUID().toString().replace("-", "");
    new JdbcTemplate(POSTGRESQL.pooled())
        .execute("create database " + name + " encoding 'LATIN1' locale 'C' template template0");
    String address = POSTGRESQL.server().address().replaceFirst("(//[^/]+/)[^?]*", "$1" + name);
    DataSource database = with(new UrlDataSource(address), "set synchronous_commit = off");
    JdbcSchema.of(database).create();
    try (Warnings warnings = new Warnings(UnsafeDatabase.class)) {
      append(database);
      assertTrue(warnings.contain(name + " is a risk: synchronous_commit is off"));
      assertTrue(warnings.contain(name + " is a risk: server_encoding is LATIN1"));
    }
    try (Bowline bowline = Bowline.connect("memory://" + name);
        JdbcInbox inbox = JdbcInbox.in(database, "billing").open()) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      OutboxRelay relay =
          OutboxRelay.of(JdbcOutbox.in(database, "shop"), bowline.producer("shop")).start();
      Patience.until(
          "the relay is degraded",
          () -> relay.health().reasons().toString().contains("synchronous_commit is off"));
      Health health =
          bowline.consumer("orders", "billing").start(inbox.handler((_, _) -> {})).health();
      assertEquals(Health.Status.DEGRADED, health.status());
      assertTrue(health.reason().contains("server_encoding is LATIN1"), health.reason());
    }
  }

  @Test
  void aHiddenCatalogAndAnEncodingWithoutRulesAreNoRisk() throws Exception {
    String name = "hardened_" + UUID.randomUUID().toString().replace("-", "");
    JdbcTemplate server = new JdbcTemplate(POSTGRESQL.pooled());
    server.execute("create role " + name);
    server.execute(
        "create database " + name + " encoding 'SQL_ASCII' locale 'C' template template0");
    String address = POSTGRESQL.server().address().replaceFirst("(//[^/]+/)[^?]*", "$1" + name);
    DataSource owner = new UrlDataSource(address);
    JdbcSchema.of(owner).create();
    new JdbcTemplate(owner)
        .execute(
            "revoke select on pg_catalog.pg_class from public;"
                + " grant all on all tables in schema public to "
                + name);
    DataSource database = with(owner, "set role " + name);
    List<String> handled = new CopyOnWriteArrayList<>();
    try (Warnings warnings = new Warnings(UnsafeDatabase.class);
        JdbcInbox inbox = JdbcInbox.in(database, "billing").open();
        Bowline bowline = Bowline.connect("memory://" + name)) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      JdbcOutbox outbox = JdbcOutbox.in(database, "shop").scheduling();
      String longest = "\u6771".repeat(85);
      Message order = Message.to("orders").key(longest).id(longest);
      outbox.inTransaction(connection -> outbox.append(connection, order));
      outbox.inTransaction(c -> outbox.schedule(c, order.id("due"), Instant.EPOCH));
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      var consumer =
          bowline
              .consumer("orders", "billing")
              .start(inbox.handler((message, _) -> handled.add(message.id())));

      Patience.until("both are handled", () -> handled.containsAll(List.of(longest, "due")));
      assertFalse(consumer.health().reason().contains("is a risk"), consumer.health()::reason);
      assertTrue(warnings.contain(name + " has a limit: this account may not read"));
    }
  }

  private static void append(DataSource database) throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
    outbox.inTransaction(connection -> outbox.append(connection, Message.to("orders")));
  }

  /** The scripts of the jar, as a migration tool runs them. */
  @Test
  void tablesWithoutTransactionsAreRefusedUntilTheyAreConverted() throws Exception {
    DataSource database = with(MARIADB.empty(), "set default_storage_engine = MyISAM");
    JdbcTemplate jdbc = new JdbcTemplate(database);
    for (String sql : JdbcSchema.splitStatements(JdbcSchema.ddl(Dialects.MYSQL))) {
      // One index of this table is too long for MyISAM.
      jdbc.execute(sql.contains("bowline_outbox_sent") ? sql + " engine=InnoDB" : sql);
    }
    assertNames("table bowline_inbox has the engine MyISAM", () -> startInbox(database));
    assertNames(
        "table bowline_version has the engine MyISAM",
        () -> start(JdbcVersionGuard.in(database, "billing").open().handler((_, _) -> {})));
    assertNames("alter table bowline_outbox engine=InnoDB", () -> append(database));
    assertEquals("0", value(database, "select count(*) from bowline_outbox"));
    assertNames("table bowline_fence", () -> new AllStores(database).fence(1));
    try (Warnings warnings = new Warnings(UnsafeDatabase.class)) {
      for (Map.Entry<String, AllStores.Use> store : new AllStores(database).uses().entrySet()) {
        if (List.of("JdbcDedupeStore", "JdbcAttemptStore").contains(store.getKey())) {
          store.getValue().run();
        } else {
          assertNames("engine=InnoDB", store.getValue()::run);
        }
      }
      assertTrue(warnings.contain("table bowline_dedupe has the engine MyISAM"));
    }

    jdbc.execute("alter table bowline_inbox engine=InnoDB");
    startInbox(database);
    use(database, "JdbcInbox");
  }

  @Test
  void anUnloggedTableIsRefusedUntilItIsLogged() throws Exception {
    DataSource database = created(POSTGRESQL, "inbox");
    new JdbcTemplate(database).execute("alter table bowline_inbox set unlogged");
    assertNames("table bowline_inbox is unlogged", () -> startInbox(database));
    startInbox(created(POSTGRESQL, "inbox")); // in another schema
    new JdbcTemplate(database).execute("alter table bowline_inbox set logged");
    startInbox(database);
  }

  @ParameterizedTest
  @CsvSource({
    "MARIADB, set sql_select_limit = 1, sql_select_limit",
    "MARIADB, set session transaction read only, transaction_read_only",
    "POSTGRESQL, set default_transaction_read_only = on, default_transaction_read_only",
    "POSTGRESQL, set search_path = elsewhere, search_path"
  })
  void aSettingThatStopsAStoreIsNamed(TestDatabases kind, String setting, String name)
      throws Exception {
    DataSource database = with(created(kind, "inbox", "attempts"), setting);
    assertNames(name, () -> use(database, "JdbcAttemptStore"));
    assertNames(name, () -> use(database, "JdbcInbox"));
  }

  @ParameterizedTest
  @CsvSource({"EMPTY_STRING_IS_NULL, JdbcOutbox", "ORACLE, JdbcRetryStore"})
  void aModeOfMariaDbIsRefusedOnlyByTheStoresThatItStops(String mode, String store)
      throws Exception {
    assumeFalse(isMySql(), "MySQL has no such mode");
    DataSource database = with(created(MARIADB, "inbox"), "set sql_mode = '" + mode + "'");
    assertNames("sql_mode has " + mode, () -> use(database, store));
    use(database, "JdbcInbox");
  }

  @Tag("long")
  @Test
  void theLogsOfAServerAreChecked() throws Exception {
    try (BrokerServer server =
            LocalMariaDb.startNew(
                "--log-bin=log",
                "--server-id=1",
                "--binlog-format=STATEMENT",
                "--innodb-flush-log-at-trx-commit=0");
        Warnings warnings = new Warnings(UnsafeDatabase.class)) {
      DataSource database = TestDatabases.source(server);
      JdbcSchema.of(database).create();
      assertNames("binlog_format is STATEMENT", () -> startInbox(database));
      assertTrue(warnings.contain("innodb_flush_log_at_trx_commit is 0"));
      for (String format : List.of("ROW", "MIXED")) {
        new AllStores(with(database, "set binlog_format = " + format)).useAll();
      }
    }
  }
}
