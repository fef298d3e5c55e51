// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLClientInfoException;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A view of a watched connection: the calls that begin, end or change its transaction. */
final class WatchedConnection extends ConnectionForwarder {
  private interface Call {
    void run() throws SQLException;
  }

  WatchedConnection(ConnectionWatch watch, ConnectionGuard guard) {
    super(new Origin(watch, guard, null, null, null, false), watch.target());
  }

  private void runReportingFailure(Call call) throws SQLException {
    try {
      call.run();
    } catch (SQLException failure) {
      throw reportFailure(failure);
    }
  }

  private void requireAllowed(String method, boolean isForHandlers) throws SQLException {
    requireValid(method);
    if (!isForHandlers) {
      guard.refuseForHandler(method);
    }
  }

  @Override
  public PreparedStatement prepareStatement(String sql) throws SQLException {
    PreparedStatement first = tryPrepareFirst(sql);
    return first == null ? super.prepareStatement(sql) : first;
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int type, int concurrency)
      throws SQLException {
    boolean isUsual =
        type == ResultSet.TYPE_FORWARD_ONLY && concurrency == ResultSet.CONCUR_READ_ONLY;
    PreparedStatement first = isUsual ? tryPrepareFirst(sql) : null;
    return first == null ? super.prepareStatement(sql, type, concurrency) : first;
  }

  /** A guard has nothing to say about the SQL of a {@link FirstStatement}. */
  private @Nullable PreparedStatement tryPrepareFirst(String sql) throws SQLException {
    requireValid("prepareStatement");
    try {
      FirstStatement first = watch.prepareFirst(sql);
      return first == null
          ? null
          : new PreparedStatementForwarder(origin(sql, true), first.createProxy());
    } catch (SQLException failure) {
      throw reportFailure(failure);
    }
  }

  @Override
  public void commit() throws SQLException {
    requireAllowed("commit", false);
    guard.beforeCommit();
    runReportingFailure(watch::commit);
  }

  @Override
  public void rollback() throws SQLException {
    requireAllowed("rollback", false);
    guard.beforeRollback();
    runReportingFailure(watch::rollback);
  }

  @Override
  public void rollback(Savepoint savepoint) throws SQLException {
    super.rollback(savepoint);
    findUnit().ifPresent(unit -> unit.rollBackTo(savepoint));
    guard.afterRollbackToSavepoint();
  }

  @Override
  public Savepoint setSavepoint() throws SQLException {
    beforeSavepoint();
    return afterSavepoint(super.setSavepoint(), null);
  }

  @Override
  public Savepoint setSavepoint(String name) throws SQLException {
    beforeSavepoint();
    return afterSavepoint(super.setSavepoint(name), name);
  }

  private void beforeSavepoint() throws SQLException {
    requireValid("setSavepoint");
    guard.beforeSavepoint();
    runReportingFailure(watch::beforeSavepoint);
  }

  private Savepoint afterSavepoint(Savepoint savepoint, @Nullable String name) throws SQLException {
    findUnit()
        .ifPresent(unit -> {
          unit.recordSavepoint(savepoint);
          if (name != null) {
            unit.recordSavepoint(name.toLowerCase(Locale.ROOT));
          }
        });
    return savepoint;
  }

  @Override
  public void close() throws SQLException {
    if (!guard.isInvalidated()) {
      guard.refuseForHandler("close");
      runReportingFailure(watch::close);
    }
  }

  @Override
  public void abort(Executor executor) throws SQLException {
    requireAllowed("abort", false);
    super.abort(executor);
  }

  @Override
  public boolean getAutoCommit() throws SQLException {
    requireValid("getAutoCommit");
    try {
      return watch.getAutoCommit();
    } catch (SQLException failure) {
      throw reportFailure(failure);
    }
  }

  @Override
  public void setAutoCommit(boolean autoCommit) throws SQLException {
    requireAllowed("setAutoCommit", !autoCommit);
    runReportingFailure(() -> watch.setAutoCommit(autoCommit));
  }

  @Override
  public void setReadOnly(boolean readOnly) throws SQLException {
    requireAllowed("setReadOnly", !readOnly);
    super.setReadOnly(readOnly);
  }

  @Override
  public void setNetworkTimeout(Executor executor, int milliseconds) throws SQLException {
    requireAllowed("setNetworkTimeout", false);
    super.setNetworkTimeout(executor, milliseconds);
  }

  @Override
  public int getTransactionIsolation() throws SQLException {
    return guard.isLentToHandler()
        ? guard.isolationLevel(watch.connection())
        : super.getTransactionIsolation();
  }

  /** A handler may only name the level that it has, since a pool would keep a change. */
  @Override
  public void setTransactionIsolation(int level) throws SQLException {
    if (guard.isLentToHandler()) {
      requireAllowed("setTransactionIsolation", level == getTransactionIsolation());
    } else {
      super.setTransactionIsolation(level);
    }
  }

  @Override
  public void setClientInfo(String name, String value) throws SQLClientInfoException {
    beforeClientInfo();
    super.setClientInfo(name, value);
  }

  @Override
  public void setClientInfo(Properties properties) throws SQLClientInfoException {
    beforeClientInfo();
    super.setClientInfo(properties);
  }

  private void beforeClientInfo() throws SQLClientInfoException {
    try {
      requireValid("setClientInfo");
      runReportingFailure(watch::beforeUse);
    } catch (SQLException failure) {
      throw new SQLClientInfoException(failure.getMessage(), Map.of(), failure);
    }
  }
}
