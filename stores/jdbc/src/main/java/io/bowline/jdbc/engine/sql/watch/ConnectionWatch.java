// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import io.bowline.engine.store.UnitOfWork;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stands between a connection and all code that uses it, so that a write can wait for the commit.
 * Any other use sends that write first, so the database sees the same statements in the same order
 * as if it had not waited. Once code has got hold of an object that is not watched, nothing waits
 * any more.
 *
 * <p>For the thread of the transaction. A statement of another thread also sends the write first.
 */
public final class ConnectionWatch {
  private static final Logger log = LoggerFactory.getLogger(ConnectionWatch.class);

  private final Connection target;

  /** Null if other code has the target too, so that this watch only serves a guard. */
  private final @Nullable ScriptSupport scripts;

  private final Connection connection;
  private final ReentrantLock lock = new ReentrantLock();

  /** The first failure with each error code in this transaction. Guarded by {@link #lock}. */
  private final Map<Integer, SQLException> failuresByCode = new LinkedHashMap<>(0);

  /** Stays set while it is sent, so that other threads wait for that. */
  private volatile @Nullable StagedWrite staged;

  /** Precedes {@link #staged}, and likewise stays set while it is sent. */
  private volatile @Nullable StagedOpening opening;

  /** Whether the statements that pass are those of the opening. Changed under {@link #lock}. */
  private volatile boolean isSendingOpening;

  /** Whether the commit has turned auto-commit on, before the owner of the connection asked. */
  private volatile boolean isAutoCommitEarly;

  private UnitLookup unitLookup = _ -> Optional.empty();
  private @Nullable SQLException commitRefusal;
  private boolean hasEscaped;
  private boolean hasSavepoint;
  private boolean hasRunStatement;

  /** Finds the transaction of a framework. */
  public interface UnitLookup {
    Optional<UnitOfWork> findUnit(Connection connection) throws SQLException;
  }

  /** Takes the place of a write that has failed, so that nothing is committed without it. */
  private record FailedWrite(SQLException failure) implements StagedWrite {
    @Override
    public void send() throws SQLException {
      throw new SQLException(
          "The transaction can only be rolled back. " + failure.getMessage(),
          failure.getSQLState(),
          failure.getErrorCode(),
          failure);
    }
  }

  /** Watches a connection that other code reaches only through {@link #connection} from now on. */
  public ConnectionWatch(Connection target, ScriptSupport scripts) {
    this.target = target;
    this.scripts = scripts;
    this.connection = new WatchedConnection(this, ConnectionGuard.NONE);
  }

  private ConnectionWatch(Connection shared) {
    this.target = shared;
    this.scripts = null;
    this.connection = shared;
  }

  /** The watch whose {@link #connection} this is. */
  public static Optional<ConnectionWatch> of(Connection connection) {
    return behindGuard(connection).filter(watch -> watch.connection.equals(connection));
  }

  /** The watch that sees all uses of a connection, which may be a {@linkplain #createView view}. */
  public static Optional<ConnectionWatch> behindGuard(Connection connection) {
    return connection instanceof WatchedConnection view && view.watch.scripts != null
        ? Optional.of(view.watch)
        : Optional.empty();
  }

  /**
   * Returns the connection behind a watch or a guard, and any other one unchanged. Calls on the
   * result are not seen, so it is only for those that run no statement.
   */
  public static Connection targetOf(Connection connection) {
    return connection instanceof WatchedConnection view ? view.watch.target : connection;
  }

  /** Creates a view of any connection whose calls a guard sees. It shares the watch, if any. */
  public static Connection createView(Connection connection, ConnectionGuard guard) {
    return new WatchedConnection(
        of(connection).orElseGet(() -> new ConnectionWatch(connection)), guard);
  }

  /** Has savepoints reported to the transaction that this finds at their time. */
  public void reportSavepointsTo(UnitLookup lookup) {
    unitLookup = lookup;
  }

  Optional<UnitOfWork> findUnit() throws SQLException {
    return unitLookup.findUnit(connection);
  }

  public Connection connection() {
    return connection;
  }

  /** The connection on which a staged write is sent. */
  public Connection target() {
    return target;
  }

