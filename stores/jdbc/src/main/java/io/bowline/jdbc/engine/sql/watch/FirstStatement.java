// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.temporal.Temporal;
import java.util.Calendar;
import java.util.Date;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A statement that was prepared while an opening was staged. If it only gets plain values and is
 * then executed, it can run at the end of the opening's script. Any other call sends the opening
 * first.
 */
public final class FirstStatement {
  /** A driver limits the parameters of the whole script. */
  private static final int MAX_PARAMETERS = 1_000;

  private final ConnectionWatch watch;
  private final StagedOpening opening;
  private final PreparedStatement target;
  private final String sql;
  private final boolean overtakesStagedWrite;
  private final Map<Integer, Setter> settersByIndex = new HashMap<>();
  private String execution = "";

  /** The script that has run this statement; null once the statement has run by itself. */
  private volatile @Nullable PreparedStatement script;

  private @Nullable ResultSet rows;
  private long count = -1;
  private @Nullable SQLException failure;

  private record Setter(Method method, @Nullable Object[] arguments) {}

  FirstStatement(
      ConnectionWatch watch, StagedOpening opening, String sql, boolean overtakesStagedWrite)
      throws SQLException {
    this.watch = watch;
    this.opening = opening;
    this.target = watch.target().prepareStatement(sql);
    this.sql = sql;
    this.overtakesStagedWrite = overtakesStagedWrite;
  }

  /** Takes the place of the driver's statement, and itself sends what must precede a call. */
  PreparedStatement createProxy() {
    return (PreparedStatement)
        Proxy.newProxyInstance(
            FirstStatement.class.getClassLoader(),
            new Class<?>[] {PreparedStatement.class},
            (_, method, arguments) -> answer(method, arguments));
  }

  public String sql() {
    return sql;
  }

  /** Whether the call that executes it expects this kind of result. */
  public boolean accepts(boolean returnsRows) {
    return execution.equals("execute") || execution.equals("executeQuery") == returnsRows;
  }

  /** Prepares a script that ends with this statement, behind so many other parameters. */
  public PreparedStatement prepareScript(String text, int offset) throws SQLException {
    PreparedStatement prepared = watch.target().prepareStatement(text);
    script = prepared;
    for (Map.Entry<Integer, Setter> setter : settersByIndex.entrySet()) {
      setter.getValue().arguments[0] = setter.getKey() + offset;
      var _ = call(prepared, setter.getValue().method, setter.getValue().arguments);
    }
    return prepared;
  }

  /** Records what the script has returned for this statement: rows, or else a count. */
  public void recordResult(@Nullable ResultSet returned, long changed) {
    rows = returned;
    count = changed;
  }

  public void recordFailure(SQLException thrown) {
    failure = thrown;
  }

  private @Nullable Object answer(Method method, @Nullable Object @Nullable [] arguments)
      throws SQLException {
    String name = method.getName();
    PreparedStatement ran = script;
    return switch (name) {
      case "execute", "executeQuery", "executeUpdate", "executeLargeUpdate" ->
          execute(method, arguments);
      case "cancel", "getWarnings", "clearWarnings" ->
          call(ran == null ? target : ran, method, arguments);
      case "isClosed" -> target.isClosed() || (ran != null && ran.isClosed());
      case "toString", "hashCode", "equals" -> call(target, method, arguments);
      case "close" -> {
        try (target) {
          closeScript();
        }
        yield null;
      }
      case "getResultSet", "getUpdateCount", "getLargeUpdateCount", "getMoreResults" ->
          ran == null || target.isClosed() ? callAlone(method, arguments) : readResult(name);
      default -> {
        if (name.endsWith("Batch")) {
          closeScript();
        } else if (ran != null && name.equals("closeOnCompletion")) {
          ran.closeOnCompletion();
        }
        yield watch.isStaged(opening) && tryRecordSetter(method, arguments)
            ? call(target, method, arguments)
            : callAlone(method, arguments);
      }
    };
  }

  @SuppressWarnings("JavaUtilDate") // the values of JDBC
  private boolean tryRecordSetter(Method method, @Nullable Object @Nullable [] arguments) {
    if (arguments == null
        || method.getDeclaringClass() != PreparedStatement.class
        || settersByIndex.size() == MAX_PARAMETERS) {
      return false;
    }
    @Nullable Object[] copies = arguments.clone();
    for (int i = 0; i < copies.length; i++) {
      switch (copies[i]) {
        case null -> {}
        case String _, Integer _, Long _, Short _, Byte _, Double _, Float _, Boolean _ -> {}
        case BigDecimal _, UUID _, Temporal _ -> {}
        case Date date -> copies[i] = date.clone();
        case Calendar calendar -> copies[i] = calendar.clone();
        case byte[] bytes -> copies[i] = bytes.clone();
        default -> {
          return false;
        }
      }
    }
    settersByIndex.put((Integer) Objects.requireNonNull(copies[0]), new Setter(method, copies));
    return true;
  }

  private @Nullable Object execute(Method method, @Nullable Object @Nullable [] arguments)
      throws SQLException {
    closeScript();
    if (arguments != null || !watch.isStaged(opening) || !mayRunInScript()) {
      return callAlone(method, arguments);
    }
    execution = method.getName();
    watch.sendOpening(this);
    if (failure != null) {
      throw failure;
    }
    if (script != null) {
      return readResult(execution);
    }
    Object result = callAlone(method, null);
    opening.recordSuccess(sql, result instanceof ResultSet || Boolean.TRUE.equals(result));
    return result;
  }

  /** The driver's error for a missing value would name its place in the script. */
  private boolean mayRunInScript() throws SQLException {
    return (overtakesStagedWrite || !watch.hasStagedWrite())
        && sql.chars().filter(character -> character == '?').count() == settersByIndex.size()
        && target.getFetchSize() == 0
        && target.getMaxRows() == 0
        && target.getQueryTimeout() == 0;
  }

  private @Nullable Object readResult(String method) throws SQLException {
    if (method.equals("getMoreResults")) {
      try (ResultSet _ = rows) {
        recordResult(null, -1);
      }
    }
    return switch (method) {
      case "execute", "getMoreResults" -> rows != null;
      case "executeQuery", "getResultSet" -> rows;
      case "executeUpdate", "getUpdateCount" ->
          count > Integer.MAX_VALUE ? Statement.SUCCESS_NO_INFO : (int) count;
      default -> count;
    };
  }

  private void closeScript() throws SQLException {
    try (PreparedStatement _ = script) {
      script = null;
      failure = null;
    }
  }

  private @Nullable Object callAlone(Method method, @Nullable Object @Nullable [] arguments)
      throws SQLException {
    watch.sendOpening(null);
    if (!overtakesStagedWrite) {
      watch.beforeUse();
    }
    return call(target, method, arguments);
  }

  private static @Nullable Object call(
      PreparedStatement statement, Method method, @Nullable Object @Nullable [] arguments)
      throws SQLException {
    try {
      return method.invoke(statement, arguments);
    } catch (InvocationTargetException wrapper) {
      switch (wrapper.getCause()) {
        case SQLException failure -> throw failure;
        case RuntimeException failure -> throw failure;
        case Error error -> throw error;
        case null, default -> throw new SQLException(wrapper);
      }
    } catch (IllegalAccessException impossible) {
      throw new LinkageError(impossible.getMessage(), impossible);
    }
  }
}
