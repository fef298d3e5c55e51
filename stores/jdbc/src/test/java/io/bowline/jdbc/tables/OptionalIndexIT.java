// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.OptionalIndex;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** How a store suggests an index that its table lacks. */
final class OptionalIndexIT {
  @ParameterizedTest
  @EnumSource(TestDatabases.class)
  void onlyAMissingIndexIsSuggestedAndOnlyOnce(TestDatabases kind) throws SQLException {
    DataSource database = kind.empty();
    JdbcSchema.of(database).only("inbox").create();
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);
    String cost = "it is slow on " + kind;
    OptionalIndex present = new OptionalIndex("bowline_inbox_old", "bowline_inbox", cost);
    OptionalIndex missing = new OptionalIndex("bowline_inbox_new", "bowline_inbox", cost);
    assertTrue(transactions.run("Looking", present::exists));
    assertFalse(transactions.run("Looking", missing::exists));
    try (Warnings warnings = new Warnings(OptionalIndex.class)) {
      for (OptionalIndex index : List.of(present, missing, missing)) {
        transactions.run(
            "Suggesting",
            transaction -> {
              index.warnOnceIfMissing(transaction);
              return true;
            });
      }
      assertEquals(1, warnings.count(cost));
      assertTrue(warnings.contain(cost + ". To add it, run bowline/index-inbox-new-"));
    }
  }
}
