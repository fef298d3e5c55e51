// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/** A database server of its own, with Bowline's tables and a connection pool. Thread-safe. */
public final class BenchmarkDatabase implements AutoCloseable {
  private final BrokerServer server;
  private final HikariDataSource pool;

  /**
   * Opens a pool to a started server and creates Bowline's tables. Closing this object stops the
   * server.
   */
  public BenchmarkDatabase(BrokerServer server, int connections) {
    this.server = server;
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(server.address());
    config.setMaximumPoolSize(connections);
    config.setTransactionIsolation("TRANSACTION_READ_COMMITTED"); // as stores.md advises
    this.pool = new HikariDataSource(config);
    JdbcSchema.of(pool).create();
  }

  /** A PostgreSQL that waits for its disk at each commit, with default memory settings. */
  public static BenchmarkDatabase startDurablePostgres(int connections) {
    return new BenchmarkDatabase(
        LocalPostgres.startNew("fsync=on", "shared_buffers=128MB", "max_wal_size=4GB"),
        connections);
  }

  /** A MariaDB that waits for its disk at each commit. */
  public static BenchmarkDatabase startDurableMariaDb(int connections) {
    return new BenchmarkDatabase(
        LocalMariaDb.startNew(
            "--innodb-flush-log-at-trx-commit=1", "--innodb-buffer-pool-size=128M"),
        connections);
  }

  public boolean isMariaDb() {
    return address().startsWith("jdbc:mariadb");
  }

  public String address() {
    return server.address();
  }

  public DataSource dataSource() {
    return pool;
  }

  /** Runs a statement with these parameters. */
  public void execute(String sql, Object... parameters) throws SQLException {
    try (Connection connection = pool.getConnection();
        PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < parameters.length; i++) {
        statement.setObject(i + 1, parameters[i]);
      }
      statement.execute();
    }
  }

  /** The number that a query returns; 0 if it returns no row. */
  public long queryNumber(String query) throws SQLException {
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      return row.next() ? row.getLong(1) : 0;
    }
  }

  /** Cleans up PostgreSQL after earlier measurements, so that they do not affect later ones. */
  public void vacuumAndCheckpoint() throws SQLException {
    execute("vacuum analyze");
    execute("checkpoint");
  }

  @Override
  public void close() {
    pool.close();
    server.close();
  }
}
