// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * A database with a table of beans: the owner of each message gets a row, and {@code user-7} pays.
 */
public final class InboxFixture {
  public final String topic = "beans-" + UUID.randomUUID();
  public final DataSource database;
  final String table = "beans_" + UUID.randomUUID().toString().replace('-', '_');

  public InboxFixture(DataSource database) throws SQLException {
    this.database = database;
    JdbcSchema.of(database).create();
    sql("create table " + table + " (id varchar(100) not null, n integer not null)");
    sql("insert into " + table + " values ('user-7', 0), ('user-8', 0)");
  }

  /** For thousands of messages: without an index each effect reads the whole table. */
  void indexEffects() throws SQLException {
    sql("create index " + table + "_id on " + table + " (id)");
  }

  public void sql(String text) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(text);
    }
  }

  public Received message(String id) {
    String stamp = StampCodec.write(new Stamp(id, "trade", 1, null));
    Origin origin = new Origin(topic, 0, "0", topic + "/0/0");
    return Received.of(origin, "user-7", Map.of(StampCodec.HEADER, stamp), id.getBytes(UTF_8));
  }

  /** The effect of a message. */
  public void deduct(Received message, Connection connection) throws SQLException {
    String insert = "insert into " + table + " values (?, 1)";
    try (PreparedStatement row = connection.prepareStatement(insert)) {
      row.setString(1, message.id());
      row.executeUpdate();
    }
    pay("user-7", connection);
  }

  public void pay(String user, Connection connection) throws SQLException {
    String update = "update " + table + " set n = n + 1 where id = ?";
    try (PreparedStatement row = connection.prepareStatement(update)) {
      row.setString(1, user);
      row.executeUpdate();
    }
  }

  /** How often a message took effect. */
  public int effects(String id) throws SQLException {
    return count("select count(*) from " + table + " where id = '" + id + "'");
  }

  public int paid(String user) throws SQLException {
    return count("select n from " + table + " where id = '" + user + "'");
  }

  public int remembered() throws SQLException {
    return count("select count(*) from bowline_inbox where topic = '" + topic + "'");
  }

  public int count(String question) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(question)) {
      assertTrue(row.next());
      return row.getInt(1);
    }
  }
}
