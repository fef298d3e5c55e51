// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.engine.OncePerMinute;
import io.bowline.jdbc.engine.sql.Dialects;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Date;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes JDBC managers join a JPA transaction that has written to an outbox or an inbox. Left alone,
 * such a manager takes over JPA's connection, and ends the transaction there while JPA still has
 * changes in memory. Once it has to join, its commit is left to JPA, and its rollback fails the JPA
 * transaction.
 *
 * <p>Only the holder of the connection sees a manager that is no bean, so this class replaces JPA's
 * holder: at the start if JPA's manager is a bean, and otherwise at the first write. For the thread
 * of the transaction.
 */
final class JpaConnectionTakeoverGuard extends ConnectionHolder {
  private static final Logger log = LoggerFactory.getLogger(JpaConnectionTakeoverGuard.class);
  private static final OncePerMinute WARNING_LIMITER = new OncePerMinute();

  private static final String ADVICE = " Give that code the JpaTransactionManager";

  private static final String ROLLBACK_BEFORE_APPEND_MESSAGE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction before an"
          + " append, so the message might be sent without the changes that were written by then."
          + ADVICE;

  private static final String ROLLBACK_AFTER_WRITE_MESSAGE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction after a write"
          + " to the outbox or the inbox. The entities might no longer match that, so the JPA"
          + " transaction is rolled back too."
          + ADVICE;

  private static final String SECOND_CONNECTION_MESSAGE =
      "A JDBC transaction manager opened a second connection inside a JPA transaction, and appended"
          + " to the outbox there. Entities stay on the first connection, so they would be"
          + " separated from their messages."
          + ADVICE;

  private final ConnectionHolder jpaHolder;

  private Phase phase = Phase.NOTHING_WRITTEN;
  private @Nullable JdbcTransaction jdbcTransaction;
  private @Nullable String refusalReason;

  /** What joined transactions get; null until one of them has used the connection. */
  private @Nullable Connection connectionWithoutCommit;

  /** The first appends of a joined transaction, which JPA's commit verifies again. */
  private Optional<OutboxWriteVerifier> joinedAppends = Optional.empty();

  private enum Phase {
    /** JDBC managers may end the transaction, as they do without Bowline. */
    NOTHING_WRITTEN,
    /** A JDBC manager's rollback may have undone changes, which JPA must no longer announce. */
    CHANGES_UNDONE,
    /** Only JPA may end the transaction. */
    JDBC_MUST_JOIN,
    /** JPA writes nothing more, so its remaining callbacks may use any manager. */
    ENDED
  }

  private JpaConnectionTakeoverGuard(ConnectionHolder jpaHolder) {
    super(Objects.requireNonNull(jpaHolder.getConnectionHandle()));
    this.jpaHolder = jpaHolder;
    Date deadline = jpaHolder.getDeadline();
    if (deadline != null) {
      setTimeoutInMillis(deadline.toInstant().toEpochMilli() - System.currentTimeMillis());
    }
  }

  /**
   * Replaces JPA's holder, unless that is done. JPA's manager unbinds it as it would its own. Empty
   * unless the current transaction of the database is one of JPA or Hibernate.
   */
  static Optional<JpaConnectionTakeoverGuard> bindToJpaTransaction(DataSource database) {
    if (!(TransactionSynchronizationManager.getResource(database)
            instanceof ConnectionHolder holder)
        || holder.getConnectionHandle() == null
        || !SpringTransactionConnections.isJpaHolder(holder)
        || SpringTransactionConnections.isJdbcTransactionInsideJpa(database)
        || TransactionEndTracker.hasCurrentTransactionEnded()
        || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return Optional.empty();
    }
    if (holder instanceof JpaConnectionTakeoverGuard bound) {
      return Optional.of(bound);
    }
    JpaConnectionTakeoverGuard guard = new JpaConnectionTakeoverGuard(holder);
    TransactionSynchronizationManager.unbindResource(database);
    TransactionSynchronizationManager.bindResource(database, guard);
    TransactionSynchronizationManager.registerSynchronization(guard.new JpaTransaction());
    return Optional.of(guard);
  }

  /**
   * Records that the thread is about to write to an outbox or an inbox in this database. Does
   * nothing outside a JPA transaction.
   *
   * @throws IllegalStateException if a JDBC manager has separated the write from its changes
   */
  static void recordWrite(DataSource database) {
    bindToJpaTransaction(database);
    if (TransactionSynchronizationManager.getResource(database)
        instanceof JpaConnectionTakeoverGuard guard) {
      guard.recordWriteOnOwnConnection();
    } else {
      TransactionAppendState.findInnermostGuard(database)
          .ifPresent(JpaConnectionTakeoverGuard::checkWriteOnSecondConnection);
    }
  }

  private void recordWriteOnOwnConnection() {
    if (phase == Phase.ENDED) {
      return;
    }
    JdbcTransaction writer = isTransactionActive() ? jdbcTransaction : null;
    if (phase == Phase.CHANGES_UNDONE && (writer == null || hasEntities())) {
      preventCommit(ROLLBACK_BEFORE_APPEND_MESSAGE);
    } else if (writer == null) {
      phase = Phase.JDBC_MUST_JOIN;
    } else {
      writer.hasWritten = true;
    }
    requireNoRefusal();
  }

  /** A JDBC manager that has taken over the connection can suspend it, but not JPA's session. */
  private void checkWriteOnSecondConnection() {
    if (jdbcTransaction != null
        && (phase == Phase.JDBC_MUST_JOIN || (!jdbcTransaction.hasEnded && hasEntities()))) {
      preventCommit(SECOND_CONNECTION_MESSAGE);
      requireNoRefusal();
    }
  }

