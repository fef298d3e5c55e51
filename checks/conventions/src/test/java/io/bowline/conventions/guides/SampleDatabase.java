// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A new database with Bowline's tables, and those in which the samples leave their effects. */
record SampleDatabase(String address) {
  enum Kind {
    POSTGRESQL,
    MARIADB
  }

  static SampleDatabase create(Kind kind) throws SQLException {
    String name = "guides_" + UUID.randomUUID().toString().replace('-', '_');
    String server = (kind == Kind.POSTGRESQL ? Servers.postgres() : Servers.mariaDb()).address();
    try (Connection connection = DriverManager.getConnection(server)) {
      sqlOn(connection).execute("create schema " + name);
    }
    SampleDatabase database =
        new SampleDatabase(
            kind == Kind.POSTGRESQL
                ? server + "&currentSchema=" + name
                : server.replaceFirst("(//[^/]+/)[^?]*", "$1" + name));
    try (HikariDataSource pool = database.openPool(1)) {
      JdbcSchema.of(pool).create();
      // No constraint prevents a second effect, so that it would be seen.
      new JdbcTemplate(pool)
          .batchUpdate(
              "create table effects (id serial, sample varchar(40), body varchar(100))",
              "create table invoices (id varchar(100), cents bigint)",
              "create table balances (name varchar(40) primary key, cents bigint)",
              "insert into balances values ('anna', 0), ('ben', 0)");
    }
    return database;
  }

  HikariDataSource openPool(int connections) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(address);
    pool.setMaximumPoolSize(connections);
    pool.setMinimumIdle(1);
    return pool;
  }

  static JdbcTemplate sqlOn(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
  }

  static void recordEffect(Connection connection, String sample, String body) {
    sqlOn(connection).update("insert into effects (sample, body) values (?, ?)", sample, body);
  }

  static long readBalance(JdbcTemplate sql, String name) {
    return Objects.requireNonNull(
        sql.queryForObject("select cents from balances where name = ?", Long.class, name));
  }
}
