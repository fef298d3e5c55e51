// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.engine.jta.JtaEnlistmentCheck;
import io.bowline.jdbc.engine.sql.DatabaseAddress;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/** The connection of the transaction that Spring manages on this thread. Thread-safe. */
public final class SpringTransactionConnections {
  /**
   * Only a {@code ConnectionHolder} knows whether its transaction is active, and that method is not
   * public.
   */
  private static final @Nullable Method IS_TRANSACTION_ACTIVE_METHOD =
      ReflectionUtils.findMethod(ConnectionHolder.class, "isTransactionActive");

  static {
    if (IS_TRANSACTION_ACTIVE_METHOD != null) {
      ReflectionUtils.makeAccessible(IS_TRANSACTION_ACTIVE_METHOD);
    }
  }

  private final DataSource database;
  private final BooleanSupplier inJta;
  private final JtaEnlistmentCheck jtaEnlistmentCheck = new JtaEnlistmentCheck();

  /** The current transaction is not one of the data source. */
  static final class OtherTransaction extends IllegalStateException {
    private static final long serialVersionUID = 1;

    OtherTransaction(DataSource database) {
      super(
          "The current transaction is not one of the data source "
              + database
              + ", so what is written there would not be part of it: use the transaction manager of"
              + " this data source, by @Transactional(transactionManager = …). With JTA, use a data"
              + " source that enlists its connections");
    }
  }

  /**
   * The connections of a database.
   *
   * @param inJta whether the thread is known to have a JTA transaction
   */
  public SpringTransactionConnections(DataSource database, BooleanSupplier inJta) {
    this.inJta = inJta;
    this.database = unwrapProxy(database);
  }

  /** The data source that Spring's transactions know: the one behind its proxy. */
  public static DataSource unwrapProxy(DataSource source) {
    DataSource found = source;
    while (found instanceof TransactionAwareDataSourceProxy proxy
        && proxy.getTargetDataSource() != null) {
      found = proxy.getTargetDataSource();
    }
    return found;
  }

  /**
   * The connection of the current transaction; to be {@linkplain #release released}.
   *
   * @throws IllegalStateException if the current transaction is not one of this database
   */
  public Connection acquireTransactionConnection() {
    if (isLocalTransactionConnection(TransactionSynchronizationManager.getResource(database))) {
      return DataSourceUtils.getConnection(database);
    }
    // Spring binds nothing for JTA, so only the connection can show that it is enlisted.
    if (TransactionSynchronizationManager.getResourceMap().values().stream()
        .noneMatch(SpringTransactionConnections::isLocalTransactionConnection)) {
      Connection connection = DataSourceUtils.getConnection(database);
      try {
        // The cached result that the pool enlists its connections holds only in a known JTA
        // transaction, so any other transaction is checked anew.
        if ((inJta.getAsBoolean() ? jtaEnlistmentCheck : new JtaEnlistmentCheck())
            .isEnlisted(connection)) {
          return connection;
        }
      } catch (SQLException failure) {
        release(connection);
        throw OutboxWriteVerifier.translateException("Joining the current transaction", failure);
      }
      release(connection);
    }
    throw new OtherTransaction(database);
  }

  public void release(Connection connection) {
    DataSourceUtils.releaseConnection(connection, database);
  }

  /** Whether this resource of the thread is the connection of a transaction of JDBC or JPA. */
  private static boolean isLocalTransactionConnection(@Nullable Object resource) {
    return resource instanceof ConnectionHolder holder && !isHeldForOtherDatabase(holder);
  }

  /** Whether Spring took this connection for a transaction of another database. */
  private static boolean isHeldForOtherDatabase(ConnectionHolder holder) {
    return !isJpaHolder(holder)
        && IS_TRANSACTION_ACTIVE_METHOD != null
        && Boolean.FALSE.equals(ReflectionUtils.invokeMethod(IS_TRANSACTION_ACTIVE_METHOD, holder));
  }

  /** Whether a JDBC manager has begun a transaction on the connection of one of JPA. */
  static boolean isJdbcTransactionInsideJpa(DataSource database) {
    return TransactionSynchronizationManager.getResource(database)
            instanceof ConnectionHolder holder
        && isJpaHolder(holder)
        && holder.isSynchronizedWithTransaction();
  }

  static boolean isJpaHolder(ConnectionHolder holder) {
    return !(holder.getConnectionHandle() instanceof SimpleConnectionHandle);
  }

  /** The JDBC address of a database, read from a connection that is left as it was. */
  public static String readJdbcUrl(DataSource database) throws SQLException {
    return readMetadata(database, metaData -> String.valueOf(metaData.getURL()));
  }

  static String readProductName(DataSource database) throws SQLException {
    return readMetadata(database, DatabaseMetaData::getDatabaseProductName);
  }

  /** The address of a database that has just answered. */
  public static DatabaseAddress identifyDatabase(DataSource database) throws SQLException {
    return readMetadata(
        database,
        metaData -> {
          if (!metaData.getConnection().isValid(JdbcTransactionRunner.STATEMENT_TIMEOUT_SECONDS)) {
            throw new SQLException("its connection does not answer");
          }
          return DatabaseAddress.of(metaData.getConnection());
        });
  }

  private interface MetadataReader<T> {
    T readFrom(DatabaseMetaData metaData) throws SQLException;
  }

  /**
   * Reads from the unwrapped connection. A pool that saw the call would roll back, which undoes
   * settings that it has not committed.
   */
  private static <T> T readMetadata(DataSource database, MetadataReader<T> reader)
      throws SQLException {
    try (Connection pooled = database.getConnection()) {
      Connection target = DataSourceUtils.getTargetConnection(pooled);
      Connection own =
          target.isWrapperFor(Connection.class) ? target.unwrap(Connection.class) : target;
      return reader.readFrom(own.getMetaData());
    }
  }
}