  private static boolean hasEntities() {
    return !TransactionEndTracker.HAS_JPA || JpaSessions.hasEntities();
  }

  private void preventCommit(String reason) {
    phase = Phase.JDBC_MUST_JOIN;
    refusalReason = Objects.requireNonNullElse(refusalReason, reason);
  }

  /** Fails if a JDBC manager might have separated changes from their messages. */
  void requireNoRefusal() {
    if (refusalReason != null) {
      throw new IllegalStateException(refusalReason);
    }
  }

  /** Records that JPA writes nothing more, so that later callbacks may use a JDBC manager. */
  void recordEndOfJpaTransaction() {
    phase = Phase.ENDED;
  }

  /** A JDBC manager calls this first when it takes over, before it has used the connection. */
  @Override
  public void setSynchronizedWithTransaction(boolean takenOver) {
    if (takenOver && phase != Phase.ENDED) {
      requireNoRefusal();
      jdbcTransaction =
          new JdbcTransaction(
              phase != Phase.NOTHING_WRITTEN || hasEntities() || mayHaveRunStatements());
    }
    super.setSynchronizedWithTransaction(takenOver);
  }

  private boolean mayHaveRunStatements() {
    Connection connection = super.getConnection();
    try {
      return Dialects.of(connection.getMetaData()).mayHaveOpenTransaction(connection);
    } catch (SQLException | RuntimeException unknown) {
      log.debug("The state of a JPA transaction's connection cannot be read", unknown);
      return true;
    }
  }

  /** A JDBC manager calls this for its statements, and again for its commit or rollback. */
  @Override
  public Connection getConnection() {
    if (jdbcTransaction == null || !isTransactionActive()) {
      return super.getConnection();
    }
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(jdbcTransaction);
    }
    // Without entities, a JDBC transaction can commit its own appends: all changes are written.
    if (jdbcTransaction.hasWritten && hasEntities()) {
      phase = Phase.JDBC_MUST_JOIN;
    }
    if (phase != Phase.JDBC_MUST_JOIN) {
      return super.getConnection();
    }
    if (connectionWithoutCommit == null) {
      connectionWithoutCommit = ConnectionWithoutCommit.wrap(super.getConnection());
    }
    return connectionWithoutCommit;
  }

  /**
   * JPA's manager sets rollback-only on its original connection holder, and a JDBC manager must not
   * commit after that.
   */
  @Override
  public boolean isRollbackOnly() {
    return super.isRollbackOnly() || jpaHolder.isRollbackOnly();
  }

  /**
   * Resets this connection holder, and the rollback-only flag of JPA's holder. A JDBC transaction
   * manager calls this when its transaction has ended.
   */
  @Override
  public void clear() {
    super.clear();
    jpaHolder.resetRollbackOnly();
    jdbcTransaction = null;
  }

  /**
   * Lets JPA's connection holder create the savepoint. Each holder numbers its own savepoints, and
   * a repeated name would replace an earlier savepoint.
   */
  @Override
  public Savepoint createSavepoint() throws SQLException {
    return jpaHolder.createSavepoint();
  }

  /** Follows a transaction of a JDBC manager on JPA's connection. */
  private final class JdbcTransaction implements TransactionSynchronization {
    private final boolean followsOtherWork;
    private boolean hasWritten;
    private boolean hasEnded;

    JdbcTransaction(boolean followsOtherWork) {
      this.followsOtherWork = followsOtherWork;
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void savepointRollback(Object savepoint) {
      if (hasEntities() && (hasWritten || phase == Phase.JDBC_MUST_JOIN)) {
        preventCommit(ROLLBACK_AFTER_WRITE_MESSAGE);
      }
    }

    @Override
    public void afterCommit() {
      hasEnded = true;
      if (phase == Phase.JDBC_MUST_JOIN && joinedAppends.isEmpty()) {
        joinedAppends =
            TransactionSynchronizationManager.getSynchronizations().stream()
                .filter(OutboxWriteVerifier.class::isInstance)
                .map(OutboxWriteVerifier.class::cast)
                .findFirst();
      }
    }

    @Override
    public void afterCompletion(int status) {
      hasEnded = true;
      if (status != STATUS_COMMITTED && phase == Phase.JDBC_MUST_JOIN) {
        preventCommit(ROLLBACK_AFTER_WRITE_MESSAGE);
      } else if (status != STATUS_COMMITTED && followsOtherWork) {
        phase = Phase.CHANGES_UNDONE;
      }
    }
  }

  /** Follows the JPA transaction. It runs first, since later callbacks may use any manager. */
  private final class JpaTransaction implements TransactionSynchronization {
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      requireNoRefusal();
      joinedAppends.ifPresent(appends -> appends.beforeCommit(readOnly));
    }

    @Override
    public void afterCommit() {
      recordEndOfJpaTransaction();
      joinedAppends.ifPresent(OutboxWriteVerifier::afterCommit);
    }

    @Override
    public void afterCompletion(int status) {
      recordEndOfJpaTransaction();
      if (status == STATUS_COMMITTED || connectionWithoutCommit == null) {
        return;
      }
      String name =
          Objects.requireNonNullElse(
              TransactionSynchronizationManager.getCurrentTransactionName(), "(unnamed)");
      if (WARNING_LIMITER.allows(name)) {
        log.warn(
            "JPA transaction {} failed, and with it the work of a JDBC transaction manager inside"
                + " it, such as an audit record or the release of a lock. That manager had to join,"
                + " since the transaction used an outbox or an inbox."
                + ADVICE
                + ", with which it can commit on its own. Logged at most once a minute",
            name);
      }
    }
  }
}
