// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import io.bowline.jdbc.engine.jta.JtaEnlistmentCheck;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The connection of the transaction that Spring manages on this thread. Thread-safe. */
public final class SpringTransactionConnections {
  public static final boolean HAS_JPA =
      Stream.of("jakarta.persistence.EntityManager", "org.springframework.orm.jpa.JpaDialect")
          .allMatch(type ->
              ClassUtils.isPresent(type, SpringTransactionConnections.class.getClassLoader()));

  private static final String NEW_TABLE_ADVICE =
      " failed, since its tables were created or rebuilt after the transaction's first read. Repeat"
          + " the transaction. If a bean publishes while it starts, give it"
          + " @DependsOn(\"bowlineTables\"), with the beans of your own migrations named first";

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
  private final @Nullable PlatformTransactionManager manager;
  private final JtaEnlistmentCheck jtaEnlistmentCheck = new JtaEnlistmentCheck();

  /** The current transaction is not one of the data source. */
  public static final class OtherTransaction extends IllegalStateException {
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
   * @param manager the application's, which may know that the thread has a JTA transaction
   */
  public SpringTransactionConnections(
      DataSource database, @Nullable PlatformTransactionManager manager) {
    this.manager = manager;
    this.database = CallerTransactionGuard.unwrapSpringProxy(database);
  }

  /**
   * The connection of the current transaction; to be {@linkplain #release released}.
   *
   * @throws IllegalStateException if the current transaction is not one of this database
   */
  public Connection acquireTransactionConnection() {
    if (hasLocalTransaction(database)) {
      return DataSourceUtils.getConnection(database);
    }
    // Spring binds nothing for JTA, so only the connection can show that it is enlisted.
    if (TransactionSynchronizationManager.getResourceMap().values().stream()
        .noneMatch(SpringTransactionConnections::isLocalTransactionConnection)) {
      Connection connection = DataSourceUtils.getConnection(database);
      try {
        // The cached result that the pool enlists its connections holds only in a known JTA
        // transaction, so any other transaction is checked anew.
        boolean inJta = JtaDataSourceSupport.hasActiveJtaTransaction(manager);
        if ((inJta ? jtaEnlistmentCheck : new JtaEnlistmentCheck()).isEnlisted(connection)) {
          return connection;
        }
      } catch (SQLException failure) {
        release(connection);
        throw translateException("Joining the current transaction", failure);
      }
      release(connection);
    }
    throw new OtherTransaction(database);
  }

  public void release(@Nullable Connection connection) {
    DataSourceUtils.releaseConnection(connection, database);
  }

