// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** On PostgreSQL, one statement numbers a message and appends it. */
final class PostgresAppendIT {
  private static final Message MESSAGE = Message.to("beans").key("k");

  private final DataSource database = TestDatabases.POSTGRESQL.pooled();
  private final String name = "append-" + UUID.randomUUID();
  private final JdbcOutbox outbox;

  PostgresAppendIT() {
    JdbcSchema.of(database).create();
    outbox = JdbcOutbox.in(database, name).keySequences(name);
  }

  @Test
  void anAppendIsOneStatement() throws Exception {
    List<String> statements = new ArrayList<>();
    try (Connection real = begun()) {
      outbox.append(real, MESSAGE); // the first one also checks the tables
      Object watched =
          Proxy.newProxyInstance(
              PostgresAppendIT.class.getClassLoader(),
              new Class<?>[] {Connection.class},
              (_, method, arguments) -> {
                if (method.getName().endsWith("Statement")) {
                  statements.add(method.getName());
                }
                return method.invoke(real, arguments);
              });
      outbox.append((Connection) watched, MESSAGE);
      real.commit();
    }
    assertEquals(List.of("prepareStatement"), statements);
    assertEquals(List.of(1L, 2L), numbersByRowId());
  }

  @Test
  void anAppendThatWaitsForItsKeyGetsItsRowIdAfterTheWait() throws Exception {
    try (Connection waiting = begun();
        Connection first = begun()) {
      long session = numbers(waiting, "select pg_backend_pid()").getFirst();
      outbox.append(first, MESSAGE);
      FutureTask<String> last = new FutureTask<>(() -> outbox.append(waiting, MESSAGE));
      new Thread(last, "waiting append").start();
      Patience.until("it waits", () -> isBlocked(first, session));
      outbox.append(first, MESSAGE);
      first.commit();
      last.get(Patience.limit().toSeconds(), TimeUnit.SECONDS);
      waiting.commit();
    }
    assertEquals(List.of(1L, 2L, 3L), numbersByRowId());
  }

  private Connection begun() throws SQLException {
    Connection connection = database.getConnection();
    connection.setAutoCommit(false);
    return connection;
  }

  private static boolean isBlocked(Connection asking, long session) {
    return !numbers(asking, "select unnest(pg_blocking_pids(%d))".formatted(session)).isEmpty();
  }

  private List<Long> numbersByRowId() throws SQLException {
    try (Connection connection = database.getConnection()) {
      String query = "select key_number from bowline_outbox where outbox = '%s' order by id";
      return numbers(connection, query.formatted(name));
    }
  }

  private static List<Long> numbers(Connection connection, String query) {
    List<Long> numbers = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      while (row.next()) {
        numbers.add(row.getLong(1));
      }
    } catch (SQLException failure) {
      throw new AssertionError(query, failure);
    }
    return numbers;
  }
}
