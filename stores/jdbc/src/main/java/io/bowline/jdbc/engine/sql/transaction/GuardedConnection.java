// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcGuard;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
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
 * TransactionIntegrityCheck} what may end the transaction, also if the code ignores the failure. A
 * handler cannot commit or roll back, and its statements that commit implicitly are refused.
 */
public final class GuardedConnection {
  private static final List<Class<?>> PROXIED_TYPES =
      List.of(
          CallableStatement.class,
          PreparedStatement.class,
          Statement.class,
          ResultSet.class,
          DatabaseMetaData.class);

  private final Connection connection;
  private final Dialect dialect;
  private final TransactionIntegrityCheck transactionCheck;
  private final boolean lentToHandler;
  private final boolean hasTransactionManager;
  private final Connection connectionProxy;
  private final LastStatements lastStatements;
  private volatile boolean handlerReturned;
  private volatile @Nullable SQLException lastFailure;

  private volatile boolean isReadCommitted;

  private GuardedConnection(
      Connection connection,
      Dialect dialect,
      TransactionIntegrityCheck transactionCheck,
      boolean lentToHandler,
      boolean hasTransactionManager) {
    this.connection = connection;
    this.dialect = dialect;
    this.lastStatements = new LastStatements(connection);
    this.transactionCheck = transactionCheck;
    this.lentToHandler = lentToHandler;
    this.hasTransactionManager = hasTransactionManager;
    this.connectionProxy = newProxy(Connection.class, connection, "");
  }

  /**
   * Guards the connection of a handler, which runs at READ COMMITTED unless a manager has begun the
   * transaction.
   */
  public static GuardedConnection forHandler(
      Connection connection,
      Dialect dialect,
      TransactionIntegrityCheck check,
      boolean hasTransactionManager) {
    return new GuardedConnection(connection, dialect, check, true, hasTransactionManager);
  }

  /**
   * Wraps the connection for work in the caller's own transaction: calls are observed, but none is
   * refused.
   */
  public static GuardedConnection observing(
      Connection connection, Dialect dialect, TransactionIntegrityCheck check) {
    return new GuardedConnection(connection, dialect, check, false, false);
  }

  /** The connection that is passed to the handler. */
  public Connection connectionProxy() {
    return connectionProxy;
  }

  /** Runs the {@link LastStatements}. Call it once the transaction is known to be intact. */
  public void runLastStatements() throws SQLException {
    LastStatements.Step step = lastStatements.remove();
    if (step != null) {
      step.run(connection);
    }
  }

  /** The transaction runs at READ COMMITTED, though the driver reports the session's level. */
  public void reportReadCommitted() {
    isReadCommitted = true;
  }

  /** The handler has returned: its connection, and everything obtained from it, stops working. */
  public void invalidate() {
    handlerReturned = true;
  }

  /** Whether the connection threw this exception last; otherwise it comes from elsewhere. */
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  public boolean isLastFailure(SQLException failure) {
    return failure == lastFailure;
  }

  private int isolationLevel() throws SQLException {
    return hasTransactionManager && !handlerReturned && !isReadCommitted
        ? connection.getTransactionIsolation()
        : Connection.TRANSACTION_READ_COMMITTED;
  }

