// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.message.Received;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * The business tables of the benchmarks, accounts and deductions, in a new database. Thread-safe.
 */
public final class BenchmarkAccountTables {
  static final int ACCOUNTS = 10_000;
  private static final byte[] BODY = new byte[100];
  private static final String DEDUCT_SQL = "update account set beans = beans - 1 where account = ?";
  private static final String SELECT_BALANCE_SQL = "select beans from account where account = ?";
  private static final String INSERT_DEDUCTION_SQL =
      "insert into deduction (account, beans) values (?, 1)";

  private final String runId = UUID.randomUUID().toString().substring(0, 8);
  private final int selectsPerTransaction;
  private final DataSource pool;

  /**
   * Creates the tables.
   *
   * @param selectsPerTransaction the number of additional selects in a transaction
   */
  public BenchmarkAccountTables(BenchmarkDatabase database, int selectsPerTransaction)
      throws SQLException {
    this.selectsPerTransaction = selectsPerTransaction;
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
  public String group() {
    return "bench-" + runId;
  }

  /** A message of 100 bytes. */
  Received message(long number) {
    Received.Origin origin =
        new Received.Origin("bench.deduct", 0, Long.toString(number), runId + "-" + number);
    return Received.of(origin, null, Map.of(), BODY);
  }

  /** The account that a message changes. */
  static int accountOfMessage(long number) {
    return Math.floorMod(number * 7919, ACCOUNTS);
  }

  /** The business part of a transaction: reads, an update and an insert. */
  public void deduct(Connection connection, long messageNumber) throws SQLException {
    int account = accountOfMessage(messageNumber);
    for (int i = 0; i < selectsPerTransaction; i++) {
      selectBalance(connection, Math.floorMod(account + i, ACCOUNTS));
    }
    try (PreparedStatement update = connection.prepareStatement(DEDUCT_SQL)) {
      update.setInt(1, account);
      update.executeUpdate();
    }
    try (PreparedStatement insert = connection.prepareStatement(INSERT_DEDUCTION_SQL)) {
      insert.setInt(1, account);
      insert.executeUpdate();
    }
  }

  /** Runs the business statements for a message that {@link #message} has created. */
  void deduct(Received message, Connection connection) throws SQLException {
    deduct(connection, Long.parseLong(message.origin().position()));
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

  private void selectBalance(Connection connection, int account) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(SELECT_BALANCE_SQL)) {
      select.setInt(1, account);
      try (ResultSet row = select.executeQuery()) {
        if (!row.next()) {
          throw new IllegalStateException("No account " + account);
        }
      }
    }
  }

  /** Deducts from the message's account in a transaction of its own. */
  public void deductInTransaction(long messageNumber) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      connection.setAutoCommit(false);
      deduct(connection, messageNumber);
      connection.commit();
    }
  }
}
