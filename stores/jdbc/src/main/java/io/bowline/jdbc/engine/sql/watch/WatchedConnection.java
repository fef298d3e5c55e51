// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.sql.Array;
import java.sql.Blob;
import java.sql.CallableStatement;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.NClob;
import java.sql.PreparedStatement;
import java.sql.SQLClientInfoException;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.SQLXML;
import java.sql.Savepoint;
import java.sql.ShardingKey;
import java.sql.Statement;
import java.sql.Struct;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Executor;

/** The connection of a {@link ConnectionWatch}. */
final class WatchedConnection implements Connection {
  final ConnectionWatch watch;
  private final Connection target;

  WatchedConnection(ConnectionWatch watch, Connection target) {
    this.watch = watch;
    this.target = target;
  }

  private Connection use() throws SQLException {
    watch.beforeUse();
    return target;
  }

  @Override
  public String toString() {
    return target.toString();
  }

  @Override
  public void abort(Executor executor) throws SQLException {
    target.abort(executor);
  }

  @Override
  public void beginRequest() throws SQLException {
    use().beginRequest();
  }

  @Override
  public void clearWarnings() throws SQLException {
    target.clearWarnings();
  }

  @Override
  public void close() throws SQLException {
    watch.close();
  }

  @Override
  public void commit() throws SQLException {
    watch.commit();
  }

  @Override
  public Array createArrayOf(String typeName, Object[] elements) throws SQLException {
    return watch.inspectValue(use().createArrayOf(typeName, elements));
  }

  @Override
  public Blob createBlob() throws SQLException {
    return use().createBlob();
  }

  @Override
  public Clob createClob() throws SQLException {
    return use().createClob();
  }

  @Override
  public NClob createNClob() throws SQLException {
    return use().createNClob();
  }

  @Override
  public SQLXML createSQLXML() throws SQLException {
    return use().createSQLXML();
  }

  @Override
  public Statement createStatement() throws SQLException {
    return new WatchedStatement<>(watch, use().createStatement(), false);
  }

  @Override
  public Statement createStatement(int resultSetType, int resultSetConcurrency)
      throws SQLException {
    return new WatchedStatement<>(
        watch, use().createStatement(resultSetType, resultSetConcurrency), false);
  }

  @Override
  public Statement createStatement(
      int resultSetType, int resultSetConcurrency, int resultSetHoldability) throws SQLException {
    return new WatchedStatement<>(
        watch,
        use().createStatement(resultSetType, resultSetConcurrency, resultSetHoldability),
        false);
  }

  @Override
  public Struct createStruct(String typeName, Object[] attributes) throws SQLException {
    return use().createStruct(typeName, attributes);
  }

  @Override
  public void endRequest() throws SQLException {
    use().endRequest();
  }

  @Override
  public boolean getAutoCommit() throws SQLException {
    return watch.getAutoCommit();
  }

  @Override
  public String getCatalog() throws SQLException {
    return target.getCatalog();
  }

  @Override
  public String getClientInfo(String name) throws SQLException {
    return use().getClientInfo(name);
  }

  @Override
  public Properties getClientInfo() throws SQLException {
    return use().getClientInfo();
  }

  @Override
  public int getHoldability() throws SQLException {
    return use().getHoldability();
  }

  @Override
  public DatabaseMetaData getMetaData() throws SQLException {
    return new WatchedMetaData(watch, target.getMetaData());
  }

  @Override
  public int getNetworkTimeout() throws SQLException {
    return target.getNetworkTimeout();
  }

  @Override
  public String getSchema() throws SQLException {
    return use().getSchema();
  }

  @Override
  public int getTransactionIsolation() throws SQLException {
    return use().getTransactionIsolation();
  }

  @Override
  public Map<String, Class<?>> getTypeMap() throws SQLException {
    return use().getTypeMap();
  }

  @Override
  public SQLWarning getWarnings() throws SQLException {
    return target.getWarnings();
  }

  @Override
  public boolean isClosed() throws SQLException {
    return target.isClosed();
  }

  @Override
  public boolean isReadOnly() throws SQLException {
    return use().isReadOnly();
  }

  @Override
  public boolean isValid(int timeout) throws SQLException {
    return target.isValid(timeout);
  }

  @Override
  public boolean isWrapperFor(java.lang.Class<?> iface) throws SQLException {
    return isOnlyTypeOfTarget(iface) || target.isWrapperFor(iface);
  }

  @Override
  public String nativeSQL(String sql) throws SQLException {
    return use().nativeSQL(sql);
  }

  @Override
  public CallableStatement prepareCall(String sql) throws SQLException {
    return new WatchedCallableStatement(watch, use().prepareCall(sql));
  }

  @Override
  public CallableStatement prepareCall(String sql, int resultSetType, int resultSetConcurrency)
      throws SQLException {
    return new WatchedCallableStatement(
        watch, use().prepareCall(sql, resultSetType, resultSetConcurrency));
  }

  @Override
  public CallableStatement prepareCall(
      String sql, int resultSetType, int resultSetConcurrency, int resultSetHoldability)
      throws SQLException {
    return new WatchedCallableStatement(
        watch, use().prepareCall(sql, resultSetType, resultSetConcurrency, resultSetHoldability));
  }

