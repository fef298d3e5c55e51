// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.message.Message;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** By default, H2 writes a commit to its file up to half a second late. */
final class H2WriteDelayTest {
  private final String address;
  private final DataSource database;
  @AutoClose private Connection session;

  H2WriteDelayTest(@TempDir Path folder) throws SQLException {
    address = "jdbc:h2:file:" + folder.resolve("shop");
    database = new UrlDataSource(address);
    session = database.getConnection();
    JdbcSchema.of(database).create();
  }

  private void run(String sql) throws SQLException {
    try (Statement statement = session.createStatement()) {
      statement.execute(sql);
    }
  }

  private int query(String sql) throws SQLException {
    try (Statement statement = session.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      assertTrue(row.next());
      return row.getInt(1);
    }
  }

  private int writeDelay() throws SQLException {
    return query(
        "select max(setting_value) from information_schema.settings where setting_name ="
            + " 'WRITE_DELAY'");
  }

  @Test
  void theSchemaAndAStoreEndTheDelay() throws SQLException {
    assertEquals(0, writeDelay());
    run("set write_delay 500");

    assertEquals(0, JdbcOutbox.in(database, "shop").pending().rows());

    assertEquals(0, writeDelay());
  }

  @Test
  void aStoreEndsItAgainAfterTheFileWasClosed() throws SQLException {
    session.close();
    session = database.getConnection();
    assertEquals(500, writeDelay());

    assertEquals(0, JdbcOutbox.in(database, "shop").pending().rows());

    assertEquals(0, writeDelay());
  }

  @Test
  void theOutboxEndsItBeforeItsOwnTransactionChangesAnything() throws Exception {
    run("create table purchase (id int)");
    session.close();
    session = database.getConnection();
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");

    outbox.inTransaction(connection -> {
      try (Statement statement = connection.createStatement()) {
        statement.execute("insert into purchase values (1)");
      }
      return outbox.append(connection, Message.to("orders").key("anna"));
    });

    assertEquals(0, writeDelay());
    assertEquals(1, outbox.pending().rows());
  }

  @Test
  void anAppendAfterAChangeIsRefusedAndCommitsNothing() throws SQLException {
    run("set write_delay 500; create table purchase (id int)");
    session.setAutoCommit(false);
    run("insert into purchase values (1)");
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");

    Exception refusal =
        assertThrows(
            IllegalStateException.class, () -> outbox.append(session, Message.to("orders")));

    assertTrue(refusal.toString().contains("WRITE_DELAY=0"), refusal::toString);
    session.rollback();
    assertEquals(0, query("select count(*) from purchase"));
  }

  @Test
  void anAccountThatMayNotEndItIsRefusedUntilAnAdministratorHas() throws SQLException {
    run(
        "set write_delay 500; create user shop password 'secret'; grant all on schema public to"
            + " shop");
    DataSource limited = new UrlDataSource(address + ";USER=shop;PASSWORD=secret");

    Exception refusal =
        assertThrows(IllegalStateException.class, () -> JdbcOutbox.in(limited, "shop").pending());

    assertTrue(refusal.toString().contains("WRITE_DELAY=0"), refusal::toString);
    run("set write_delay 0");
    assertEquals(0, JdbcOutbox.in(limited, "shop").pending().rows());
  }
}
