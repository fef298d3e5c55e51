// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.gap.GapStore;
import io.bowline.testkit.GapStoreConformance;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** What was completed, kept in a real database that is killed and frozen. */
@Tag("long")
final class MariaDbGapStoreIT extends GapStoreConformance {
  private static BrokerServer server;
  private static HikariDataSource database;

  @BeforeAll
  static void startDatabase() {
    server = LocalMariaDb.startNew();
    database = TestDatabases.pool(server);
    database.setConnectionTimeout(10_000); // which a killed database costs in full, twice
    JdbcSchema.of(database).create();
  }

  @AfterAll
  static void closeDatabase() {
    database.close();
    server.close();
  }

  @Override
  protected GapStore open() {
    return JdbcGapStore.in(database);
  }

  @Override
  protected Optional<BrokerServer> server() {
    return Optional.of(server);
  }
}
