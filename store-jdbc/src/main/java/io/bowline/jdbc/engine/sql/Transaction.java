// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/** An open transaction whose statements have a time limit. */
public final class Transaction {
  private final Connection connection;
  private final Dialect dialect;
  private final int seconds;

  /** A transaction whose statements may take {@link Transactions#QUERY_SECONDS}. */
  public Transaction(Connection connection, Dialect dialect) {
    this(connection, dialect, Transactions.QUERY_SECONDS);
  }

  /** A transaction whose statements may take this many seconds. */
  public Transaction(Connection connection, Dialect dialect, int seconds) {
    this.connection = connection;
    this.dialect = dialect;
    this.seconds = seconds;
  }

  public Dialect dialect() {
    return dialect;
  }

  /** Prepares a statement with the time limit. The caller closes it. */
  public PreparedStatement prepare(String sql) throws SQLException {
    return limited(connection.prepareStatement(sql));
  }

  /** Runs a statement with these parameters, and returns how many rows it changed. */
  public int update(String sql, Object... values) throws SQLException {
    try (PreparedStatement statement = prepare(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, values[i]);
      }
      return statement.executeUpdate();
    }
  }

  /** As {@link #prepare}, for an insert that returns generated keys. */
  public PreparedStatement prepareForKeys(String sql) throws SQLException {
    return limited(connection.prepareStatement(sql, Statement.RETURN_GENERATED_KEYS));
  }

  /** The database's time in milliseconds since 1970: not before the transaction began. */
  public long now() throws SQLException {
    try (PreparedStatement ask = prepare("select " + dialect.millis());
        ResultSet answer = ask.executeQuery()) {
      if (!answer.next()) {
        throw new IllegalStateException("The database returned no time");
      }
      return answer.getLong(1);
    }
  }

  /**
   * Has the commit wait for the disk, where the database could be set not to: numbers that ids are
   * generated from must survive a crash. Where possible the transaction also ends if this process
   * is paused, since all others wait for the row that it locks.
   */
  public void commitToDisk() throws SQLException {
    Optional<String> set = dialect.commitToDisk();
    if (set.isPresent()) {
      try (PreparedStatement statement = prepare(set.get())) {
        statement.execute();
      }
    }
  }

  private PreparedStatement limited(PreparedStatement statement) throws SQLException {
    try {
      return TimedStatement.of(connection, dialect, statement, seconds);
    } catch (SQLException e) {
      statement.close();
      throw e;
    }
  }
}