  @Override
  public PreparedStatement prepareStatement(String sql) throws SQLException {
    boolean overtakes = watch.beforePreparing(sql);
    return new WatchedPreparedStatement<>(watch, target.prepareStatement(sql), overtakes);
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int resultSetType, int resultSetConcurrency)
      throws SQLException {
    boolean overtakes = watch.beforePreparing(sql);
    return new WatchedPreparedStatement<>(
        watch, target.prepareStatement(sql, resultSetType, resultSetConcurrency), overtakes);
  }

  @Override
  public PreparedStatement prepareStatement(
      String sql, int resultSetType, int resultSetConcurrency, int resultSetHoldability)
      throws SQLException {
    boolean overtakes = watch.beforePreparing(sql);
    return new WatchedPreparedStatement<>(
        watch,
        target.prepareStatement(sql, resultSetType, resultSetConcurrency, resultSetHoldability),
        overtakes);
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int autoGeneratedKeys) throws SQLException {
    boolean overtakes = watch.beforePreparing(sql);
    return new WatchedPreparedStatement<>(
        watch, target.prepareStatement(sql, autoGeneratedKeys), overtakes);
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int[] columnIndexes) throws SQLException {
    boolean overtakes = watch.beforePreparing(sql);
    return new WatchedPreparedStatement<>(
        watch, target.prepareStatement(sql, columnIndexes), overtakes);
  }

  @Override
  public PreparedStatement prepareStatement(String sql, String[] columnNames) throws SQLException {
    boolean overtakes = watch.beforePreparing(sql);
    return new WatchedPreparedStatement<>(
        watch, target.prepareStatement(sql, columnNames), overtakes);
  }

  @Override
  public void releaseSavepoint(Savepoint savepoint) throws SQLException {
    use().releaseSavepoint(savepoint);
  }

  @Override
  public void rollback() throws SQLException {
    watch.rollback();
  }

  @Override
  public void rollback(Savepoint savepoint) throws SQLException {
    use().rollback(savepoint);
  }

  @Override
  public void setAutoCommit(boolean autoCommit) throws SQLException {
    watch.setAutoCommit(autoCommit);
  }

  @Override
  public void setCatalog(String catalog) throws SQLException {
    use().setCatalog(catalog);
  }

  @Override
  public void setClientInfo(String name, String value) throws SQLClientInfoException {
    try {
      watch.beforeUse();
    } catch (SQLException failure) {
      throw new SQLClientInfoException(failure.getMessage(), Map.of(), failure);
    }
    target.setClientInfo(name, value);
  }

  @Override
  public void setClientInfo(Properties properties) throws SQLClientInfoException {
    try {
      watch.beforeUse();
    } catch (SQLException failure) {
      throw new SQLClientInfoException(failure.getMessage(), Map.of(), failure);
    }
    target.setClientInfo(properties);
  }

  @Override
  public void setHoldability(int holdability) throws SQLException {
    use().setHoldability(holdability);
  }

  @Override
  public void setNetworkTimeout(Executor executor, int milliseconds) throws SQLException {
    target.setNetworkTimeout(executor, milliseconds);
  }

  @Override
  public void setReadOnly(boolean readOnly) throws SQLException {
    use().setReadOnly(readOnly);
  }

  @Override
  public Savepoint setSavepoint() throws SQLException {
    watch.beforeSavepoint();
    return target.setSavepoint();
  }

  @Override
  public Savepoint setSavepoint(String name) throws SQLException {
    watch.beforeSavepoint();
    return target.setSavepoint(name);
  }

  @Override
  public void setSchema(String schema) throws SQLException {
    use().setSchema(schema);
  }

  @Override
  public void setShardingKey(ShardingKey shardingKey, ShardingKey superShardingKey)
      throws SQLException {
    use().setShardingKey(shardingKey, superShardingKey);
  }

  @Override
  public void setShardingKey(ShardingKey shardingKey) throws SQLException {
    use().setShardingKey(shardingKey);
  }

  @Override
  public boolean setShardingKeyIfValid(
      ShardingKey shardingKey, ShardingKey superShardingKey, int timeout) throws SQLException {
    return use().setShardingKeyIfValid(shardingKey, superShardingKey, timeout);
  }

  @Override
  public boolean setShardingKeyIfValid(ShardingKey shardingKey, int timeout) throws SQLException {
    return use().setShardingKeyIfValid(shardingKey, timeout);
  }

  @Override
  public void setTransactionIsolation(int level) throws SQLException {
    use().setTransactionIsolation(level);
  }

  @Override
  public void setTypeMap(Map<String, Class<?>> map) throws SQLException {
    use().setTypeMap(map);
  }

  @Override
  public <T> T unwrap(java.lang.Class<T> iface) throws SQLException {
    watch.recordEscape();
    return isOnlyTypeOfTarget(iface) ? iface.cast(target) : target.unwrap(iface);
  }

  /** HikariCP's connection does not unwrap to its own class, and a cast cannot reach it here. */
  private boolean isOnlyTypeOfTarget(Class<?> type) {
    return type.isInstance(target) && !type.isInstance(this);
  }
}
