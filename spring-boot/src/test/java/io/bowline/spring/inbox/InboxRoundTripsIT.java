// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.BatchHandler;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Received;
import io.bowline.spring.SpringTransactions;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPgBouncer;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/**
 * An inbox in Spring's transactions on PostgreSQL needs no round trip for its isolation level and
 * its check, unless the driver's settings call for one. It keeps the server's stricter level.
 */
@ParameterizedClass(name = "PgBouncer: {0}, {1}")
@CsvSource({
  "false, prepareThreshold=1, 3",
  "true, prepareThreshold=0, 3",
  "true, preferQueryMode=simple, 3",
  "false, ApplicationName=shop, 4",
  "true, prepareThreshold=0&ApplicationName=shop, 4",
  "false, autosave=conservative, 4",
  "false, prepareThreshold=-1, 8" // the driver has each statement described first
})
final class InboxRoundTripsIT {
  @AutoClose private static BrokerServer server;
  @AutoClose private static BrokerServer bouncer;

  private final String group = "trips-" + UUID.randomUUID();
  private final int roundTrips;
  @AutoClose private final Connection session;
  @AutoClose private final JdbcInbox inbox;
  private final DataSource database;
  private final JdbcTemplate jdbc;

  @BeforeAll
  static void start() {
    server = LocalPostgres.startNew("default_transaction_isolation=serializable");
    bouncer = LocalPgBouncer.startNew(server, "default_pool_size=2");
    DataSource direct = new DriverManagerDataSource(server.address());
    JdbcSchema.of(direct).create();
    new JdbcTemplate(direct).execute("create table effect (of_group text, name text)");
  }

  InboxRoundTripsIT(boolean pooled, String setting, int roundTrips) throws SQLException {
    this.roundTrips = roundTrips;
    String address = (pooled ? bouncer : server).address();
    session = DriverManager.getConnection(address + "&" + setting + CountedSockets.IN_ADDRESS);
    database = new SingleConnectionDataSource(session, true);
    jdbc = new JdbcTemplate(database);
    inbox =
        JdbcInbox.in(database, group)
            .transactions(
                SpringTransactions.ofInbox(new JdbcTransactionManager(database), database))
            .purgeByHand()
            .open();
  }

  private void handle(String id, InboxHandler handler) throws Exception {
    inbox.handler(handler).handle(message(id));
  }

  private static Received message(String id) {
    return Received.of(new Received.Origin("orders", 0, "0", id), "user-7", Map.of(), new byte[0]);
  }

  private void apply(String name) {
    jdbc.update("insert into effect values (?, ?)", group, name);
  }

  private List<String> effects() {
    return jdbc.queryForList(
        "select name from effect where of_group = ? order by 1", String.class, group);
  }

  private String show(String setting) {
    return String.valueOf(jdbc.queryForObject("show " + setting, String.class));
  }

  @Test
  void aMessageTakesItsRecordItsEffectAndTheCommit() throws Exception {
    InboxHandler handler = (message, _) -> apply(message.id());
    handle("a", handler); // checks the tables
    handle("b", handler); // prepares the statements
    int before = CountedSockets.roundTrips();
    handle("c", handler);
    assertEquals(roundTrips, CountedSockets.roundTrips() - before);
    handle("c", handler);
    assertEquals(List.of("a", "b", "c"), effects());
  }

  @Test
  void aBatchSkipsItsDuplicates() throws Exception {
    BatchHandler handler = inbox.batchHandler((fresh, _) -> fresh.forEach(one -> apply(one.id())));
    handler.handle(List.of(message("a"), message("b")));
    handler.handle(List.of(message("a"), message("b"), message("c")));
    assertEquals(List.of("a", "b", "c"), effects());
  }

  @Test
  void settingsLastAsLongAsTheTransaction() throws Exception {
    String name = show("application_name");
    String during = name.equals("shop") ? name : name + " (Bowline inbox)";
    List<String> seen = new ArrayList<>();
    for (String id : List.of("first", "later")) {
      handle(
          id, (_, _) -> seen.add(show("transaction_isolation") + " " + show("application_name")));
    }
    assertThrows(
        IllegalStateException.class,
        () ->
            handle(
                "failing",
                (_, _) -> {
                  throw new IllegalStateException("failed by the test");
                }));
    assertEquals(List.of("serializable " + during, "serializable " + during), seen);
    for (int serverSession = 0; serverSession < 2; serverSession++) {
      assertEquals("serializable", show("transaction_isolation"));
      assertEquals("off", show("default_transaction_read_only"));
      assertEquals(name, show("application_name"));
    }
  }

  @Test
  void aHandlerThatEndsItsTransactionUnseenCommitsNothing() throws Exception {
    handle("before", (_, _) -> apply("before"));
    List<InboxHandler> rollbacks =
        List.of(
            (_, _) -> DataSourceUtils.getConnection(database).rollback(),
            (_, _) -> jdbc.execute("rollback"),
            (_, _) -> jdbc.execute("rollback and chain"),
            (_, _) -> jdbc.execute("rollback; begin"),
            (_, _) ->
                jdbc.execute(
                    "rollback; begin; set session characteristics as transaction read only"),
            (_, _) -> {
              String name = show("application_name");
              jdbc.execute("rollback; begin; set application_name = '" + name + "'");
            });
    for (InboxHandler rollback : rollbacks) {
      Exception refused =
          assertThrows(
              SQLTransactionRollbackException.class,
              () ->
                  handle(
                      "m",
                      (message, connection) -> {
                        apply("first half");
                        rollback.handle(message, connection);
                        apply("second half");
                      }));
      assertTrue(refused.toString().contains("The transaction ended"), refused::toString);
    }
    handle("m", (_, _) -> apply("whole"));
    assertEquals(List.of("before", "whole"), effects());
  }

  @Test
  void aRollbackToASavepointOrAResetOfSettingsIsNoEnd() throws Exception {
    for (String undo :
        List.of("rollback to savepoint own", "reset default_transaction_read_only")) {
      handle(
          undo,
          (_, _) -> {
            apply("once");
            jdbc.execute("savepoint own");
            jdbc.execute(undo);
          });
    }
    assertEquals(List.of("once", "once"), effects());
  }
}
