// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.concurrent.Callable;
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
final class SchemaCreationIT {
  private static final int ROUNDS = Boolean.getBoolean("bowline.long") ? 10 : 1;
  private static final int INSTANCES = 4;
  private static final JdbcSchema.Table LAST = new JdbcSchema.Table("bowline_outbox_sent", "*");

  @ParameterizedTest
  @EnumSource
  void instancesThatStartTogetherAllGetTheTables(TestDatabases kind) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(INSTANCES);
    try {
      for (int round = 0; round < ROUNDS; round++) {
        Callable<Void> instance = instance(ReleasedTables.empty(kind));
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
        JdbcSchema.check(connection, Dialects.of(connection.getMetaData()), LAST);
      }
      return null;
    };
  }

  /** PostgreSQL reports this with the same error as a table that was created concurrently. */
  @Test
  void aTypeWithTheNameOfATableIsReported() throws SQLException {
    DataSource database = ReleasedTables.empty(TestDatabases.POSTGRESQL);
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
