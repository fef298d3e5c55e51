// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.h2.tools.Server;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** H2 over TCP, whose table of sessions cannot be read safely while other sessions commit. */
final class H2ServerIT {
  private final String name = "mem:" + UUID.randomUUID();
  private final HikariDataSource pool = new HikariDataSource();
  private Connection embedded;
  private Server server;

  @BeforeEach
  void start() throws SQLException {
    embedded = DriverManager.getConnection("jdbc:h2:" + name);
    server = Server.createTcpServer("-tcpPort", "0").start();
    pool.setJdbcUrl("jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/" + name);
    pool.setMaximumPoolSize(1);
    pool.setAutoCommit(false);
  }

  @AfterEach
  void stop() throws SQLException {
    pool.close();
    server.stop();
    embedded.close();
  }

  @Test
  void onlyTheFirstTransactionReadsTheTableOfSessions() throws SQLException {
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(pool);
    transactions.run("Asking for the time", Transaction::queryNowMillis);
    List<String> statements = new ArrayList<>();
    try (Statement statement = embedded.createStatement()) {
      statement.execute("set query_statistics true");
      transactions.run("Asking for the time", Transaction::queryNowMillis);
      try (ResultSet rows =
          statement.executeQuery(
              "select lower(sql_statement) from information_schema.query_statistics")) {
        while (rows.next()) {
          statements.add(rows.getString(1));
        }
      }
    }

    assertTrue(statements.toString().contains("current_timestamp"), statements::toString);
    assertEquals(List.of(), statements.stream().filter(sql -> sql.contains("sessions")).toList());
  }

  @Test
  void aTransactionRunsAtReadCommittedAndReturnsToTheLevelOfThePool() throws SQLException {
    pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");

    boolean serializable =
        new JdbcTransactionRunner(pool).run("Asking for the level", Transaction::isSerializable);

    assertFalse(serializable);
    try (Connection connection = pool.getConnection()) {
      assertEquals(Connection.TRANSACTION_SERIALIZABLE, connection.getTransactionIsolation());
    }
  }
}
