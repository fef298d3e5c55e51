// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.Believed;
import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.message.Message;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Statements in the caller's transaction with MariaDB's {@code innodb_snapshot_isolation}. */
final class SnapshotIsolationIT {
  private static final Message MESSAGE = Message.to("orders").key("anna");
  private static final int RECORD_CHANGED = 1020;

  private final String name = "snapshot-" + UUID.randomUUID();
  private final HikariDataSource pool = new HikariDataSource();
  private final JdbcOutbox outbox = JdbcOutbox.in(pool, name).keySequences(name).scheduling();

  @BeforeEach
  void connect() {
    JdbcTemplate server = new JdbcTemplate(TestDatabases.MARIADB.pooled());
    assumeFalse(
        server.queryForList("show variables like 'innodb_snapshot_isolation'").isEmpty(),
        "this server lacks the setting");
    pool.setJdbcUrl(Servers.mariaDb().address());
    pool.setMaximumPoolSize(2);
    pool.setConnectionInitSql("set innodb_snapshot_isolation = on");
    JdbcSchema.of(pool).create();
  }

  @AfterEach
  void close() {
    pool.close();
  }

  private Connection takeSnapshot() throws SQLException {
    Connection connection = pool.getConnection();
    connection.setAutoCommit(false);
    JdbcCalls.execute(connection, "start transaction with consistent snapshot");
    return connection;
  }

  @Test
  void anAppendFollowsANewerOneButTheApplicationKeepsItsSetting() throws Exception {
    try (Connection older = takeSnapshot()) {
      outbox.inTransaction(newer -> outbox.append(newer, MESSAGE));
      outbox.append(older, MESSAGE);
      String own = "delete from bowline_outbox where outbox = '" + name + "'";
      assertEquals(
          RECORD_CHANGED,
          assertThrows(SQLException.class, () -> JdbcCalls.execute(older, own)).getErrorCode());
    }
  }

  @Test
  void anAppendStillEndsAtItsLockTimeout() throws Exception {
    JdbcOutbox impatient = outbox.lockTimeout(Duration.ofSeconds(1));
    try (Connection holding = takeSnapshot();
        Connection waiting = takeSnapshot()) {
      outbox.append(holding, MESSAGE);
      var failure =
          assertThrows(SQLTimeoutException.class, () -> impatient.append(waiting, MESSAGE));
      assertTrue(failure.toString().contains("max_statement_time"), failure::toString);
    }
  }

  @Test
  void fencesAndScheduledMessagesUseRowsThatAreNewerThanTheSnapshot() throws Exception {
    JdbcFence fence = JdbcFence.of(name);
    try (Connection older = takeSnapshot()) {
      outbox.inTransaction(newer -> {
        fence.pass(newer, new Believed("anna", 1));
        outbox.schedule(newer, MESSAGE.id("moved"), Instant.EPOCH);
        return outbox.schedule(newer, MESSAGE.id("cancelled"), Instant.EPOCH);
      });
      fence.pass(older, new Believed("anna", 2));
      outbox.schedule(older, MESSAGE, Instant.EPOCH);
      assertTrue(outbox.reschedule(older, "moved", Instant.ofEpochSecond(1)));
      assertTrue(outbox.cancel(older, "cancelled"));
    }
  }
}
