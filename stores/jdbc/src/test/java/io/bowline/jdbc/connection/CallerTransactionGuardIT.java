// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/** Data sources that return the connection of the caller's transaction. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class CallerTransactionGuardIT {
  private final DataSource database;
  private final String table = "trade_" + UUID.randomUUID().toString().replace('-', '_');

  CallerTransactionGuardIT(TestDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @BeforeEach
  void makeTable() throws SQLException {
    try (Connection connection = database.getConnection()) {
      run(connection, "create table " + table + " (id integer)");
    }
  }

  private static void run(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private int trades(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select count(*) from " + table)) {
      assertTrue(row.next());
      return row.getInt(1);
    }
  }

  /** Every caller gets the same connection, and does not close it. */
  private static DataSource joining(Connection callers) {
    ClassLoader loader = CallerTransactionGuardIT.class.getClassLoader();
    Connection shared =
        (Connection)
            Proxy.newProxyInstance(
                loader,
                new Class<?>[] {Connection.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("close")) {
                    return null;
                  }
                  try {
                    return method.invoke(callers, arguments);
                  } catch (InvocationTargetException failure) {
                    throw failure.getCause();
                  }
                });
    return (DataSource)
        Proxy.newProxyInstance(loader, new Class<?>[] {DataSource.class}, (_, _, _) -> shared);
  }

  @Test
  void noStoreCommitsOrRollsBackWhatItsCallerDid() throws Exception {
    try (Connection callers = database.getConnection()) {
      callers.setAutoCommit(false);
      run(callers, "insert into " + table + " values (1)");
      for (var use : new AllStores(joining(callers)).uses().entrySet()) {
        Exception refused = assertThrows(Exception.class, () -> use.getValue().run());
        String said = String.valueOf(refused.getMessage());
        assertTrue(said.contains("a transaction is open already"), use.getKey() + ": " + refused);
        assertEquals(1, trades(callers), use.getKey());
      }
      assertThrows(IllegalStateException.class, () -> JdbcSchema.of(joining(callers)).create());
      assertFalse(callers.getAutoCommit());
      callers.rollback();
      assertEquals(0, trades(callers));
      callers.rollback();
    }
  }

  @Test
  void aTransactionThatOnlyLockedARowIsDetected() throws Exception {
    try (Connection callers = database.getConnection()) {
      run(callers, "insert into " + table + " values (1)");
      callers.setAutoCommit(false);
      run(callers, "select * from " + table + " for update");
      for (var use : new AllStores(joining(callers)).uses().entrySet()) {
        Exception refused = assertThrows(Exception.class, () -> use.getValue().run());
        String said = String.valueOf(refused.getMessage());
        assertTrue(said.contains("a transaction is open already"), use.getKey() + ": " + refused);
      }
      callers.rollback();
    }
  }

  @Test
  void inATransactionOfSpringEachStoreHasOneOfItsOwn() {
    TransactionTemplate spring =
        new TransactionTemplate(new DataSourceTransactionManager(database));
    DataSource joining = new TransactionAwareDataSourceProxy(database);
    spring.executeWithoutResult(status -> {
      Connection callers = DataSourceUtils.getConnection(database);
      try {
        run(callers, "insert into " + table + " values (1)");
        for (AllStores.Use use : new AllStores(joining).uses().values()) {
          use.run();
        }
        assertEquals(1, trades(callers));
      } catch (Exception failure) {
        throw new AssertionError(failure);
      } finally {
        DataSourceUtils.releaseConnection(callers, database);
      }
      status.setRollbackOnly();
    });
    spring.executeWithoutResult(_ -> {
      Connection callers = DataSourceUtils.getConnection(database);
      try {
        assertEquals(0, trades(callers));
      } catch (SQLException failure) {
        throw new AssertionError(failure);
      } finally {
        DataSourceUtils.releaseConnection(callers, database);
      }
    });
  }
}
