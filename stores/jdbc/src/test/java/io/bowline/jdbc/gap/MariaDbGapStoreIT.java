// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.gap;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.testkit.GapStoreConformance;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** What was completed, kept in a real database that is killed and frozen. */
@Tag("long")
final class MariaDbGapStoreIT extends GapStoreConformance {
  @AutoClose private static BrokerServer server;
  @AutoClose private static HikariDataSource database;

  @BeforeAll
  static void startDatabase() {
    server = LocalMariaDb.startNew();
    database = TestDatabases.pool(server);
    database.setConnectionTimeout(10_000); // which a killed database costs in full, twice
    JdbcSchema.of(database).create();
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
        ResultSet row = statement.executeQuery("show global status like 'Handler_read%'")) {
      long rows = 0;
      while (row.next()) {
        rows += row.getLong(2);
      }
      return OptionalLong.of(rows);
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
  }
}
