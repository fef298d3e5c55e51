// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.StartAnswers;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The stores of one start inspect each database once. */
final class SharedInspectionTest {
  private static final RequiredTable TABLE = new RequiredTable("needed", "id");

  @AutoClose private final Connection complete = newDatabase();
  @AutoClose private final Connection empty = newDatabase();
  private Connection target = complete;

  private final DataSource routing =
      (DataSource)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {DataSource.class},
              (_, method, _) ->
                  switch (method.getName()) {
                    case "hashCode" -> 1;
                    case "equals" -> true;
                    default -> DriverManager.getConnection(target.getMetaData().getURL());
                  });

  SharedInspectionTest() throws SQLException {
    execute("create table needed (id int)");
    execute("set query_statistics true");
    execute("set optimize_reuse_results 0");
  }

  private static Connection newDatabase() throws SQLException {
    return DriverManager.getConnection("jdbc:h2:mem:" + UUID.randomUUID());
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = complete.createStatement()) {
      statement.execute(sql);
    }
  }

  private long countInspections() throws SQLException {
    return new Transaction(complete, Dialects.H2)
        .queryLong(
            "select execution_count from information_schema.query_statistics"
                + " where sql_statement = 'select id from needed where 1 = 0'");
  }

  private static void use(JdbcTransactionRunner store) {
    store.run("Asking for the time", Transaction::queryNowMillis);
  }

  private void openAndUse(RequiredTable table) {
    use(new JdbcTransactionRunner(routing, table));
  }

  @Test
  void oneStartInspectsOnceAndTheNextOneAgain() throws SQLException {
    for (int starts = 1; starts <= 2; starts++) {
      StartAnswers.shareDuring(() -> List.of(1, 2, 3).forEach(_ -> openAndUse(TABLE)));
      assertEquals(starts, countInspections());
    }
  }

  @Test
  void aStoreThatIsFirstUsedAfterTheStartInspectsByItself() throws SQLException {
    List<JdbcTransactionRunner> unused = new ArrayList<>();
    StartAnswers.shareDuring(() -> {
      openAndUse(TABLE);
      unused.add(new JdbcTransactionRunner(routing, TABLE));
    });
    execute("drop table needed");
    assertRefused("Table needed", () -> use(unused.getFirst()));
  }

  @Test
  void eachDatabaseOfARoutingDataSourceAndEachTableIsInspected() {
    StartAnswers.shareDuring(() -> {
      openAndUse(TABLE);
      assertRefused("Table other", () -> openAndUse(new RequiredTable("other", "id")));
      target = empty;
      assertRefused("Table needed", () -> openAndUse(TABLE));
      assertRefused("Table needed", () -> openAndUse(TABLE));
    });
  }

  private static void assertRefused(String start, Runnable use) {
    Exception refused = assertThrows(IllegalStateException.class, use::run);
    assertTrue(String.valueOf(refused.getMessage()).startsWith(start), refused::toString);
  }
}
