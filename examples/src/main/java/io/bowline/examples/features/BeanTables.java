// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import io.bowline.examples.support.Order;
import io.bowline.jdbc.JdbcSchema;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/**
 * The tables with the beans of users and with a row for each deduction. They have no constraint
 * that would prevent a second deduction, so that it would be visible.
 */
final class BeanTables {
  static final int INITIAL_BEANS = 1_000_000;

  private static final String CREATE_BEANS_TABLE =
      "create table if not exists beans ("
          + "run_id varchar(100) not null, user_name varchar(50) not null, beans integer not null,"
          + " primary key (run_id, user_name))";
  private static final String CREATE_DEDUCTED_TABLE =
      "create table if not exists deducted (run_id varchar(100) not null,"
          + " user_name varchar(50) not null, number integer not null, beans integer not null)";
  private static final String INSERT_DEDUCTION = "insert into deducted values (?, ?, ?, ?)";
  private static final String UPDATE_BALANCE =
      "update beans set beans = beans - ? where run_id = ? and user_name = ?";
  private static final String SELECT_DEDUCTIONS =
      "select user_name, number, beans from deducted where run_id = ?";
  private static final String COUNT_WRONG_BALANCES =
      "select count(*) from beans b where b.run_id = ? and b.beans <> ? - coalesce("
          + "(select sum(d.beans) from deducted d"
          + " where d.run_id = b.run_id and d.user_name = b.user_name), 0)";

  private final String runId;

  /**
   * @param runId separates the rows of this run from others
   */
  BeanTables(String runId) {
    this.runId = runId;
  }

  /** Creates the tables, also those of the inbox, and gives each user beans. */
  void createTablesAndUsers(DataSource database, int users) throws SQLException {
    JdbcSchema.of(database).create();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(CREATE_BEANS_TABLE);
      statement.execute(CREATE_DEDUCTED_TABLE);
      insertInitialBalances(connection, users);
    }
  }

  private void insertInitialBalances(Connection connection, int users) throws SQLException {
    try (PreparedStatement user =
        connection.prepareStatement("insert into beans values (?, ?, ?)")) {
      for (int i = 0; i < users; i++) {
        user.setString(1, runId);
        user.setString(2, Order.userName(i));
        user.setInt(3, INITIAL_BEANS);
        user.addBatch();
      }
      user.executeBatch();
    }
  }

  void deduct(Order order, Connection connection) throws SQLException {
    try (PreparedStatement note = connection.prepareStatement(INSERT_DEDUCTION);
        PreparedStatement deduct = connection.prepareStatement(UPDATE_BALANCE)) {
      note.setString(1, runId);
      note.setString(2, order.user());
      note.setInt(3, order.number());
      note.setInt(4, order.beans());
      note.executeUpdate();
      deduct.setInt(1, order.beans());
      deduct.setString(2, runId);
      deduct.setString(3, order.user());
      if (deduct.executeUpdate() != 1) {
        throw new IllegalArgumentException("No user has the name " + order.user());
      }
    }
  }

  /** All deductions; an order that was deducted twice is contained twice. */
  List<Order> readDeductions(DataSource database) throws SQLException {
    List<Order> orders = new ArrayList<>();
    try (Connection connection = database.getConnection();
        PreparedStatement select = connection.prepareStatement(SELECT_DEDUCTIONS)) {
      select.setString(1, runId);
      try (ResultSet row = select.executeQuery()) {
        while (row.next()) {
          orders.add(new Order(row.getString(1), row.getInt(2), row.getInt(3)));
        }
      }
    }
    return orders;
  }

  /** The number of users whose beans do not match their deductions. */
  int countWrongBalances(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection();
        PreparedStatement select = connection.prepareStatement(COUNT_WRONG_BALANCES)) {
      select.setString(1, runId);
      select.setInt(2, INITIAL_BEANS);
      try (ResultSet row = select.executeQuery()) {
        return row.next() ? row.getInt(1) : 0;
      }
    }
  }
}
