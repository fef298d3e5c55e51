// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The connection that user code gets in a transaction of Bowline. It reports to a {@link
 * TransactionCheck} what may end the transaction, also if the code ignores the failure. A handler
 * cannot commit or roll back, and its statements that commit implicitly are refused.
 */
public final class GuardedConnection {
  private static final List<Class<?>> OBSERVED =
      List.of(
          CallableStatement.class,
          PreparedStatement.class,
          Statement.class,
          ResultSet.class,
          DatabaseMetaData.class);

  private final Connection connection;
  private final Dialect dialect;
  private final TransactionCheck check;
  private final boolean ofHandler;
  private final boolean managed;
  private final Connection guarded;
  private volatile boolean over;
  private volatile @Nullable SQLException last;

  private GuardedConnection(
      Connection connection,
      Dialect dialect,
      TransactionCheck check,
      boolean ofHandler,
      boolean managed) {
    this.connection = connection;
    this.dialect = dialect;
    this.check = check;
    this.ofHandler = ofHandler;
    this.managed = managed;
    this.guarded = proxy(Connection.class, connection, "");
  }

  /**
   * Guards the connection of a handler, which runs at READ COMMITTED unless a manager has begun the
   * transaction.
   */
  public static GuardedConnection ofHandler(
      Connection connection, Dialect dialect, TransactionCheck check, boolean managed) {
    return new GuardedConnection(connection, dialect, check, true, managed);
  }

  /**
   * Wraps the connection for work in the caller's own transaction: calls are observed, but none is
   * refused.
   */
  public static Connection observed(
      Connection connection, Dialect dialect, TransactionCheck check) {
    return new GuardedConnection(connection, dialect, check, false, false).guarded;
  }

  /**
   * Returns the target of a guarded connection, and any other connection unchanged. The transaction
   * check does not see calls on the result, so it is only for calls that run no statement.
   */
  static Connection behind(Connection lent) {
    return Proxy.isProxyClass(lent.getClass())
            && Proxy.getInvocationHandler(lent) instanceof Guard guard
        ? (Connection) guard.target
        : lent;
  }

  /** The connection that is passed to the handler. */
  public Connection guarded() {
    return guarded;
  }

  /** The handler has returned: its connection, and everything obtained from it, stops working. */
  public void end() {
    over = true;
  }

  /** Whether the connection threw this exception last; otherwise it comes from elsewhere. */
  public boolean threw(SQLException failure) {
    return failure == last;
  }

  private int isolation() throws SQLException {
    return managed && !over
        ? connection.getTransactionIsolation()
        : Connection.TRANSACTION_READ_COMMITTED;
  }

