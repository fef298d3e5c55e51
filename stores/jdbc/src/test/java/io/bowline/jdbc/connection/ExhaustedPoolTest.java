// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.id.BlockIds;
import io.bowline.id.BlockIdsBuilder;
import io.bowline.id.IdsUnavailable;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A caller holds the only connection of the pool that a store needs too. */
final class ExhaustedPoolTest {
  private static final String CURE = "a pool of its own";

  @AutoClose private final HikariDataSource pool = new HikariDataSource();
  private final Connection ofCaller;

  ExhaustedPoolTest() throws SQLException {
    pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
    pool.setMaximumPoolSize(1);
    pool.setConnectionTimeout(250); // a running pool reads this only every 30 s
    ofCaller = pool.getConnection();
  }

  @AfterEach
  void returnConnection() throws SQLException {
    ofCaller.close();
  }

  @Test
  void blockIdsNameTheCure() {
    BlockIdsBuilder ids =
        BlockIds.of(JdbcIdBlocks.counter(pool, "orders"))
            .prefix("shop-")
            .maxWait(Duration.ofMillis(1));

    String error = assertThrows(IdsUnavailable.class, ids::open).toString();

    assertTrue(error.contains(CURE), error);
  }

  @Test
  void locksNameTheCure() {
    try (KeyLock locks = LeasedLocks.in(JdbcLockLeases.in(pool, "balances"))) {
      String error =
          assertThrows(JdbcStoreException.class, () -> locks.take("anna", Duration.ZERO))
              .toString();

      assertTrue(error.contains(CURE), error);
    }
  }
}