  public ScriptSupport scripts() {
    return Objects.requireNonNull(scripts);
  }

  /** Whether a statement has run since the last commit or rollback. */
  public boolean hasRunStatement() {
    return hasRunStatement;
  }

  /** What statements have thrown since the last commit or rollback; one for each error code. */
  public List<SQLException> failures() {
    lock.lock();
    try {
      return List.copyOf(failuresByCode.values());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Replaces the staged write by the one that a function returns for it, which must include it.
   * Nothing is staged after a savepoint or a failure, where a rollback to a savepoint must be able
   * to undo the failure of the write.
   *
   * @param extension gets null if nothing is staged, and returns null to change nothing
   * @return false if nothing has changed
   */
  public boolean tryStage(Function<@Nullable StagedWrite, @Nullable StagedWrite> extension) {
    lock.lock();
    try {
      boolean mayStage = !hasEscaped && !hasSavepoint && failuresByCode.isEmpty();
      StagedWrite extended = mayStage ? extension.apply(staged) : null;
      if (extended != null) {
        staged = extended;
      }
      return extended != null;
    } finally {
      lock.unlock();
    }
  }

  /** Keeps the first statements of a transaction until the connection is used, if that is seen. */
  public boolean tryStageOpening(StagedOpening first) {
    if (hasEscaped || staged != null) {
      return false;
    }
    opening = first;
    hasRunStatement = true;
    return true;
  }

  boolean isStaged(StagedOpening first) {
    return first.equals(opening);
  }

  /** Whether this opening is staged, and is not being sent. */
  public boolean isAwaitingUse(StagedOpening first) {
    return isStaged(first) && !isSendingOpening;
  }

  /** Drops the opening before a rollback behind this watch, or waits until it has been sent. */
  public void dropOpening() {
    lock.lock();
    try {
      opening = null;
    } finally {
      lock.unlock();
    }
  }

  boolean hasStagedWrite() {
    return staged != null;
  }

  /** Sends the opening if one is staged, possibly with this statement. */
  public void sendOpening(@Nullable FirstStatement following) throws SQLException {
    if (opening == null) {
      return;
    }
    lock.lock();
    try {
      StagedOpening first = opening;
      if (first != null && !isSendingOpening) {
        isSendingOpening = true;
        try {
          first.send(following);
          opening = null;
        } finally {
          isSendingOpening = false;
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Null unless the statement might share the round trip of an opening. */
  @Nullable FirstStatement prepareFirst(String sql) throws SQLException {
    StagedOpening first = opening;
    if (first == null || lock.isHeldByCurrentThread() || !first.canPrecede(sql)) {
      return null;
    }
    StagedWrite write = staged;
    return new FirstStatement(this, first, sql, write != null && write.mayFollow(sql));
  }

  /** Sends the staged write, if there is one. After its failure, each further call fails too. */
  public void sendStagedWrite() throws SQLException {
    sendOpening(null);
    if (staged == null) {
      return;
    }
    lock.lock();
    try {
      StagedWrite write = staged;
      if (write != null && !isSendingOpening) {
        send(write);
      }
    } finally {
      lock.unlock();
    }
  }

  private void send(StagedWrite write) throws SQLException {
    try {
      write.send();
      staged = null;
    } catch (SQLException | RuntimeException | Error failure) {
      if (!(write instanceof FailedWrite)) {
        write.drop();
        staged =
            new FailedWrite(failure instanceof SQLException sql ? sql : new SQLException(failure));
      }
      throw failure;
    }
  }

  /** Reports that the commit has turned auto-commit on. Any further use turns it off again. */
  public void recordEarlyAutoCommit() throws SQLException {
    isAutoCommitEarly = true;
    target.setAutoCommit(true); // takes no round trip, and lets the pool know
  }

  /** Records that a staged write has failed at the commit, so that nothing was stored. */
  public void recordRefusedCommit(SQLException cause) {
    commitRefusal = cause;
  }

  /**
   * Why the last commit has stored nothing; empty unless a staged write is known to be the cause.
   */
  public Optional<SQLException> findCommitRefusal() {
    return Optional.ofNullable(commitRefusal);
  }

  /** Forgets the savepoints and failures of a transaction that has ended. */
  public void resetForNextTransaction() {
    lock.lock();
    try {
      failuresByCode.clear();
      hasSavepoint = false;
      hasRunStatement = false;
    } finally {
      lock.unlock();
    }
  }

  void beforeUse() throws SQLException {
    sendStagedWrite();
    if (isAutoCommitEarly) {
      setAutoCommit(false);
    }
  }

  /** Returns whether the statement may run ahead of the staged write. */
  boolean beforePreparing(String sql) throws SQLException {
    sendOpening(null);
    StagedWrite write = staged;
    if (write != null && write.mayFollow(sql)) {
      return true;
    }
    beforeUse();
    return false;
  }

  void beforeSavepoint() throws SQLException {
    beforeUse();
    hasSavepoint = true;
  }

  /** Reports a statement, as one that has run on the {@link #target}. */
  public void recordStatement() {
    hasRunStatement = true;
  }

  /** Called before code gets an object of the pool or the driver. */
  void recordEscape() throws SQLException {
    lock.lock();
    try {
      hasEscaped = true;
      beforeUse();
    } finally {
      lock.unlock();
    }
  }

  /** An array and a cursor lead to the driver's statement, and so to its connection. */
  <T> T inspectValue(T value) throws SQLException {
    if (!isPlain(value) && (value instanceof Array || value instanceof ResultSet)) {
      recordEscape();
    }
    return value;
  }

  /** A test for a class costs less than one for an interface. */
  private static boolean isPlain(@Nullable Object value) {
    return value instanceof String || value instanceof Number;
  }

  SQLException recordFailure(SQLException thrown) {
    lock.lock();
    try {
      for (Throwable chained : thrown) {
        if (chained instanceof SQLException failure) {
          failuresByCode.putIfAbsent(failure.getErrorCode(), failure);
        }
      }
      return thrown;
    } finally {
      lock.unlock();
    }
  }

  boolean getAutoCommit() throws SQLException {
    return target.getAutoCommit() && !isAutoCommitEarly;
  }

  void setAutoCommit(boolean autoCommit) throws SQLException {
    sendStagedWrite();
    if (!autoCommit && target.getAutoCommit()) {
      resetForNextTransaction();
    }
    target.setAutoCommit(autoCommit);
    isAutoCommitEarly = false;
  }

  void commit() throws SQLException {
    lock.lock();
    try {
      commitRefusal = null;
      sendOpening(null);
      if (staged == null) {
        beforeUse();
      }
      if (sendAtCommit()) {
        reportCommitToPool();
      } else {
        target.commit();
      }
      resetForNextTransaction();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Rolls back if the write fails. A manager may not do so after a failed commit, and its return to
   * auto-commit would then store the changes without the write.
   */
  private boolean sendAtCommit() throws SQLException {
    StagedWrite write = staged;
    try {
      boolean isCommitted = write != null && write.sendAtCommit();
      staged = null;
      return isCommitted;
    } catch (SQLException | RuntimeException | Error failure) {
      staged =
          new FailedWrite(failure instanceof SQLException sql ? sql : new SQLException(failure));
      Objects.requireNonNull(write).drop();
      try {
        rollback();
      } catch (SQLException | RuntimeException alsoFailed) {
        failure.addSuppressed(alsoFailed);
      }
      throw failure;
    }
  }

  /** Takes no round trip, since the driver knows that no transaction is open. */
  private void reportCommitToPool() {
    try {
      target.commit();
    } catch (SQLException | RuntimeException failure) {
      log.debug("A connection has failed after its commit", failure);
    }
  }

  /** Until the rollback has succeeded, the write keeps other code from committing. */
  void rollback() throws SQLException {
    lock.lock();
    try {
      StagedWrite write = staged;
      if (write == null && opening == null) {
        beforeUse();
      }
      target.rollback();
      opening = null;
      staged = null;
      resetForNextTransaction();
      if (write != null) {
        write.drop();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Some pools commit at the close, or leave the transaction to the next borrower. */
  void close() throws SQLException {
    try (target) {
      if ((staged != null || opening != null) && !target.isClosed()) {
        rollback();
      }
    }
  }
}
