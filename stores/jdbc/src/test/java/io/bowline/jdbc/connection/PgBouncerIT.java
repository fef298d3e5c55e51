// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.KitDatabases;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.testkit.engine.broker.CallInterceptor;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPgBouncer;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Stores whose only database session is shared with the application by a pooler. */
final class PgBouncerIT {
  @AutoClose private static BrokerServer server;
  @AutoClose private static BrokerServer bouncer;

  @BeforeAll
  static void start() {
    server = LocalPostgres.startNew("default_transaction_isolation=serializable");
    bouncer = LocalPgBouncer.startNew(server, "default_pool_size=1");
    JdbcSchema.of(TestDatabases.source(bouncer)).create();
  }

  /** The application gets the session right after each commit, before a store could restore it. */
  @Test
  void theApplicationKeepsItsIsolationLevel() throws Exception {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    try (HikariDataSource pool = TestDatabases.pool(bouncer)) {
      JdbcTemplate application = new JdbcTemplate(pool);
      CallInterceptor between =
          (method, call) -> {
            Object result = call.proceed();
            if (method.equals("commit")) {
              seen.add(application.queryForObject("show transaction_isolation", String.class));
            }
            return result;
          };
      new AllStores(between.wrap(DataSource.class, KitDatabases.checked(pool))).useAll();
    }
    assertEquals(Set.of("serializable"), seen);
  }

  /** Without a wrapper around the pool, short calls send their commits themselves. */
  @Test
  void statementsThatCommitThemselvesLeaveNoSetting() throws Exception {
    String settings =
        "select concat_ws(' ', current_setting('transaction_isolation'),"
            + " current_setting('statement_timeout'),"
            + " current_setting('idle_in_transaction_session_timeout'))";
    try (HikariDataSource pool = TestDatabases.pool(bouncer)) {
      for (String store : List.of("JdbcLockLeases", "JdbcDedupeStore", "JdbcAttemptStore")) {
        Objects.requireNonNull(new AllStores(pool).uses().get(store)).run();
      }
      assertEquals(
          "serializable 0 0", new JdbcTemplate(pool).queryForObject(settings, String.class));
    }
  }

  @Test
  void aPreparedStatementThatTheSessionLacksNamesTheSetting() throws SQLException {
    String address = server.address() + "&prepareThreshold=1";
    try (HikariDataSource pool = TestDatabases.pool(address, 1)) {
      JdbcIdBlocks ids = JdbcIdBlocks.counter(pool, "orders");
      ids.reserve(1);
      // As after a change of the session, unseen by the driver. Newer poolers would prevent it.
      try (Connection connection = pool.getConnection()) {
        JdbcCalls.execute(connection, "do 'begin execute ''deallocate all''; end'");
      }
      String said = assertThrows(JdbcStoreException.class, () -> ids.reserve(1)).toString();
      assertTrue(said.contains("add prepareThreshold=0"), said);
    }
  }
}
