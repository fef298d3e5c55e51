// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.scheduled;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import javax.sql.DataSource;

/** A new outbox with key sequences, whose messages have their key before a dash in their ids. */
public final class ScheduleFixture {
  public static final Instant PAST = Instant.parse("2001-01-01T00:00:00Z");
  public static final Instant FUTURE = Instant.parse("2901-01-01T00:00:00Z");

  private final DataSource database;
  private final String name = "scheduled-" + UUID.randomUUID();
  public final JdbcOutbox outbox;

  public ScheduleFixture(DataSource database) {
    this.database = database;
    this.outbox = through(database);
  }

  /** The outbox as another process has it. */
  public JdbcOutbox through(DataSource source) {
    return JdbcOutbox.in(source, name).keySequences(name).scheduling();
  }

  public static Message message(String id) {
    return Message.to("beans").key(id.substring(0, id.indexOf('-'))).id(id).text(id);
  }

  /** Commits messages that are due at the same time. */
  public void schedule(Instant due, List<String> ids) throws Exception {
    outbox.inTransaction(connection -> {
      for (String id : ids) {
        outbox.schedule(connection, message(id), due);
      }
      return true;
    });
  }

  public Connection begin() throws SQLException {
    Connection connection = database.getConnection();
    connection.setAutoCommit(false);
    return connection;
  }

  /** Releases until nothing is due. */
  public void releaseAll() {
    Patience.until(
        "no message is due", () -> outbox.releaseDue() == 0 && outbox.overdue().isZero());
  }

  private record Row(String key, String id, long number) {}

  /** The ids in the outbox by key, in the order of sending. Asserts that numbers have no gap. */
  public Map<String, List<String>> appended() {
    String query =
        "select key_name, message_id, key_number from bowline_outbox where outbox = ? order by id";
    List<Row> rows =
        new JdbcTransactionRunner(database)
            .run(
                "A test",
                t ->
                    t.queryList(
                        query,
                        row -> new Row(row.getString(1), row.getString(2), row.getLong(3)),
                        name));
    Map<String, List<String>> ids = new TreeMap<>();
    for (Row row : rows) {
      List<String> ofKey = ids.computeIfAbsent(row.key, _ -> new ArrayList<>());
      ofKey.add(row.id);
      assertEquals(ofKey.size(), row.number, () -> "the number of " + row.id);
    }
    return ids;
  }
}
