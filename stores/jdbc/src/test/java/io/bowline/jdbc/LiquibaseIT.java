// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.engine.sql.Dialect;
import java.sql.Connection;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The changelog in the jar. */
final class LiquibaseIT {
  /** Liquibase would report its use to its makers. */
  @BeforeAll
  static void stayOffline() {
    System.setProperty("liquibase.analytics.enabled", "false");
  }

  @ParameterizedTest
  @EnumSource
  void itCreatesTheTablesOfAllStores(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    migrate(kind, database);

    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(database);
      pool.setMaximumPoolSize(2);
      new AllStores(pool).useAll();
    }
  }

  private static void migrate(TestDatabases kind, DataSource database) throws Exception {
    Connection connection = database.getConnection();
    if (kind == TestDatabases.MARIADB) { // the stores would refuse such tables
      Dialect.execute(connection, "set default_storage_engine = MyISAM");
    }
    try (Liquibase liquibase =
        new Liquibase(
            "bowline/liquibase.xml",
            new ClassLoaderResourceAccessor(),
            new JdbcConnection(connection))) {
      liquibase.update();
    }
  }
}
