// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.sql.runner.ScriptProbe;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Array;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls every method of JDBC's interfaces while a write is held, on a driver that only records. */
final class ConnectionWatchTest {
  private static final String WRITE = "the held write";

  /** Everything from which the driver's connection can be reached. */
  private static final List<Class<?>> LEADING_BACK =
      List.of(
          Connection.class, Statement.class, ResultSet.class, DatabaseMetaData.class, Array.class);

  /** The calls that may reach the driver first. None of them can commit. */
  private static final Map<Class<?>, String> MAY_PRECEDE =
      Map.of(
          Connection.class,
          "abort/1|rollback/0|(close|isClosed|isValid|isWrapperFor|getAutoCommit|getMetaData"
              + "|getCatalog|(get|clear)Warnings|[gs]etNetworkTimeout)/.",
          Statement.class,
          "(close|isClosed|cancel|isWrapperFor|(get|clear)Warnings)/.",
          ResultSet.class,
          "(close|isClosed|isWrapperFor|clearWarnings|wasNull|findColumn|get.*)/.",
          DatabaseMetaData.class,
          "(isWrapperFor|getURL|getDriver.*|getDatabase(Product.*|M...rVersion))/.");

  private final List<String> calls = new ArrayList<>();
  private @Nullable SQLException failureOfDriver;
  private @Nullable SQLException failureOfWrite;
  private ConnectionWatch watch = newWatch();

  private final StagedWrite write =
      new StagedWrite() {
        @Override
        public void send() throws SQLException {
          calls.add(WRITE);
          if (failureOfWrite != null) {
            throw failureOfWrite;
          }
        }

        @Override
        public boolean mayFollow(String sql) {
          return sql.equals("flush");
        }
      };

  private ConnectionWatch newWatch() {
    return new ConnectionWatch(ofDriver(Connection.class), ScriptProbe.betweenTransactions());
  }

  private <T> T ofDriver(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              calls.add(describe(method, arguments == null ? new Object[0] : arguments));
              if (failureOfDriver != null) {
                throw failureOfDriver;
              }
              Class<?> result = method.getReturnType();
              if (result == Object.class) {
                return ofDriver(ResultSet.class); // a cursor
              }
              return leadsBack(result) ? ofDriver(result) : sampleOf(result, 0);
            }));
  }

  private static String describe(Method method, Object[] arguments) {
    return method.getName() + List.of(method.getParameterTypes()) + Arrays.toString(arguments);
  }

  private static boolean leadsBack(Class<?> type) {
    return LEADING_BACK.stream().anyMatch(one -> one.isAssignableFrom(type));
  }

  /** Numbers and texts differ by their position, so that swapped arguments show. */
  private static @Nullable Object sampleOf(Class<?> type, int position) {
    if (type == int.class) {
      return position;
    }
    if (type == String.class) {
      return "text " + position;
    }
    if (type == Class.class) {
      return Runnable.class;
    }
    return type.isPrimitive() && type != void.class
        ? java.lang.reflect.Array.get(java.lang.reflect.Array.newInstance(type, 1), 0)
        : null;
  }

  private static Object[] argumentsOf(Method method) {
    Object[] arguments = new Object[method.getParameterCount()];
    Arrays.setAll(arguments, at -> sampleOf(method.getParameterTypes()[at], at));
    return arguments;
  }

  /** Opens an object of a new watch, and then holds the write. */
  private Object openAndHold(Class<?> type, String sql) throws SQLException {
    failureOfDriver = null;
    watch = newWatch();
    Connection connection = watch.connection();
    assertTrue(watch.tryStage(_ -> write));
    Object opened =
        switch (type.getSimpleName()) {
          case "Statement" -> connection.createStatement();
          case "PreparedStatement" -> connection.prepareStatement(sql);
          case "CallableStatement" -> connection.prepareCall(sql);
          case "ResultSet" -> connection.prepareStatement(sql).executeQuery();
          case "DatabaseMetaData" -> connection.getMetaData();
          default -> connection;
        };
    assertTrue(watch.tryStage(_ -> write));
    calls.clear();
    return opened;
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        Connection.class,
        Statement.class,
        PreparedStatement.class,
        CallableStatement.class,
        ResultSet.class,
        DatabaseMetaData.class
      })
  void noMethodReachesTheConnectionWithoutTheHeldWrite(Class<?> type) throws Exception {
    String mayPrecede =
        Objects.requireNonNull(
            MAY_PRECEDE.get(Statement.class.isAssignableFrom(type) ? Statement.class : type));
    for (Method method : type.getMethods()) {
      Object[] arguments = argumentsOf(method);
      Object result = method.invoke(openAndHold(type, "any"), arguments);

      String call = describe(method, arguments);
      if (method.getName().matches("getConnection|getStatement")) {
        assertEquals(List.of(), calls, call);
      } else {
        assertTrue(calls.contains(call), call + " is passed on");
        assertTrue(
            calls.getFirst().equals(WRITE)
                || (method.getName() + "/" + arguments.length).matches(mayPrecede),
            call + " follows the write");
      }
      if (result != null && Proxy.isProxyClass(result.getClass())) {
        assertTrue(calls.contains(WRITE), call + " reveals the driver only after the write");
        assertFalse(watch.tryStage(_ -> write), call + " ends the holding");
      }
    }
  }

  @Test
  void aStatementOfTheLastFlushPrecedesTheWriteOnlyWithItsOwnSql() throws Exception {
    for (Method method : PreparedStatement.class.getMethods()) {
      method.invoke(openAndHold(PreparedStatement.class, "flush"), argumentsOf(method));

      boolean hasOtherSql =
          method.getName().matches("execute.*|addBatch") && method.getParameterCount() > 0;
      assertEquals(
          hasOtherSql || method.getName().equals("unwrap"),
          calls.contains(WRITE),
          method.toString());
    }
  }

  @Test
  void everyFailedExecutionIsSeenUntilTheTransactionEnds() throws Exception {
    for (Class<?> type : List.of(CallableStatement.class, ResultSet.class)) {
      for (Method method : type.getMethods()) {
        if (method.getName().matches("execute.*|getMoreResults|next|(insert|update|delete)Row")) {
          Object opened = openAndHold(type, "any");
          SQLException deadlock = new SQLException("deadlock");
          failureOfDriver = deadlock;
          assertThrows(
              InvocationTargetException.class, () -> method.invoke(opened, argumentsOf(method)));
          assertEquals(List.of(deadlock), watch.failures(), method.toString());

          failureOfDriver = null;
          watch.connection().rollback();
          assertEquals(List.of(), watch.failures());
        }
      }
    }
  }

  @Test
  void afterAFailedWriteNothingButARollbackReachesTheDriver() throws Exception {
    Connection connection = (Connection) openAndHold(Connection.class, "");
    failureOfWrite = new SQLException("refused");

    assertThrows(SQLException.class, connection::createStatement);
    assertThrows(SQLException.class, () -> connection.setAutoCommit(true));
    assertSame(failureOfWrite, assertThrows(SQLException.class, connection::commit).getCause());

    assertEquals(List.of(WRITE, "rollback[][]"), calls);
  }

  @Test
  void aConnectionThatIsClosedWithAHeldWriteIsRolledBackFirst() throws Exception {
    ((Connection) openAndHold(Connection.class, "")).close();

    assertEquals(List.of("isClosed[][]", "rollback[][]", "close[][]"), calls);
  }
}
