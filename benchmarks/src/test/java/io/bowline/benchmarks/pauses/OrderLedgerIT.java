// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class OrderLedgerIT {
  @Test
  void missingDoubledAndReorderedEffectsAreFound() throws SQLException {
    try (OrderLedger ledger = new OrderLedger();
        Connection connection = DriverManager.getConnection(ledger.address());
        Statement statement = connection.createStatement()) {
      for (int id = 1; id <= 3; id++) {
        statement.execute("insert into orders values (" + id + ", 'anna', true)");
      }
      statement.execute("insert into invoices (order_id) values (2), (1), (1)");
      assertEquals(List.of("1 missing", "1 doubled", "1 out of order"), ledger.findViolations());

      statement.execute("truncate invoices; insert into invoices (order_id) values (1), (2), (3)");
      assertEquals(List.of(), ledger.findViolations());
    }
  }
}
