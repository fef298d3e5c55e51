// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.driver;

import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Wrapper;
import java.util.List;
import java.util.Optional;

/** Recognizes the libraries between a store and its driver that restrict or rewrite its SQL. */
public final class JdbcMiddlewareDetector {
  private static final Optional<Class<?>> DRUID_CONNECTION_CLASS =
      JdbcCalls.findDriverClass("com.alibaba.druid.pool.DruidPooledConnection");

  /** The getters that lead from a connection of Druid to the class names of its filters. */
  private static final List<Method> DRUID_FILTER_GETTERS =
      DRUID_CONNECTION_CLASS.map(JdbcMiddlewareDetector::findDruidFilterGetters).orElse(List.of());

  private static final Optional<Class<?>> SHARDING_SPHERE_CONNECTION_CLASS =
      JdbcCalls.findDriverClass(
          "org.apache.shardingsphere.driver.jdbc.core.connection.ShardingSphereConnection");

  private JdbcMiddlewareDetector() {}

  /**
   * Whether the class path has ShardingSphere, which takes many seconds for its first connection.
   */
  public static boolean mayConnectSlowly() {
    return SHARDING_SPHERE_CONNECTION_CLASS.isPresent();
  }

  /**
   * Whether nothing but HikariCP stands between this connection and its driver. Another library may
   * read the SQL, or rely on seeing the call of {@code commit}.
   */
  public static boolean isTransparent(Connection connection) throws SQLException {
    String driver = unwrapHikari(connection).getClass().getName();
    return driver.startsWith("org.postgresql.") || driver.startsWith("org.mariadb.");
  }

  static Connection unwrapHikari(Connection connection) throws SQLException {
    return isOfHikari(connection) ? connection.unwrap(Connection.class) : connection;
  }

  public static boolean isOfHikari(Wrapper poolOrConnection) {
    return poolOrConnection.getClass().getName().startsWith("com.zaxxer.hikari.");
  }

  /** Whether this connection is one of ShardingSphere-JDBC. */
  public static boolean isShardingSphere(Connection connection) {
    return tryUnwrap(connection, SHARDING_SPHERE_CONNECTION_CLASS).isPresent();
  }

  /** Whether Druid's SQL firewall checks the statements of this connection. */
  public static boolean hasDruidSqlFirewall(Connection connection) {
    Object step = tryUnwrap(connection, DRUID_CONNECTION_CLASS).orElse(null);
    try {
      for (Method getter : DRUID_FILTER_GETTERS) {
        step = step == null ? null : getter.invoke(step);
      }
    } catch (ReflectiveOperationException _) {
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
    } catch (NoSuchMethodException | LinkageError _) {
      return List.of();
    }
  }

  private static Optional<Object> tryUnwrap(Connection connection, Optional<Class<?>> type) {
    if (type.isEmpty()) {
      return Optional.empty();
    }
    try {
      Connection unguarded = ConnectionWatch.targetOf(connection);
      return unguarded.isWrapperFor(type.get())
          ? Optional.ofNullable(unguarded.unwrap(type.get()))
          : Optional.empty();
    } catch (SQLException | RuntimeException _) {
      return Optional.empty();
    }
  }
}