  private <T> T proxy(Class<T> type, Object target, String prepared) {
    ClassLoader loader = GuardedConnection.class.getClassLoader();
    Guard guard = new Guard(target, prepared);
    return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, guard));
  }

  /** Intercepts the calls on a connection, or on an object obtained from it. */
  private final class Guard implements InvocationHandler {
    private final Object target;

    /** The first word of the statement, if the target is a prepared one; otherwise empty. */
    private final String prepared;

    Guard(Object target, String prepared) {
      this.target = target;
      this.prepared = prepared;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
        throws Throwable {
      Object first = args == null || args.length == 0 ? null : args[0];
      return switch (method.getName()) {
        case "equals" -> proxy == first;
        case "hashCode" -> System.identityHashCode(proxy);
        case "toString" ->
            ofHandler
                ? target.getClass().getSimpleName() + " lent to a handler"
                : target.toString();
        case "getConnection" -> guarded;
        case "getTransactionIsolation" -> ofHandler ? (Object) isolation() : called(method, args);
        case "unwrap" ->
            first instanceof Class<?> type && type.isInstance(proxy)
                ? proxy
                : unwrapped(method, args);
        default -> passed(method, args, first);
      };
    }

    private @Nullable Object unwrapped(Method method, @Nullable Object @Nullable [] args)
        throws Throwable {
      if (over) {
        return afterwards(method);
      }
      check.unobserved();
      return called(method, args);
    }

    private @Nullable Object passed(
        Method method, @Nullable Object @Nullable [] args, @Nullable Object first)
        throws Throwable {
      if (over) {
        return afterwards(method);
      }
      String name = method.getName();
      if (target == connection && ofHandler) {
        refuse(method, first);
        if (name.equals("setTransactionIsolation")) {
          return null; // the level is set already, and a pool would keep the change
        }
      }
      boolean executes = name.startsWith("execute") || name.equals("addBatch");
      String sql =
          first instanceof String text && (executes || name.startsWith("prepare")) ? text : null;
      String word = sql == null ? prepared : SqlText.firstWord(sql);
      if (sql != null && SqlText.endsTransaction(dialect, sql)) {
        ending(word, "The statement '" + sql.strip().split("\\s", 2)[0] + " …'");
      } else if (name.equals("commit") || (name.equals("rollback") && first == null)) {
        ending(name, name + "()");
      }
      String action = executes && !name.endsWith("Batch") ? word : name;
      before(action, word);
      Object result = called(method, args);
      if (action.equals("rollback")) {
        check.rolledBackToSavepoint();
      }
      return lent(result, sql == null || executes ? "" : word);
    }

    private @Nullable Object called(Method method, @Nullable Object @Nullable [] args)
        throws Throwable {
      try {
        return method.invoke(target, args);
      } catch (InvocationTargetException failure) {
        Throwable thrown = failure.getCause() == null ? failure : failure.getCause();
        if (thrown instanceof SQLException sql) {
          last = sql;
          check.failed(sql);
        }
        throw thrown;
      }
    }
  }

  /**
   * Notifies the transaction check before a savepoint, a batch or a procedure call.
   *
   * @param action the name of a method, or the first word of the statement that it executes
   * @param word the first word of the statement that the call is about; empty if there is none
   */
  private void before(String action, String word) throws SQLException {
    switch (action) {
      case "setSavepoint", "savepoint" -> check.beforeSavepoint();
      case "executeBatch", "executeLargeBatch" -> check.beforeBatch();
      default -> {}
    }
    if (word.equals("call")) {
      check.beforeProcedure();
    }
  }

  /** The user code is about to end the transaction. */
  private void ending(String how, String what) throws SQLException {
    if (ofHandler) {
      throw notTheHandlers(what);
    }
    if (!how.equals("rollback")) {
      check.verify();
    }
    check.restart();
  }

  /** After the handler has returned, closing does nothing, and all other calls fail. */
  private static @Nullable Object afterwards(Method method) throws SQLException {
    return switch (method.getName()) {
      case "close" -> null;
      case "isClosed" -> true;
      case "isValid" -> false;
      default ->
          throw new SQLException(
              method.getName()
                  + "() was called after the handler had returned, when its connection is no longer"
                  + " valid");
    };
  }

  private void refuse(Method method, @Nullable Object first) throws SQLException {
    boolean refused =
        switch (method.getName()) {
          case "commit", "close", "abort", "setNetworkTimeout" -> true;
          case "rollback" -> first == null; // a rollback to a savepoint is allowed
          case "setAutoCommit", "setReadOnly" -> Boolean.TRUE.equals(first);
          case "setTransactionIsolation" -> first instanceof Integer level && level != isolation();
          default -> false;
        };
    if (refused) {
      throw notTheHandlers(method.getName() + "()");
    }
  }

  private static IllegalStateException notTheHandlers(String what) {
    return new IllegalStateException(
        what
            + " cannot be used by a handler on its connection: the transaction is committed after"
            + " the handler returns, together with the row that records the message, and rolled"
            + " back if it throws. For work outside this transaction use another connection. With"
            + " jOOQ, run queries on DSL.using(connection) without transaction(). With MyBatis, use"
            + " a ManagedTransactionFactory with closeConnection=false");
  }

  private @Nullable Object lent(@Nullable Object result, String prepared) {
    if (result instanceof Wrapper) {
      for (Class<?> type : OBSERVED) {
        if (type.isInstance(result)) {
          return proxy(type, result, prepared);
        }
      }
    }
    return result;
  }
}
