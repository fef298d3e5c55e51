// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.servers.BenchmarkDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * The business tables of the benchmarks, accounts and deductions, in a new database. Thread-safe.
 */
final class BenchmarkAccountTables {
  static final int ACCOUNTS = 10_000;
  private static final String DEDUCT_SQL = "update account set beans = beans - 1 where account = ?";
  private static final String INSERT_DEDUCTION_SQL =
      "insert into deduction (account, beans) values (?, 1)";

  private final String runId = UUID.randomUUID().toString().substring(0, 8);
  private final DataSource pool;

  /** Creates the tables. */
  BenchmarkAccountTables(BenchmarkDatabase database) throws SQLException {
    this.pool = database.dataSource();
    database.execute("create table account (account int primary key, beans bigint not null)");
    database.execute("create table deduction (account int not null, beans int not null)");
    try (Connection connection = pool.getConnection()) {
      connection.setAutoCommit(false);
      try (PreparedStatement open =
          connection.prepareStatement("insert into account values (?, 1000000)")) {
        for (int account = 0; account < ACCOUNTS; account++) {
          open.setInt(1, account);
          open.addBatch();
        }
        open.executeBatch();
      }
      connection.commit();
    }
  }

  /** A group name that is unique to this benchmark run. */
  String group() {
    return "bench-" + runId;
  }

  /** The account that a message changes. */
  static int accountOfMessage(long number) {
    return Math.floorMod(number * 7919, ACCOUNTS);
  }

  /** The business part of a transaction: an update and an insert. */
  void deduct(Connection connection, long messageNumber) throws SQLException {
    int account = accountOfMessage(messageNumber);
    try (PreparedStatement update = connection.prepareStatement(DEDUCT_SQL)) {
      update.setInt(1, account);
      update.executeUpdate();
    }
    try (PreparedStatement insert = connection.prepareStatement(INSERT_DEDUCTION_SQL)) {
      insert.setInt(1, account);
      insert.executeUpdate();
    }
  }

  /** The update and the insert for several messages, each as one JDBC batch. */
  void deductAll(Connection connection, List<Long> numbers) throws SQLException {
    for (String sql : List.of(DEDUCT_SQL, INSERT_DEDUCTION_SQL)) {
      try (PreparedStatement statement = connection.prepareStatement(sql)) {
        for (long number : numbers) {
          statement.setInt(1, accountOfMessage(number));
          statement.addBatch();
        }
        statement.executeBatch();
      }
    }
  }

  /** Deducts from the message's account in a transaction of its own. */
  void deductInTransaction(long messageNumber) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      connection.setAutoCommit(false);
      deduct(connection, messageNumber);
      connection.commit();
    }
  }
}
