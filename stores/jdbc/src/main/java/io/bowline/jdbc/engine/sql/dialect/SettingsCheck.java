// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import io.bowline.jdbc.engine.sql.statement.StatementRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Finds the settings of one database under which Bowline cannot keep its promises, or does not find
 * its tables. Stateless.
 */
public abstract class SettingsCheck {
  /**
   * What is unsafe about this session and one table. If that table is safe, this fixes no snapshot
   * for later reads.
   */
  public List<UnsafeDatabaseSetting> findUnsafeSettingsWithoutSnapshot(
      StatementRunner session, String table) throws SQLException {
    return findUnsafeSettings(session);
  }

  /** What is unsafe about the settings of this session, and about Bowline's tables in it. */
  public List<UnsafeDatabaseSetting> findUnsafeSettings(StatementRunner session)
      throws SQLException {
    return List.of();
  }

  /** Changes what Bowline may change to make a database safe, when it creates the tables. */
  public void prepareDatabase(StatementRunner session) throws SQLException {}

  /** Changes what Bowline may change only while a transaction has not written anything. */
  public void prepareForApplicationWork(Connection connection, StatementRunner session)
      throws SQLException {}

  /** Whether the account may read what the server knows about the properties of tables. */
  public boolean canReadCatalog(StatementRunner session) throws SQLException {
    return true;
  }

  /** Why this session cannot write at READ COMMITTED, and what to do; empty if it can. */
  public Optional<String> findReadCommittedObstacle(StatementRunner session) throws SQLException {
    return Optional.empty();
  }

  /**
   * Why Druid's SQL firewall, which this connection has, keeps the stores from working, and what to
   * do; empty if it does not. Runs no statement.
   */
  public Optional<String> findFirewallObstacle(Connection connection) throws SQLException {
    return Optional.empty();
  }

  /** A query for the schemas that have the table which its parameter names, in their order. */
  public String schemasOfTableQuery() {
    return "select table_schema from information_schema.tables where table_name = ? order by 1";
  }

  /** What a user must do to reach a table in another schema, as a clause that says "its schema". */
  public abstract String adviceToReachSchema();

  /**
   * A query for Bowline's tables that another one of their name hides. It returns the schema that
   * is used, the hidden schema and the table. Empty if a session searches only one schema.
   */
  public Optional<String> hiddenTablesQuery() {
    return Optional.empty();
  }
}
