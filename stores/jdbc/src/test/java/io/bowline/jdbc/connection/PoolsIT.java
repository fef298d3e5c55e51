// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.KitDatabases;
import io.bowline.jdbc.TestDatabases;
import io.bowline.lock.FencedOff;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Each store works on the pools that services have, and gives connections back as they were. */
@ParameterizedClass(name = "{0}")
@MethodSource("pools")
final class PoolsIT {
  /** With 0 the pool tests each connection that it hands out, which may begin a transaction. */
  private static final String TESTED_AFTER = "com.zaxxer.hikari.aliveBypassWindowMs";

  private final Pool kind;
  private final HikariDataSource pool;
  private final AllStores stores;

  /**
   * How a pool is set up.
   *
   * @param affectedRows MariaDB's {@code useAffectedRows}: a row that an update leaves as it is
   *     does not count
   * @param size connections at most
   */
  record Pool(
      TestDatabases database,
      boolean autoCommit,
      String isolation,
      boolean affectedRows,
      int size) {

    private HikariDataSource open() {
      HikariConfig config = new HikariConfig();
      switch (database) {
        case POSTGRESQL -> config.setJdbcUrl(Servers.postgres().address());
        case MARIADB ->
            config.setJdbcUrl(Servers.mariaDb().address() + "&useAffectedRows=" + affectedRows);
        case H2 -> config.setDataSource(TestDatabases.h2());
      }
      config.setAutoCommit(autoCommit);
      config.setTransactionIsolation("TRANSACTION_" + isolation);
      config.setMaximumPoolSize(size);
      System.setProperty(TESTED_AFTER, "0");
      try {
        return new HikariDataSource(config);
      } finally {
        System.clearProperty(TESTED_AFTER);
      }
    }
  }

  /** All in the long tier; else each setting once on each database. */
  static Stream<Pool> pools() {
    List<Pool> pools = new ArrayList<>();
    for (TestDatabases database : TestDatabases.values()) {
      boolean maria = database == TestDatabases.MARIADB;
      if (!Boolean.getBoolean("bowline.long")) {
        pools.add(new Pool(database, true, "SERIALIZABLE", maria, 2));
        pools.add(new Pool(database, false, "REPEATABLE_READ", maria, 1));
        pools.add(new Pool(database, false, "READ_COMMITTED", false, 2));
        continue;
      }
      for (String isolation : List.of("READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE")) {
        for (int size : new int[] {1, 2}) {
          pools.add(new Pool(database, true, isolation, maria, size));
          pools.add(new Pool(database, false, isolation, maria, size));
          if (maria) {
            pools.add(new Pool(database, true, isolation, false, size));
            pools.add(new Pool(database, false, isolation, false, size));
          }
        }
      }
    }
    return pools.stream();
  }

  PoolsIT(Pool kind) {
    this.kind = kind;
    this.pool = kind.open();
    this.stores = new AllStores(KitDatabases.checked(pool));
    JdbcSchema.of(KitDatabases.checked(pool)).create();
  }

  @AfterEach
  void close() {
    pool.close();
  }

  @Test
  void everyStoreWorksAndGivesConnectionsBackAsTheyWere() throws Exception {
    for (var use : stores.uses().entrySet()) {
      try {
        use.getValue().run();
      } catch (Exception | AssertionError failure) {
        throw new AssertionError(use.getKey() + " on " + kind, failure);
      }
      assertAsItWas(use.getKey());
    }
  }

  private void assertAsItWas(String store) throws Exception {
    try (Connection connection = pool.getConnection()) {
      assertEquals(kind.autoCommit, connection.getAutoCommit(), store);
      int isolation = connection.getTransactionIsolation();
      assertEquals(
          switch (kind.isolation) {
            case "READ_COMMITTED" -> Connection.TRANSACTION_READ_COMMITTED;
            case "REPEATABLE_READ" -> Connection.TRANSACTION_REPEATABLE_READ;
            default -> Connection.TRANSACTION_SERIALIZABLE;
          },
          isolation,
          store);
      if (!kind.autoCommit) {
        connection.rollback();
      }
    }
    assertEquals(0, pool.getHikariPoolMXBean().getActiveConnections(), store);
  }

  @Test
  void aFencePassesGrowingTokensOnly() throws Exception {
    stores.fence(5);
    stores.fence(5);
    stores.fence(7);
    assertThrows(FencedOff.class, () -> stores.fence(6));
  }
}
