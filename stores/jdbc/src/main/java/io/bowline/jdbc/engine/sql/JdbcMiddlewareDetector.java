// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Recognizes the libraries between a store and its driver that restrict or rewrite its SQL. */
public final class JdbcMiddlewareDetector {
  private static final Optional<Class<?>> DRUID_CONNECTION_CLASS =
      Dialect.findDriverClass("com.alibaba.druid.pool.DruidPooledConnection");

  /** The getters that lead from a connection of Druid to the class names of its filters. */
  private static final List<Method> DRUID_FILTER_GETTERS =
      DRUID_CONNECTION_CLASS.map(JdbcMiddlewareDetector::findDruidFilterGetters).orElse(List.of());

  private static final Optional<Class<?>> SHARDING_SPHERE_CONNECTION_CLASS =
      Dialect.findDriverClass(
          "org.apache.shardingsphere.driver.jdbc.core.connection.ShardingSphereConnection");

  private static final String SHARDING_SPHERE_REFUSAL_MESSAGE =
      "it is reached through ShardingSphere-JDBC, which cannot run Bowline's statements, and whose"
          + " local transactions are not atomic across databases. Give Bowline, and the"
          + " transactions that append or handle messages, the data source of one physical"
          + " database";

  private static final String DRUID_FIREWALL_REFUSAL_MESSAGE =
      "Druid's filter wall rejects statements that Bowline needs on PostgreSQL. Remove that filter,"
          + " or set its options multi-statement-allow=true, none-base-statement-allow=true,"
          + " strict-syntax-check=false, function-check=false and"
          + " select-where-alway-true-check=false, which in Spring are below"
          + " spring.datasource.druid.filter.wall.config";

  private JdbcMiddlewareDetector() {}

  /**
   * Whether the class path has ShardingSphere, which takes many seconds for its first connection.
   */
  public static boolean mayConnectSlowly() {
    return SHARDING_SPHERE_CONNECTION_CLASS.isPresent();
  }

  /**
   * Checks a connection, without running a statement on it.
   *
   * @throws UnsafeDatabase if no store can work through it
   */
  public static void requireSupported(Connection connection) throws SQLException {
    if (tryUnwrap(connection, SHARDING_SPHERE_CONNECTION_CLASS).isPresent()) {
      throw UnsafeDatabase.refusalError(connection, List.of(SHARDING_SPHERE_REFUSAL_MESSAGE));
    }
    if (hasDruidSqlFirewall(connection)
        && Dialects.of(connection.getMetaData()) instanceof PostgresqlDialect
        && isRejectedByDruidFirewall(connection, Dialect.SET_READ_COMMITTED + "; select 1")) {
      throw UnsafeDatabase.refusalError(connection, List.of(DRUID_FIREWALL_REFUSAL_MESSAGE));
    }
  }

  private static boolean isRejectedByDruidFirewall(Connection connection, String sql)
      throws SQLException {
    try {
      connection.prepareStatement(sql).close();
      return false;
    } catch (SQLException failure) {
      if (failure.getSQLState() != null) {
        throw failure; // a failure with an SQL state comes from the driver, not from Druid
      }
      return true;
    }
  }

  /** Whether Druid's SQL firewall checks the statements of this connection. */
  static boolean hasDruidSqlFirewall(Connection connection) {
    Object step = tryUnwrap(connection, DRUID_CONNECTION_CLASS).orElse(null);
    try {
      for (Method getter : DRUID_FILTER_GETTERS) {
        step = step == null ? null : getter.invoke(step);
      }
    } catch (ReflectiveOperationException otherVersion) {
      return false; // Druid's firewall, if there is one, then rejects the statement itself
    }
    return step instanceof List<?> filters && filters.contains("com.alibaba.druid.wall.WallFilter");
  }

  /**
   * Finds the getters that lead from a Druid connection to its filters; empty for a version of
   * Druid that lacks one of them.
   */
  private static List<Method> findDruidFilterGetters(Class<?> connectionClass) {
    try {
      Method holder = connectionClass.getMethod("getConnectionHolder");
      Method pool = holder.getReturnType().getMethod("getDataSource");
      return List.of(holder, pool, pool.getReturnType().getMethod("getFilterClassNames"));
    } catch (NoSuchMethodException | LinkageError otherVersion) {
      return List.of();
    }
  }

  private static Optional<Object> tryUnwrap(Connection connection, Optional<Class<?>> type) {
    if (type.isEmpty()) {
      return Optional.empty();
    }
    try {
      Connection unguarded = GuardedConnection.withoutGuard(connection);
      return unguarded.isWrapperFor(type.get())
          ? Optional.ofNullable(unguarded.unwrap(type.get()))
          : Optional.empty();
    } catch (SQLException | RuntimeException hidden) {
      return Optional.empty();
    }
  }
}
