// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.testkit.engine.store.IdleTransactionProbe;
import io.bowline.testkit.engine.store.SqlSessionStateCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/**
 * Tests how a store of any kind uses the connections of an SQL database, which it shares with the
 * application. Run it beside the kit of the store's interface. It is skipped on other databases
 * than PostgreSQL, MariaDB and MySQL.
 *
 * <pre>{@code
 * final class MyIdBlocksSessionsIT extends SqlSessionConformance {
 *   @Override
 *   protected DataSource database() {
 *     return pool;
 *   }
 *
 *   @Override
 *   protected void use(DataSource database) {
 *     new MyIdBlocks(database, "orders").reserve(10);
 *   }
 * }
 * }</pre>
 */
public abstract class SqlSessionConformance {
  /** Lets a subclass run these tests against its SQL store. */
  protected SqlSessionConformance() {}

  /** A database with the store's tables. All of its sessions must start with the same settings. */
  protected abstract DataSource database();

  /**
   * Opens the store on this data source, calls each of its methods on the calling thread, and
   * closes it. Each test calls this once. Include calls that fail, since they must clean up too.
   */
  protected abstract void use(DataSource database) throws Exception;

  private DataSource supportedDatabaseOrSkip() throws SQLException {
    DataSource database = database();
    try (Connection connection = database.getConnection()) {
      String product = connection.getMetaData().getDatabaseProductName();
      assumeTrue(
          Set.of("PostgreSQL", "MariaDB", "MySQL").contains(product),
          "The sessions of " + product + " cannot be checked");
    }
    return database;
  }

  @Test
  final void aBorrowedConnectionGoesBackAsItCame() throws Exception {
    SqlSessionStateCheck check = new SqlSessionStateCheck(() -> true);
    use(check.wrap(supportedDatabaseOrSkip()));
    check.assertAllReturnedUnchanged();
  }

  /**
   * Checks that a timeout for idle transactions is set after each statement of a transaction.
   * Without it, the locks of a node that loses its network stay until TCP's keepalive ends the
   * session.
   */
  @Test
  final void anIdleLimitIsInForceAfterEachStatementOfATransaction() throws Exception {
    List<Boolean> limited = new ArrayList<>();
    use(
        IdleTransactionProbe.afterEachStatement(
            supportedDatabaseOrSkip(),
            connection -> limited.add(IdleTransactionProbe.hasIdleTransactionTimeout(connection))));
    assumeTrue(!limited.isEmpty(), "The store ran no prepared statement in a transaction");
    assertFalse(
        limited.contains(false),
        "A node that vanishes after prepared statement %d would keep its locks. Begin each transaction with a limit of at most 30 s: idle_in_transaction_session_timeout on PostgreSQL, wait_timeout on MariaDB and MySQL"
            .formatted(limited.indexOf(false) + 1));
  }
}