  /** Whether the thread has the connection of a JDBC or JPA transaction of this database. */
  public static boolean hasLocalTransaction(DataSource database) {
    return isLocalTransactionConnection(TransactionSynchronizationManager.getResource(database));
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
  public static boolean isJdbcTransactionInsideJpa(DataSource database) {
    return TransactionSynchronizationManager.getResource(database)
            instanceof ConnectionHolder holder
        && isJpaHolder(holder)
        && holder.isSynchronizedWithTransaction();
  }

  static boolean isJpaHolder(ConnectionHolder holder) {
    return !(holder.getConnectionHandle() instanceof SimpleConnectionHandle);
  }

  /**
   * Whether a connection is that of a transaction, perhaps behind the wrappers of libraries.
   *
   * @param isInUse whether the transaction has run statements; before that, a lazy proxy is not
   *     asked, since it would choose its database too early
   */
  public static boolean isSameSession(Connection ofTransaction, boolean isInUse, Connection given)
      throws SQLException {
    Connection other = ConnectionWatch.targetOf(given);
    Connection own = ConnectionWatch.targetOf(ofTransaction);
    if (own.equals(other)) {
      return true;
    }
    if (other instanceof ConnectionProxy proxy) {
      return isSameSession(ofTransaction, isInUse, proxy.getTargetConnection());
    }
    return (isInUse || !(own instanceof ConnectionProxy))
        && !ofTransaction.isClosed()
        && sessionOf(ofTransaction).equals(sessionOf(other));
  }

  /** The connection that the metadata names, behind any watch. */
  private static Connection sessionOf(Connection connection) throws SQLException {
    Connection named = connection.getMetaData().getConnection();
    ConnectionWatch watch = ConnectionWatch.behindGuard(named).orElse(null);
    return watch == null ? named : watch.target().getMetaData().getConnection();
  }

  private static Stream<ConnectionHolder> boundHolders() {
    return TransactionSynchronizationManager.getResourceMap().values().stream()
        .filter(ConnectionHolder.class::isInstance)
        .map(ConnectionHolder.class::cast);
  }

  /** The connections that Spring holds for the thread. */
  public static List<Connection> listBound() {
    return boundHolders()
        .map(ConnectionHolder::getConnectionHandle)
        .filter(Objects::nonNull)
        .map(ConnectionHandle::getConnection)
        .toList();
  }

  /** Whether Spring holds this connection for the thread's transaction. */
  public static boolean isBoundToThread(Connection connection) throws SQLException {
    for (Connection bound : listBound()) {
      if (isSameSession(bound, false, connection)) {
        return true;
      }
    }
    return false;
  }

  /**
   * The time until a transaction times out; empty if it has no timeout.
   *
   * @param handle null if any connection of the thread may be that of the transaction
   */
  public static Optional<Duration> findTimeLeft(@Nullable ConnectionHandle handle) {
    return boundHolders()
        .filter(holder -> handle == null || handle.equals(holder.getConnectionHandle()))
        .map(ConnectionHolder::getDeadline)
        .filter(Objects::nonNull)
        .map(deadline -> Duration.between(Instant.now(), deadline.toInstant()))
        .min(Comparator.naturalOrder());
  }

  /** The time until the transaction of this connection times out; empty if it has no timeout. */
  public static Optional<Duration> findTimeLeftOf(Connection connection) throws SQLException {
    for (ConnectionHolder holder : boundHolders().filter(ConnectionHolder::hasTimeout).toList()) {
      ConnectionHandle handle = holder.getConnectionHandle();
      if (handle != null && isSameSession(handle.getConnection(), false, connection)) {
        return findTimeLeft(handle);
      }
    }
    return Optional.empty();
  }

  /** Converts a failure to Spring's type for it. */
  public static DataAccessException translateException(String task, SQLException failure) {
    String advised =
        SqlFailureClassifier.isTableNewerThanSnapshot(failure) ? task + NEW_TABLE_ADVICE : task;
    DataAccessException known =
        new SQLExceptionSubclassTranslator().translate(advised, null, failure);
    return known == null ? new UncategorizedSQLException(advised, null, failure) : known;
  }

  /** The JDBC address of a database, read from a connection that is left as it was. */
  public static String readJdbcUrl(DataSource database) throws SQLException {
    return readMetadata(database, metaData -> String.valueOf(metaData.getURL()));
  }

  public static String readProductName(DataSource database) throws SQLException {
    return readMetadata(database, DatabaseMetaData::getDatabaseProductName);
  }

  /** The address of a database that has just answered. */
  public static DatabaseAddress identifyDatabase(DataSource database) throws SQLException {
    return readMetadata(
        database,
        metaData -> {
          if (!metaData.getConnection().isValid(TransactionTimeouts.STATEMENT_TIMEOUT_SECONDS)) {
            throw new SQLException("its connection does not answer");
          }
          return DatabaseAddress.of(metaData.getConnection());
        });
  }

  /** Reads a fact about a database. */
  public interface MetadataReader<T> {
    T readFrom(DatabaseMetaData metaData) throws SQLException;
  }

  /**
   * Reads from the unwrapped connection. A pool that saw the call would roll back, which undoes
   * settings that it has not committed.
   */
  public static <T> T readMetadata(DataSource database, MetadataReader<T> reader)
      throws SQLException {
    try (Connection pooled = database.getConnection()) {
      Connection target = DataSourceUtils.getTargetConnection(pooled);
      Connection own =
          target.isWrapperFor(Connection.class) ? target.unwrap(Connection.class) : target;
      return reader.readFrom(own.getMetaData());
    }
  }
}
