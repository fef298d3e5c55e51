// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Services on the classes of the last release are replaced by services on today's and back, one
 * after the other, while both write to one outbox, relay it, read as one group and take one lock.
 */
final class RollingUpgradeIT {
  private static final String LOST =
      "select message_key, number from sent except all select message_key, number from effects";
  private static final String REPEATED =
      "select message_key, number from effects except all select message_key, number from sent";
  private static final String PAIRS =
      "select number, lag(number) over (partition by message_key order by place) as before"
          + " from effects";

  /** Services 2 and 3 are today's, and a key begins with the name of its sender. */
  private static final String MIXED =
      "select least(count(*) filter (where message_key ~ '^service-[23]' and service !~ '[23]'),"
          + " count(*) filter (where message_key !~ '^service-[23]' and service ~ '[23]'))"
          + " from effects";

  /** How many messages a new service handles before the next one comes. */
  private static final int PROGRESS = 50;

  private final BrokerServer broker = Servers.kafka();
  private final BrokerServer server = LocalPostgres.startNew();
  private final Connection database = DriverManager.getConnection(server.address());
  private final ServiceProcesses services =
      new ServiceProcesses(UpgradedService.class, broker, server);
  private final Deque<Process> running = new ArrayDeque<>();

  RollingUpgradeIT() throws SQLException {}

  @AfterEach
  void close() throws SQLException {
    services.close();
    database.close();
    server.close();
  }

  @Test
  void nothingIsLostRepeatedOrOutOfOrder() throws Exception {
    String topic = "upgrade";
    prepare(topic);
    String before = LastRelease.classPath();
    String today = System.getProperty("java.class.path");
    for (String classPath : List.of(before, before, today, today, before, before)) {
      String name = "service-" + services.count();
      running.add(services.start(classPath, topic, name));
      String handled = "select count(*) from effects where service = '" + name + "'";
      Patience.until(name + " takes part", () -> ask(handled) > PROGRESS);
      if (running.size() > 2) {
        ServiceProcesses.leave(running.remove());
      }
    }
    for (Process service : running) {
      service.getOutputStream().write('\n');
      service.getOutputStream().flush();
    }
    Patience.until("all have written", () -> ask("select count(*) from done") == services.count());
    Patience.until("all took effect", () -> ask("select count(*) from (" + LOST + ") lost") == 0);
    for (Process service : running) {
      ServiceProcesses.leave(service);
    }
    check();
  }

  private void prepare(String topic) throws SQLException {
    try (Bowline bowline = Patience.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(4).groups(UpgradedService.group(topic)));
    }
    String columns = " (place bigserial, message_key text, number int, service text)";
    try (Statement statement = database.createStatement()) {
      for (String table : List.of("sent", "effects", "counts", "done")) {
        statement.executeUpdate("create table " + table + columns);
      }
      statement.executeUpdate("create table counter as select 0 as counted");
    }
  }

  private long ask(String question) {
    try (Statement statement = database.createStatement();
        ResultSet row = statement.executeQuery(question)) {
      return row.next() ? row.getLong(1) : -1;
    } catch (SQLException failure) {
      throw new AssertionError(question, failure);
    }
  }

  private void check() {
    assertEquals(0, ask("select count(*) from (" + REPEATED + ") repeated"), "repeated");
    assertEquals(
        0, ask("select count(*) from (" + PAIRS + ") pairs where number < before"), "order");
    assertEquals(ask("select count(*) from counts"), ask("select counted from counter"), "lock");
    assertEquals(2, ask("select count(distinct message_key) from done"), "versions of the classes");
    assertTrue(ask(MIXED) > 0, "a service on today's classes handled nothing of a released one");
  }
}
