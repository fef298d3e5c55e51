// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import io.bowline.engine.store.UnitOfWork;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A connection of a {@link ConnectionWatch}, or an object that was obtained from it. The build
 * generates a subclass for each interface of JDBC, by {@code src/build/Forwarders.java}. Their
 * methods call these steps around the driver's.
 */
abstract class WatchedObject implements Wrapper {
  private static final String SPACE = "(?:\\s++|/\\*.*?\\*/|--[^\\n]*+)*+";

  private static final Pattern SAVEPOINT_STATEMENT =
      Pattern.compile(
          "(?is)_(?:savepoint|(?<rollback>rollback)_(?:(?:work|transaction)_)?to(?:_savepoint\\b)?)\\b_[\"`]?(?<name>[^\\s\"`;/]+)"
              .replace("_", SPACE));

  final ConnectionWatch watch;
  final ConnectionGuard guard;
  private final Origin origin;
  private final Wrapper wrapped;

  /** Whether the held write has allowed the prepared SQL to run first. Other SQL ends that. */
  private boolean overtakesStagedWrite;

  /**
   * Where an object has come from.
   *
   * @param connection null for the connection itself
   * @param statement that of rows; null for other objects, and for metadata that has none
   * @param preparedSql null unless the object is a prepared statement
   */
  record Origin(
      ConnectionWatch watch,
      ConnectionGuard guard,
      @Nullable Connection connection,
      @Nullable WatchedObject statement,
      @Nullable String preparedSql,
      boolean overtakesStagedWrite) {}

  WatchedObject(Origin origin, Wrapper wrapped) {
    this.origin = origin;
    this.wrapped = wrapped;
    this.watch = origin.watch;
    this.guard = origin.guard;
    this.overtakesStagedWrite = origin.overtakesStagedWrite;
  }

  final Origin origin(@Nullable String preparedSql, boolean overtakes) {
    return new Origin(watch, guard, getConnection(), null, preparedSql, overtakes);
  }

  public final Connection getConnection() {
    return origin.connection == null ? (Connection) this : origin.connection;
  }

  public final @Nullable Statement getStatement() {
    return (Statement) origin.statement;
  }

  final boolean isGuarded() {
    return !guard.equals(ConnectionGuard.NONE);
  }

  final void requireValid(String method) throws SQLException {
    if (guard.isInvalidated()) {
      throw new SQLException(
          method
              + "() was called after the handler had returned, when its connection is no longer"
              + " valid");
    }
  }

  final void beforeUse() throws SQLException {
    if (!Objects.requireNonNullElse(origin.statement, this).overtakesStagedWrite) {
      watch.beforeUse();
    }
  }

  /** Returns whether the statement may run ahead of the held write. */
  final boolean beforePreparing(String sql) throws SQLException {
    guard.inspectSql(sql);
    return watch.beforePreparing(sql);
  }

  /**
   * @param sql null if the call has only the prepared SQL
   */
  final void beforeOtherSql(@Nullable String sql) throws SQLException {
    if (sql != null) {
      guard.inspectSql(sql);
      overtakesStagedWrite = false;
    }
    beforeUse();
  }

  final void beforeExecution(@Nullable String sql) throws SQLException {
    if (sql != null) {
      guard.inspectSql(sql);
      overtakesStagedWrite = false;
    }
    guard.beforeExecution(executedSql(sql));
    watch.recordStatement();
    beforeUse();
  }

  final <T extends @Nullable Object> T afterExecution(@Nullable String sql, T result)
      throws SQLException {
    Matcher savepoint = SAVEPOINT_STATEMENT.matcher(executedSql(sql));
    if (savepoint.lookingAt()) {
      String name = savepoint.group("name").toLowerCase(Locale.ROOT);
      if (savepoint.group("rollback") == null) {
        findUnit().ifPresent(unit -> unit.recordSavepoint(name));
      } else {
        findUnit().ifPresent(unit -> unit.rollBackToNamed(name));
        guard.afterRollbackToSavepoint();
      }
    }
    return result;
  }

  /** The transaction to which savepoints are reported. */
  final Optional<UnitOfWork> findUnit() throws SQLException {
    return guard.findPart(UnitOfWork.class) instanceof UnitOfWork unit
        ? Optional.of(unit)
        : watch.findUnit();
  }

  private String executedSql(@Nullable String given) {
    return given == null ? Objects.requireNonNullElse(origin.preparedSql, "") : given;
  }

  final void beforeBatch() throws SQLException {
    guard.beforeBatch();
    watch.recordStatement();
    beforeUse();
  }

  final SQLException reportFailure(SQLException failure) {
    guard.onCallFailed(failure);
    return failure;
  }

  final SQLException reportStatementFailure(SQLException failure) {
    return reportFailure(watch.recordFailure(failure));
  }

  final @Nullable ResultSet watchRows(@Nullable ResultSet rows) throws SQLException {
    if (rows == null) {
      return null;
    }
    WatchedObject statement = this;
    if (this instanceof DatabaseMetaData || this instanceof ResultSet) {
      Statement ofDriver = rows.getStatement();
      statement = ofDriver == null ? null : new StatementForwarder(origin(null, false), ofDriver);
    }
    return new ResultSetForwarder(
        new Origin(watch, guard, getConnection(), statement, null, false), rows);
  }

  /** A guard must also see the failures of a cursor. */
  final @Nullable Object watchValue(@Nullable Object value) throws SQLException {
    if (value == null) {
      return null;
    }
    return watch.inspectValue(value) instanceof ResultSet cursor && isGuarded()
        ? watchRows(cursor)
        : value;
  }

  @Override
  public final boolean isWrapperFor(Class<?> type) throws SQLException {
    if (guard.findPart(type) != null) {
      return true;
    }
    requireValid("isWrapperFor");
    return isOnlyTypeOfDriver(type) || wrapped.isWrapperFor(type);
  }

  @Override
  public final <T> T unwrap(Class<T> type) throws SQLException {
    Object own = isGuarded() && type.isInstance(this) ? this : guard.findPart(type);
    if (own != null) {
      return type.cast(own);
    }
    requireValid("unwrap");
    guard.beforeUnwrap();
    try {
      watch.recordEscape();
      return isOnlyTypeOfDriver(type) ? type.cast(wrapped) : wrapped.unwrap(type);
    } catch (SQLException failure) {
      throw reportFailure(failure);
    }
  }

  /** HikariCP's connection does not unwrap to its own class, and a cast cannot reach it here. */
  private boolean isOnlyTypeOfDriver(Class<?> type) {
    return type.isInstance(wrapped) && !type.isInstance(this);
  }

  @Override
  public final String toString() {
    return guard.isLentToHandler()
        ? wrapped.getClass().getSimpleName() + " lent to a handler"
        : wrapped.toString();
  }
}
