// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.spring.Shop;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** {@code messages-per-transaction} on PostgreSQL with Spring's transaction manager for JDBC. */
final class SharingWithoutJpaIT {
  @Test
  void messagesShareATransactionOfJdbc() {
    String address = Servers.postgres().address();
    String name = "sharing_" + UUID.randomUUID().toString().replace("-", "");
    new JdbcTemplate(new DriverManagerDataSource(address)).execute("create schema " + name);
    Shop shop =
        new Shop(false)
            .property("spring.datasource.url", address + "&currentSchema=" + name)
            .property("bowline.create-tables", "always")
            .property("bowline.listener.messages-per-transaction", "16");

    List<Object> transactions = SharedTransactionsTest.handleBacklog(shop);

    assertThat(transactions).hasSize(3).containsOnly(transactions.getFirst());
  }
}