  private <T> T newProxy(Class<T> type, Object target, String preparedFirstWord) {
    ClassLoader loader = GuardedConnection.class.getClassLoader();
    JdbcCallInterceptor guard = new JdbcCallInterceptor(target, preparedFirstWord);
    return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, guard));
  }

  /** Intercepts the calls on a connection, or on an object obtained from it. */
  private final class JdbcCallInterceptor implements JdbcGuard {
    private final Object target;

    /** The first word of the statement, if the target is a prepared one; otherwise empty. */
    private final String firstWordOfPreparedSql;

    JdbcCallInterceptor(Object target, String firstWordOfPreparedSql) {
      this.target = target;
      this.firstWordOfPreparedSql = firstWordOfPreparedSql;
    }

    @Override
    public Object target() {
      return target;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
        throws Throwable {
      Object first = args == null || args.length == 0 ? null : args[0];
      if (first == LastStatements.class && !hasTransactionManager) {
        return method.getName().equals("unwrap") ? lastStatements : (Object) true;
      }
      return switch (method.getName()) {
        case "equals" -> proxy == first;
        case "hashCode" -> System.identityHashCode(proxy);
        case "toString" ->
            lentToHandler
                ? target.getClass().getSimpleName() + " lent to a handler"
                : target.toString();
        case "getConnection" -> connectionProxy;
        case "getTransactionIsolation" ->
            lentToHandler ? (Object) isolationLevel() : invokeTarget(method, args);
        case "unwrap" ->
            first instanceof Class<?> type && type.isInstance(proxy)
                ? proxy
                : unwrapToUnguardedObject(method, args);
        default -> checkAndInvoke(method, args, first);
      };
    }

    private @Nullable Object unwrapToUnguardedObject(
        Method method, @Nullable Object @Nullable [] args) throws Throwable {
      if (handlerReturned) {
        return answerAfterHandlerReturned(method);
      }
      transactionCheck.beforeUnobservedAccess();
      return invokeTarget(method, args);
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private @Nullable Object checkAndInvoke(
        Method method, @Nullable Object @Nullable [] args, @Nullable Object firstArgument)
        throws Throwable {
      if (handlerReturned) {
        return answerAfterHandlerReturned(method);
      }
      String name = method.getName();
      if (target == connection && lentToHandler) {
        refuseIfForbidden(method, firstArgument);
        if (name.equals("setTransactionIsolation")) {
          return null; // the level is set already, and a pool would keep the change
        }
      }
      boolean executes = name.startsWith("execute") || name.equals("addBatch");
      String sql =
          firstArgument instanceof String text && (executes || name.startsWith("prepare"))
              ? text
              : null;
      String word = sql == null ? firstWordOfPreparedSql : SqlKeywordScanner.firstWord(sql);
      if (sql != null && SqlKeywordScanner.endsTransaction(dialect, sql)) {
        beforeTransactionEnds(word, "The statement '" + sql.strip().split("\\s", 2)[0] + " …'");
      } else if (name.equals("commit") || (name.equals("rollback") && firstArgument == null)) {
        beforeTransactionEnds(name, name + "()");
      }
      String action = executes && !name.endsWith("Batch") ? word : name;
      notifyTransactionCheckBeforeCall(action, word);
      Object result = invokeTarget(method, args);
      if (action.equals("rollback")) {
        transactionCheck.onRollbackToSavepoint();
      }
      return proxyIfJdbcObject(result, sql == null || executes ? "" : word);
    }

    private @Nullable Object invokeTarget(Method method, @Nullable Object @Nullable [] args)
        throws Throwable {
      try {
        return method.invoke(target, args);
      } catch (InvocationTargetException failure) {
        Throwable thrown = failure.getCause() == null ? failure : failure.getCause();
        if (thrown instanceof SQLException sql) {
          lastFailure = sql;
          transactionCheck.onCallFailed(sql);
        }
        throw thrown;
      }
    }
  }

  /**
   * Notifies the transaction check before a savepoint, a batch or a procedure call.
   *
   * @param action the name of a method, or the first word of the statement that it executes
   * @param firstSqlWord the first word of the statement that the call is about; empty if there is
   *     none
   */
  private void notifyTransactionCheckBeforeCall(String action, String firstSqlWord)
      throws SQLException {
    switch (action) {
      case "setSavepoint", "savepoint" -> transactionCheck.beforeSavepoint();
      case "executeBatch", "executeLargeBatch" -> transactionCheck.beforeBatch();
      default -> {}
    }
    if (firstSqlWord.equals("call")) {
      transactionCheck.beforeProcedure();
    }
  }

  /**
   * Called before user code ends the transaction. Refuses that for a handler; otherwise verifies
   * the transaction unless it is being rolled back.
   */
  private void beforeTransactionEnds(String endingKeyword, String callDescription)
      throws SQLException {
    if (lentToHandler) {
      throw forbiddenCallError(callDescription);
    }
    if (endingKeyword.equals("rollback")) {
      var _ = lastStatements.remove();
    } else {
      transactionCheck.verifyIntact();
      runLastStatements();
    }
    transactionCheck.resetForNextTransaction();
    ConnectionWatch.of(connection).ifPresent(ConnectionWatch::resetForNextTransaction);
  }

  /** After the handler has returned, closing does nothing, and all other calls fail. */
  private static @Nullable Object answerAfterHandlerReturned(Method method) throws SQLException {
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

  private void refuseIfForbidden(Method method, @Nullable Object firstArgument)
      throws SQLException {
    boolean refused =
        switch (method.getName()) {
          case "commit", "close", "abort", "setNetworkTimeout" -> true;
          case "rollback" -> firstArgument == null; // a rollback to a savepoint is allowed
          case "setAutoCommit", "setReadOnly" -> Boolean.TRUE.equals(firstArgument);
          case "setTransactionIsolation" ->
              firstArgument instanceof Integer level && level != isolationLevel();
          default -> false;
        };
    if (refused) {
      throw forbiddenCallError(method.getName() + "()");
    }
  }

  private static IllegalStateException forbiddenCallError(String callDescription) {
    return new IllegalStateException(
        callDescription
            + " cannot be used by a handler on its connection: the transaction is committed after"
            + " the handler returns, together with the row that records the message, and rolled"
            + " back if it throws. For work outside this transaction use another connection. With"
            + " jOOQ, run queries on DSL.using(connection) without transaction(). With MyBatis, use"
            + " a ManagedTransactionFactory with closeConnection=false");
  }

  private @Nullable Object proxyIfJdbcObject(@Nullable Object result, String preparedFirstWord) {
    if (result instanceof Wrapper) {
      for (Class<?> type : PROXIED_TYPES) {
        if (type.isInstance(result)) {
          return newProxy(type, result, preparedFirstWord);
        }
      }
    }
    return result;
  }
}
