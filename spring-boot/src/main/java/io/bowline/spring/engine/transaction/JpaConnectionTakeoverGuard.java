// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.engine.OncePerMinute;
import io.bowline.jdbc.engine.sql.Dialects;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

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
      "A JDBC transaction manager rolled back the connection of this JPA transaction, wholly or to"
          + " a savepoint, after a write to the outbox or the inbox. The entities might no longer"
          + " match that write, so the JPA transaction is rolled back too."
          + ADVICE;

  private static final String SECOND_CONNECTION_MESSAGE =
      "A JDBC transaction manager opened a second connection inside a JPA transaction, and appended"
          + " to the outbox there. Entities stay on the first connection, so they would be"
          + " separated from their messages."
          + ADVICE;

  private final ConnectionHolder jpaHolder;

  private Phase phase = Phase.NOTHING_WRITTEN;
  private @Nullable JdbcTransaction jdbcTransaction;

  /** Why the transaction must not commit, with the stack of the code that caused it. */
  private @Nullable IllegalStateException refusal;

  /** What joined transactions get; null until one of them has used the connection. */
  private @Nullable Connection connectionWithoutCommit;

  /** The callbacks of joined transactions, which wait for the end of the JPA transaction. */
  private final List<TransactionSynchronization> postponedCallbacks = new ArrayList<>();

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
      if (guard.isTransactionActive() && guard.mustJoin()) {
        TransactionAppendState.findInnermostOfJpa(database)
            .ifPresent(TransactionAppendState::deferJoinedAppends);
      }
    } else {
      TransactionAppendState.findInnermostOfJpa(database)
          .flatMap(TransactionAppendState::takeoverGuard)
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
    if (refusal == null) {
      refusal = new IllegalStateException(reason);
    }
  }

  /** Fails if a JDBC manager might have separated changes from their messages. */
  void requireNoRefusal() {
    if (refusal != null) {
      throw new IllegalStateException(refusal.getMessage(), refusal);
    }
  }

  /** A JDBC manager calls this first when it takes over, before it has used the connection. */
  @Override
  public void setSynchronizedWithTransaction(boolean takenOver) {
    // Hibernate's own listeners run after its commit, but before Spring's callbacks.
    if (takenOver && TransactionEndTracker.HAS_JPA && JpaSessions.haveTransactionsEnded()) {
      phase = Phase.ENDED;
    }
    if (takenOver && phase != Phase.ENDED) {
      jdbcTransaction =
          new JdbcTransaction(
              phase != Phase.NOTHING_WRITTEN || hasEntities() || mayHaveRunStatements());
    }
    super.setSynchronizedWithTransaction(takenOver);
  }

  private boolean mayHaveRunStatements() {
    Connection connection = super.getConnection();
    try {
      // A lazy proxy is not asked, since it would choose its database too early.
      return connection instanceof ConnectionProxy
          || Dialects.of(connection.getMetaData()).mayHaveOpenTransaction(connection);
    } catch (SQLException | RuntimeException unknown) {
      log.debug("The state of a JPA transaction's connection cannot be read", unknown);
      return true;
    }
  }

  /** A JDBC manager calls this for its statements, and again for its commit or rollback. */
  @Override
  public Connection getConnection() {
    if (jdbcTransaction != null
        && isTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(jdbcTransaction);
    }
    if (jdbcTransaction == null || !mustJoin()) {
      return super.getConnection();
    }
    if (connectionWithoutCommit == null) {
      connectionWithoutCommit =
          ConnectionWithoutCommit.wrap(super.getConnection(), this::postponeCallbacks);
    }
    return connectionWithoutCommit;
  }

  /**
   * Decides whether a JDBC transaction has to join. Without entities, it can commit its own
   * appends, since all changes are written.
   */
  private boolean mustJoin() {
    if (jdbcTransaction != null && jdbcTransaction.hasWritten && hasEntities()) {
      phase = Phase.JDBC_MUST_JOIN;
    }
    return phase == Phase.JDBC_MUST_JOIN;
  }

  /**
   * Postpones the callbacks of a joined transaction, since they expect its work to be committed.
   * Those that only track its end stay.
   */
  private void postponeCallbacks() {
    if (!isTransactionActive() || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return;
    }
    List<TransactionSynchronization> callbacks =
        TransactionSynchronizationManager.getSynchronizations();
    TransactionSynchronizationManager.clearSynchronization();
    TransactionSynchronizationManager.initSynchronization();
    for (TransactionSynchronization callback : callbacks) {
      if (callback instanceof JdbcTransaction
          || callback instanceof TransactionAppendState
          || callback instanceof TransactionEndTracker.TrackedTransaction) {
        TransactionSynchronizationManager.registerSynchronization(callback);
      } else {
        postponedCallbacks.add(callback);
      }
    }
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
      postponedCallbacks.stream()
          .filter(OutboxWriteVerifier.class::isInstance)
          .map(OutboxWriteVerifier.class::cast)
          .findFirst()
          .ifPresent(OutboxWriteVerifier::verifyAppendsAgain);
    }

    @Override
    public void afterCommit() {
      phase = Phase.ENDED;
      TransactionSynchronizationUtils.invokeAfterCommit(postponedCallbacks);
    }

    @Override
    public void afterCompletion(int status) {
      phase = Phase.ENDED;
      TransactionSynchronizationUtils.invokeAfterCompletion(postponedCallbacks, status);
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
