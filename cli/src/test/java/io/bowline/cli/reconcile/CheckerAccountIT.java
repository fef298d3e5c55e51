// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.cli.Shell;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The account that a sender's team gives to a receiver's. */
final class CheckerAccountIT {
  @ParameterizedTest
  @EnumSource
  void itFindsALossAndReadsNoMessage(TestDatabase.Kind kind) throws SQLException {
    TestDatabase sender = new TestDatabase(kind);
    try (Shop shop = new Shop(Shop.newMemoryBroker(), sender, new TestDatabase(kind));
        HikariDataSource checker = createChecker(sender);
        JdbcInbox inbox =
            JdbcInbox.in(shop.receiver.pool, shop.group)
                .reconcileEvery(Duration.ofMillis(200))
                .reconcileWith(checker)
                .open()) {
      shop.open().startBilling().bill("a", "long".repeat(70)).lose("b");

      shop.start(shop.billing(), Shop.invoicing(inbox));

      Patience.until(
          "the loss is found",
          () -> shop.receiver.count("bowline_inbox_group where missing = 1") == 1);
      shop.stopBilling();
      assertEquals(
          List.of("b"), shop.receiver.run("select message_id from bowline_inbox_unsettled"));
      try (Connection connection = checker.getConnection()) {
        for (String table : List.of("bowline_outbox", "bowline_outbox_sent")) {
          assertThrows(
              SQLException.class,
              () -> TestDatabase.run(connection, "select message from " + table));
        }
      }
    }
  }

  private static HikariDataSource createChecker(TestDatabase sender) {
    String account = "c_" + sender.name;
    if (sender.kind == TestDatabase.Kind.POSTGRESQL) {
      sender.run("create user " + account + " password 'checks'");
      sender.run("grant usage on schema " + sender.name + " to " + account);
    } else {
      sender.run("create user " + account + " identified by 'checks'");
    }
    Shell.run("tables", "grants", "--checker", account).out().lines().forEach(sender::run);
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(sender.address.replaceAll("(?<=[?&])(user|password)=[^&]*&?", ""));
    pool.setUsername(account);
    pool.setPassword("checks");
    pool.setMinimumIdle(1);
    return pool;
  }
}
