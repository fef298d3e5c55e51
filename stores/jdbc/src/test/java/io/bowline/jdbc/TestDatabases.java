// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import com.alibaba.druid.filter.stat.StatFilter;
import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.wall.WallConfig;
import com.alibaba.druid.wall.WallFilter;
import com.alibaba.druid.wall.spi.MySqlWallProvider;
import com.alibaba.druid.wall.spi.PGWallProvider;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;

/** Databases for tests. */
public enum TestDatabases {
  POSTGRESQL,
  MARIADB,
  H2;

  private static final Map<TestDatabases, DataSource> POOLS = new ConcurrentHashMap<>();

  public static final RequiredTable LANES =
      new RequiredTable("bowline_gap_lane", "lane_key, claim");

  /** The servers under which whole processes are killed: MariaDB in the long tier only. */
  static Stream<TestDatabases> toBreak() {
    return Boolean.getBoolean("bowline.long")
        ? Stream.of(POSTGRESQL, MARIADB)
        : Stream.of(POSTGRESQL);
  }

  /** All databases in the long tier, and otherwise PostgreSQL. */
  static Stream<TestDatabases> forSlowTests() {
    return Boolean.getBoolean("bowline.long") ? Stream.of(values()) : Stream.of(POSTGRESQL);
  }

  /** A source without a pool: each connection is a new one. */
  public DataSource source() {
    return this == H2 ? h2() : source(server());
  }

  /** A database without tables, which no other test uses. */
  public DataSource empty() throws SQLException {
    String name = "own_" + UUID.randomUUID().toString().replace('-', '_');
    return switch (this) {
      case H2 -> h2();
      case POSTGRESQL -> {
        run("create schema " + name);
        yield new UrlDataSource(server().address() + "&currentSchema=" + name);
      }
      case MARIADB -> {
        run("create database " + name);
        yield new UrlDataSource(server().address().replaceFirst("(//[^/]+/)[^?]*", "$1" + name));
      }
    };
  }

  private void run(String sql) throws SQLException {
    try (Connection connection = source().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** How many statements of the whole server wait for a lock. */
  public int lockWaits(Connection watch) throws SQLException {
    String waiting =
        switch (this) {
          case POSTGRESQL -> "select count(*) from pg_locks where not granted";
          case MARIADB -> "show global status like 'Innodb_row_lock_current_waits'";
          case H2 -> "select count(blocker_id) from information_schema.sessions";
        };
    try (Statement statement = watch.createStatement();
        ResultSet row = statement.executeQuery(waiting)) {
      row.next();
      return row.getInt(row.getMetaData().getColumnCount());
    }
  }

  /** The server that all tests of this JVM share. */
  public BrokerServer server() {
    return switch (this) {
      case POSTGRESQL -> Servers.postgres();
      case MARIADB -> Servers.mariaDb();
      case H2 -> throw new IllegalStateException("H2 runs in the JVM of the test");
    };
  }

  /**
   * Connections from a pool that all tests of this JVM share, for those that break no connection:
   * PostgreSQL starts a process for each new one.
   */
  public DataSource pooled() {
    return this == H2 ? source() : POOLS.computeIfAbsent(this, TestDatabases::sharedPool);
  }

  /** With {@code -Dbowline.druid=true}, it is behind Druid's wall. */
  private static DataSource sharedPool(TestDatabases kind) {
    return Boolean.getBoolean("bowline.druid")
        ? kind.behindWall(kind.documentedWall())
        : pool(kind.server().address(), 60);
  }

  /** The defaults of Druid's wall, and on PostgreSQL the options that Bowline asks for. */
  public WallConfig documentedWall() {
    if (this == MARIADB) {
      return new WallConfig(MySqlWallProvider.DEFAULT_CONFIG_DIR);
    }
    WallConfig options = new WallConfig(PGWallProvider.DEFAULT_CONFIG_DIR);
    options.setMultiStatementAllow(true);
    options.setNoneBaseStatementAllow(true);
    options.setStrictSyntaxCheck(false);
    options.setFunctionCheck(false);
    options.setSelectWhereAlwayTrueCheck(false);
    return options;
  }

  /** A pool of Druid with the filters {@code stat} and {@code wall}; the caller closes it. */
  public DruidDataSource behindWall(WallConfig options) {
    WallFilter wall = new WallFilter();
    wall.setConfig(options);
    wall.setLogViolation(true);
    DruidDataSource pool = new DruidDataSource();
    pool.setUrl(server().address());
    pool.setMaxActive(60);
    pool.setValidationQuery("select 1");
    pool.setProxyFilters(List.of(new StatFilter(), wall));
    return pool;
  }

  public static DataSource source(BrokerServer server) {
    return new UrlDataSource(server.address());
  }

  /** A condition that may fail by a checked exception, which fails the test. */
  public static BooleanSupplier holds(Callable<Boolean> condition) {
    return () -> {
      try {
        return condition.call();
      } catch (RuntimeException e) {
        throw e;
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    };
  }

  /** A pool as services have it; the caller closes it. */
  public static HikariDataSource pool(BrokerServer server) {
    return pool(server.address(), 8);
  }

  public static HikariDataSource pool(String address, int connections) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(address);
    config.setMaximumPoolSize(connections);
    config.setMinimumIdle(1);
    config.setConnectionTimeout(30_000);
    config.setInitializationFailTimeout(-1);
    return new HikariDataSource(config);
  }

  /** A new empty database in memory, which lives as long as somebody has it open, and longer. */
  public static JdbcDataSource h2() {
    JdbcDataSource source = new JdbcDataSource();
    source.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    return source;
  }

  /** Runs a query for one boolean; false if it returns no row. */
  public static boolean queryBoolean(Connection connection, String query) throws SQLException {
    return new Transaction(connection, Dialects.of(connection.getMetaData()))
        .queryFirst(query, row -> row.getBoolean(1))
        .orElse(false);
  }
}
