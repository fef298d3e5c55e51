// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.gap;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.testkit.GapStoreConformance;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;

/** What was completed, kept in a real database that is killed and frozen. */
final class PostgresGapStoreIT extends GapStoreConformance {
  @AutoClose private static BrokerServer server;
  @AutoClose private static HikariDataSource database;

  @BeforeAll
  static void startDatabase() throws SQLException {
    server = LocalPostgres.startNew("shared_preload_libraries=pg_stat_statements");
    database = TestDatabases.pool(server);
    database.setConnectionTimeout(10_000); // which a killed database costs in full, twice
    JdbcSchema.of(database).create();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("create extension pg_stat_statements");
    }
  }

  @Override
  protected GapStore open() {
    return JdbcGapStore.in(database);
  }

  @Override
  protected Optional<BrokerServer> server() {
    return Optional.of(server);
  }

  @Override
  protected OptionalLong reads() {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery(
                "select sum(shared_blks_hit + shared_blks_read) from pg_stat_statements")) {
      row.next();
      return OptionalLong.of(row.getLong(1));
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
  }
}
