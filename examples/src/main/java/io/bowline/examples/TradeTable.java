// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.jdbc.JdbcSchema;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/** The table of trades, in the same database as the outbox. */
final class TradeTable {
  private static final String CREATE_TRADES_TABLE =
      "create table if not exists trades (run_id varchar(100) not null,"
          + " user_name varchar(50) not null, number integer not null, beans integer not null)";
  private static final String INSERT = "insert into trades values (?, ?, ?, ?)";

  private final String runId;

  /**
   * @param runId separates the rows of this run from others
   */
  TradeTable(String runId) {
    this.runId = runId;
  }

  /** Creates the table, and those of the outbox. */
  static void createTables(DataSource database) throws SQLException {
    JdbcSchema.of(database).create();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(CREATE_TRADES_TABLE);
    }
  }

  void insert(Order order, Connection connection) throws SQLException {
    try (PreparedStatement row = connection.prepareStatement(INSERT)) {
      row.setString(1, runId);
      row.setString(2, order.user());
      row.setInt(3, order.number());
      row.setInt(4, order.beans());
      row.executeUpdate();
    }
  }
}
