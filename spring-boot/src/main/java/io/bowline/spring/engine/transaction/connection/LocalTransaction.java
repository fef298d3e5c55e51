// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import java.sql.Connection;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The connection that a manager of JDBC, JPA or Hibernate has bound for its transaction.
 *
 * @param jpa null for a JDBC manager
 */
public record LocalTransaction(
    DataSource database, ConnectionHandle handle, @Nullable JpaCommitHook jpa) {
  /**
   * Describes the transaction that a manager has just begun. Returns null for other managers, and
   * for a JDBC manager that has taken over the connection of JPA.
   */
  public static @Nullable LocalTransaction of(Object manager) {
    DataSource database = findDatabaseOf(manager);
    if (database == null || SpringTransactionConnections.isJdbcTransactionInsideJpa(database)) {
      return null;
    }
    ConnectionHandle handle = findBoundHandle(database);
    return handle == null ? null : new LocalTransaction(database, handle, findJpaHook(manager));
  }

  /** The data source of a manager of JDBC, JPA or Hibernate; null for other managers. */
  public static @Nullable DataSource findDatabaseOf(Object manager) {
    if (manager instanceof DataSourceTransactionManager jdbc) {
      return jdbc.getDataSource();
    }
    JpaCommitHook jpa = findJpaHook(manager);
    return jpa == null ? null : jpa.database();
  }

  private static @Nullable JpaCommitHook findJpaHook(Object manager) {
    return SpringTransactionConnections.HAS_JPA ? JpaCommitHook.of(manager) : null;
  }

  /** Whether the thread's statements in this database go to this transaction. */
  public boolean isBoundTo(DataSource source) {
    return handle.equals(findBoundHandle(source));
  }

  private static @Nullable ConnectionHandle findBoundHandle(DataSource database) {
    return TransactionSynchronizationManager.getResource(database)
            instanceof ConnectionHolder holder
        ? holder.getConnectionHandle()
        : null;
  }

  public Connection connection() {
    return handle.getConnection();
  }
}
