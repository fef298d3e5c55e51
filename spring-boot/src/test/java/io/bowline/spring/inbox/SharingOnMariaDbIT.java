// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.jdbc.engine.deferred.CommitBlocker;
import io.bowline.spring.Shop;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** MariaDB cannot keep a listener from committing the records of other messages. */
final class SharingOnMariaDbIT {
  private final String address = Servers.mariaDb().address();

  @Test
  void theStartIsRefused() {
    String name = "sharing_" + UUID.randomUUID().toString().replace("-", "");
    new JdbcTemplate(new DriverManagerDataSource(address)).execute("create schema " + name);
    Shop shop =
        new Shop(false)
            .with(SharedTransactionsTest.Single.class)
            .property("spring.datasource.url", address.replaceFirst("(:\\d+/)\\w*", "$1" + name))
            .property("bowline.create-tables", "always")
            .property("bowline.listener.messages-per-transaction", "16");
    assertThatThrownBy(() -> shop.run(_ -> {}))
        .rootCause()
        .hasMessageContainingAll("messages-per-transaction=16", "MariaDB");
  }

  /** The database may have been down at the start. */
  @Test
  void eachSharedTransactionIsRefused() throws SQLException {
    try (Connection connection = DriverManager.getConnection(address)) {
      assertThatThrownBy(() -> CommitBlocker.blockCommits(connection))
          .hasMessageContainingAll("messages-per-transaction", "MariaDB");
    }
  }
}
