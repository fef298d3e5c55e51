// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Creating the tables in an empty database that others use at the same time. */
public final class SchemaCreationIT {
  private static final int ROUNDS = Boolean.getBoolean("bowline.long") ? 10 : 1;
  private static final int INSTANCES = 4;
  private static final RequiredTable LAST = new RequiredTable("bowline_outbox_sent", "*");

  @ParameterizedTest
  @EnumSource
  void instancesThatStartTogetherAllGetTheTables(TestDatabases kind) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(INSTANCES);
    try {
      for (int round = 0; round < ROUNDS; round++) {
        Callable<Void> instance = instance(kind.empty());
        var instances = Collections.nCopies(INSTANCES, instance);
        for (Future<Void> started :
            threads.invokeAll(instances, Patience.limit().toSeconds(), TimeUnit.SECONDS)) {
          started.get();
        }
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private static Callable<Void> instance(DataSource database) {
    CyclicBarrier together = new CyclicBarrier(INSTANCES);
    return () -> {
      try (Connection connection = database.getConnection()) {
        together.await();
        JdbcSchema.of(database).create();
        LAST.requireReadable(connection, Dialects.of(connection.getMetaData()));
      }
      return null;
    };
  }

  /** The transaction stays open, so a statement that needed its table would never succeed. */
  @ParameterizedTest
  @EnumSource
  void theSchemaRunsAgainBesideAnOpenTransaction(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    JdbcSchema.of(database).create();
    try (Connection open = database.getConnection();
        Connection migration = database.getConnection();
        Statement statement = migration.createStatement()) {
      Dialect dialect = Dialects.of(open.getMetaData());
      writeToEachTable(database, open, dialect);
      statement.setQueryTimeout((int) Patience.limit().toSeconds());
      for (String sql : JdbcSchema.splitStatements(JdbcSchema.ddl(dialect))) {
        statement.execute(sql);
      }
      JdbcSchema.of(database).create();
      open.rollback();
    }
  }

  public static void writeToEachTable(DataSource database, Connection open, Dialect dialect)
      throws SQLException {
    open.setAutoCommit(false);
    JdbcOutbox.in(database, "shop").append(open, Message.to("orders").key("import"));
    for (String sql : SqlScript.definitions(dialect)) {
      if (sql.startsWith("create table")) {
        JdbcCalls.execute(open, "delete from " + sql.split(" ", 7)[5]);
      }
    }
  }

  @Test
  void aMissingIndexLetsWritersPassWhileItWaitsForItsTable() throws Exception {
    DataSource database = TestDatabases.POSTGRESQL.empty();
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
    try (Connection open = database.getConnection();
        Connection watch = database.getConnection()) {
      JdbcCalls.execute(watch, "drop index bowline_outbox_next");
      open.setAutoCommit(false);
      outbox.append(open, Message.to("orders").key("import"));
      CompletableFuture<Void> schema = CompletableFuture.runAsync(JdbcSchema.of(database)::create);
      String waits =
          "select count(*) > 0 from pg_locks where not granted"
              + " and relation = to_regclass('bowline_outbox')";
      Patience.until(
          "it waits", TestDatabases.holds(() -> TestDatabases.queryBoolean(watch, waits)));
      outbox.inTransaction(other -> outbox.append(other, Message.to("orders").key("user-7")));
      open.commit();
      schema.get(Patience.limit().toSeconds(), TimeUnit.SECONDS);
      assertTrue(
          TestDatabases.queryBoolean(
              watch, "select to_regclass('bowline_outbox_next') is not null"));
    }
  }

  /** PostgreSQL reports this with the same error as a table that was created concurrently. */
  @Test
  void aTypeWithTheNameOfATableIsReported() throws SQLException {
    DataSource database = TestDatabases.POSTGRESQL.empty();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("create type bowline_gap_lane as enum ('taken')");
    }
    JdbcStoreException failure =
        assertThrows(JdbcStoreException.class, JdbcSchema.of(database)::create);
    assertTrue(
        String.valueOf(failure.getMessage()).contains("bowline_gap_lane"), failure::toString);
  }
}
