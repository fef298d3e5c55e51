// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * Puts a prefix before the names of Bowline's tables in every statement, so that a run never
 * touches the tables of a service. A schema of its own would need a session setting, which a pooler
 * would pass on to other clients.
 */
final class TablePrefixProxy {
  private static final Pattern TABLE_NAME_START =
      Pattern.compile("\\bbowline_", Pattern.CASE_INSENSITIVE);
  private static final Set<String> METHODS_TAKING_SQL =
      Set.of(
          "prepareStatement",
          "prepareCall",
          "execute",
          "executeQuery",
          "executeUpdate",
          "executeLargeUpdate",
          "addBatch");

  private static final Set<String> METHODS_TAKING_VALUE = Set.of("setString", "setObject");

  private TablePrefixProxy() {}

  static DataSource of(DataSource database, String prefix) {
    return renamingProxy(DataSource.class, database, prefix);
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private static <T> T renamingProxy(Class<T> type, Object target, String prefix) {
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (method.getName().equals("equals")) {
            return proxy == arguments[0];
          }
          boolean namesNoTable = false;
          if (METHODS_TAKING_SQL.contains(method.getName()) && arguments != null) {
            String sql = (String) arguments[0];
            arguments[0] = prefixTableNames(sql, prefix);
            namesNoTable = sql.equals(arguments[0]);
          } else if (METHODS_TAKING_VALUE.contains(method.getName())
              && arguments[1] instanceof String text) {
            arguments[1] = prefixTableNames(text, prefix);
          }
          try {
            Object result = method.invoke(target, arguments);
            Class<?> kind = method.getReturnType();
            // A prepared statement that names no table is wrapped too, since a query of the
            // database's catalogue passes the table name as a parameter.
            boolean getsNames =
                kind == Connection.class
                    || kind == Statement.class
                    || (kind == PreparedStatement.class && namesNoTable);
            return getsNames ? renamingProxy(kind, result, prefix) : result;
          } catch (InvocationTargetException failed) {
            throw Objects.requireNonNullElse(failed.getCause(), failed);
          }
        };
    return type.cast(
        Proxy.newProxyInstance(
            TablePrefixProxy.class.getClassLoader(), new Class<?>[] {type}, calls));
  }

  private static String prefixTableNames(String text, String prefix) {
    return TABLE_NAME_START.matcher(text).replaceAll(prefix + "$0");
  }
}
