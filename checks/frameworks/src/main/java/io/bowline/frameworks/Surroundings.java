// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.postgresql.ds.PGSimpleDataSource;

/** What one shop depends on: a schema in PostgreSQL, a broker in memory, and a tax service. */
public final class Surroundings {
  private final String name = "shop_" + UUID.randomUUID().toString().replace("-", "");
  private final String database = Servers.postgres().address() + "&currentSchema=" + name;
  private final Map<String, Runnable> faultsByOrder = new ConcurrentHashMap<>();

  /** Creates the schema, with the tables of the shop and of Bowline. */
  public Surroundings() {
    try (Connection connection = DriverManager.getConnection(database);
        Statement statement = connection.createStatement()) {
      statement.execute("create schema " + name);
      // Deferred, so that a repeated order fails only after its message has been appended.
      statement.execute(
          "create table purchase (id text primary key deferrable initially deferred)");
      statement.execute("create table invoice_line (id uuid primary key, description text)");
    } catch (SQLException failure) {
      throw new IllegalStateException("Creating the schema " + name, failure);
    }
    PGSimpleDataSource tables = new PGSimpleDataSource();
    tables.setUrl(database);
    JdbcSchema.of(tables).create();
  }

  /** The JDBC address, with its login. */
  public String database() {
    return database;
  }

  /** The broker, which no other shop uses. */
  public InMemoryBroker broker() {
    return InMemoryBroker.named(name);
  }

  /** Called by the handler between its two writes. Runs the order's fault, the first time only. */
  public void askForTax(String order) {
    Runnable fault = faultsByOrder.remove(order);
    if (fault != null) {
      fault.run();
    }
  }

  void planFault(String order, Runnable fault) {
    faultsByOrder.put(order, fault);
  }

  /** Ends the session that has inserted a row into the inbox, and waits until it is gone. */
  void terminateHandlersSession() {
    String session =
        "from pg_stat_activity join pg_locks using (pid)"
            + " where relation = 'bowline_inbox'::regclass and mode = 'RowExclusiveLock'"
            + " and state = 'idle in transaction' and backend_xid is not null";
    assertEquals(List.of("t"), query("select pg_terminate_backend(pid) " + session));
    Patience.until("the session has ended", () -> query("select pid " + session).isEmpty());
  }

  List<String> query(String sql) {
    try (Connection connection = DriverManager.getConnection(database);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    } catch (SQLException failure) {
      throw new IllegalStateException(sql, failure);
    }
  }
}
