// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.spring.BowlineProperties;
import io.bowline.spring.engine.lifecycle.ShutdownTimeBudget;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A transaction at an address that is not known yet. */
final class RoutedDatabaseRegistryTest {
  @Test
  void aNewDatabaseIsFoundAlthoughItsFirstCheckFails() throws SQLException {
    AtomicBoolean failsOnce = new AtomicBoolean();
    DataSource south =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID()) {
          @Override
          public Connection getConnection() throws SQLException {
            if (failsOnce.getAndSet(false)) {
              throw new SQLException("No connection is free");
            }
            return super.getConnection();
          }
        };
    Map<String, DataSource> pools = new ConcurrentHashMap<>();
    try (Connection transaction = south.getConnection();
        RoutedDatabaseRegistry registry =
            new RoutedDatabaseRegistry(
                () -> pools,
                new BowlineTableCreator(BowlineProperties.CreateTables.NEVER, List.of()),
                Optional.empty(),
                new ShutdownTimeBudget(new StandardEnvironment()))) {
      DatabaseAddress address = DatabaseAddress.of(transaction);
      registry.afterPropertiesSet();
      failsOnce.set(true);
      pools.put("south", south);

      assertEquals(
          Optional.of("south"), registry.findOrAwaitByAddress(address).map(RoutedDatabase::name));
    }
  }
}
