// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A schema or database of its own on a shared server, with Bowline's tables. */
final class TestDatabase implements AutoCloseable {
  final String name = "t" + UUID.randomUUID().toString().replace("-", "").substring(0, 16);
  final Kind kind;
  final String address;
  final HikariDataSource pool = new HikariDataSource();

  enum Kind {
    POSTGRESQL,
    MARIADB
  }

  TestDatabase(Kind kind) {
    this.kind = kind;
    boolean postgres = kind == Kind.POSTGRESQL;
    String server = (postgres ? Servers.postgres() : Servers.mariaDb()).address();
    try (Connection connection = DriverManager.getConnection(server)) {
      run(connection, "create schema " + name);
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
    address =
        postgres
            ? server + "&currentSchema=" + name
            : server.replaceFirst("/\\w+\\?", "/" + name + "?");
    pool.setJdbcUrl(address);
    pool.setMinimumIdle(1);
    pool.setMaximumPoolSize(12);
    JdbcSchema.of(pool).create();
  }

  /** Runs a statement, and returns the first column of its rows, if it has any. */
  List<String> run(String sql, Object... values) {
    try (Connection connection = pool.getConnection()) {
      return run(connection, sql, values);
    } catch (SQLException failure) {
      throw new IllegalStateException(sql, failure);
    }
  }

  static List<String> run(Connection connection, String sql, Object... values) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, values[i]);
      }
      List<String> column = new ArrayList<>();
      if (statement.execute()) {
        try (ResultSet rows = statement.getResultSet()) {
          while (rows.next()) {
            column.add(rows.getString(1));
          }
        }
      }
      return column;
    }
  }

  long count(String tableAndCondition, Object... values) {
    return Long.parseLong(run("select count(*) from " + tableAndCondition, values).getFirst());
  }

  @Override
  public void close() {
    pool.close();
  }
}
