// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.ThreadMXBean;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.dialect.TransactionControl;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.testkit.servers.Servers;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What each transaction asks of a connection of MariaDB's driver. */
final class DriverUrlsIT {
  private static final int TRANSACTIONS = 1_000;

  private final String address = Servers.mariaDb().address();
  @AutoClose private final HikariDataSource pool = TestDatabases.pool(address, 1);

  @Test
  void laterTransactionsBuildNeitherTheUrlNorTheirSettingsAgain() throws SQLException {
    TransactionControl control;
    try (Connection connection = pool.getConnection()) {
      assumeTrue(
          connection.getMetaData().getDatabaseProductName().equals("MariaDB"),
          "MySQL takes no scripts");
      control = Dialects.of(connection.getMetaData()).transactionControl();
    }
    askAsATransactionDoes(control);
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < TRANSACTIONS; i++) {
      askAsATransactionDoes(control);
    }
    long bytes = (threads.getCurrentThreadAllocatedBytes() - before) / TRANSACTIONS;
    assertTrue(bytes < 3_000, bytes + " bytes for each transaction");
  }

  private void askAsATransactionDoes(TransactionControl control) throws SQLException {
    TransactionTimeouts limits = TransactionTimeouts.ofHandler(Duration.ofSeconds(30));
    try (Connection connection = pool.getConnection()) {
      var _ = DatabaseAddress.of(connection);
      assertTrue(control.findScriptSyntax(connection).isPresent());
      assertTrue(control.findSessionStatements(limits, true).isPresent());
    }
  }

  @Test
  void eachConnectionKeepsItsOwnUrl() throws SQLException {
    try (Connection pooled = pool.getConnection();
        Connection other = DriverManager.getConnection(address + "&transactionReplay=true")) {
      assertNotEquals(DriverUrls.of(pooled), DriverUrls.of(other));
      assertEquals(pooled.getMetaData().getURL(), DriverUrls.of(pooled));
      assertEquals(other.getMetaData().getURL(), DriverUrls.of(other));
    }
  }
}
