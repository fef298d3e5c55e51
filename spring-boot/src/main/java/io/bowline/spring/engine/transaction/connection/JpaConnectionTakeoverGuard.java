// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.spring.engine.transaction.connection.TakeoverPhase.Event;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes JDBC managers join a JPA transaction that has written to an outbox or an inbox. Left alone,
 * such a manager takes over JPA's connection, and ends the transaction there while JPA still has
 * changes in memory. Once it has to join, its commit is left to JPA. Its rollback undoes only its
 * own statements if those have touched neither JPA nor an outbox, and otherwise fails the JPA
 * transaction.
 *
 * <p>Only the holder of the connection sees a manager that is no bean, so this class replaces JPA's
 * holder: at the start if JPA's manager is a bean, and otherwise at the first write. It translates
 * Spring's calls to the events of {@link TakeoverPhase}. For the thread of the transaction.
 */
public final class JpaConnectionTakeoverGuard extends ConnectionHolder {
  private static final Logger log = LoggerFactory.getLogger(JpaConnectionTakeoverGuard.class);
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(log);

  private static final int MAX_REPORTED_JOINS = 100;
  private static final Set<String> TRANSACTIONS_WITH_REPORTED_JOIN = ConcurrentHashMap.newKeySet();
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
  private final UnitOfWork unit;

  private final Predicate<TransactionSynchronization> callbackAdopter;
  private final String transactionName =
      Objects.requireNonNullElse(
          TransactionSynchronizationManager.getCurrentTransactionName(), "(unnamed)");
  private TakeoverPhase phase = TakeoverPhase.NOTHING_WRITTEN;
  private @Nullable JdbcTransaction jdbcTransaction;

  /** What JDBC transactions get that have joined, or have a savepoint; null until one does. */
  private @Nullable Connection borrowedConnection;

  private boolean hasJoined;
  private boolean watchesJpa;
  private boolean isCheckingEntities;

  /**
   * A JDBC manager might have separated changes from their messages. Has the stack of that code.
   */
  public static final class Separation extends IllegalStateException {
    private static final long serialVersionUID = 1;

    private Separation(String message) {
      super(message);
    }

    /** The exception for a later caller. */
    public IllegalStateException toFailure() {
      return new IllegalStateException(getMessage(), this);
    }
  }

  private JpaConnectionTakeoverGuard(
      ConnectionHolder jpaHolder,
      UnitOfWork unit,
      Predicate<TransactionSynchronization> callbackAdopter) {
    super(Objects.requireNonNull(jpaHolder.getConnectionHandle()));
    this.jpaHolder = jpaHolder;
    this.unit = unit;
    this.callbackAdopter = callbackAdopter;
    Date deadline = jpaHolder.getDeadline();
    if (deadline != null) {
      setTimeoutInMillis(deadline.toInstant().toEpochMilli() - System.currentTimeMillis());
    }
  }

  /**
   * Whether the current transaction of this database is one of JPA or Hibernate without a guard.
   */
  public static boolean isMissing(DataSource database) {
    return TransactionSynchronizationManager.getResource(database)
            instanceof ConnectionHolder holder
        && !(holder instanceof JpaConnectionTakeoverGuard)
        && holder.getConnectionHandle() != null
        && SpringTransactionConnections.isJpaHolder(holder)
        && !holder.isSynchronizedWithTransaction()
        && TransactionSynchronizationManager.isSynchronizationActive();
  }

  /**
   * Replaces JPA's holder. JPA's manager unbinds the guard as it would its own.
   *
   * @param callbackAdopter is offered each callback of a joined transaction that commits, and
   *     returns whether it will run that callback at the end of JPA
   */
  public static JpaConnectionTakeoverGuard bind(
      DataSource database, UnitOfWork unit, Predicate<TransactionSynchronization> callbackAdopter) {
    var guard =
        new JpaConnectionTakeoverGuard(
            (ConnectionHolder) TransactionSynchronizationManager.unbindResource(database),
            unit,
            callbackAdopter);
    TransactionSynchronizationManager.bindResource(database, guard);
    return guard;
  }

  private void applyEvent(Event event) {
    phase = phase.after(event);
    if (phase == TakeoverPhase.REFUSED) {
      unit.forbidCommitForGood(
          new Separation(
              switch (event) {
                case WRITE -> ROLLBACK_BEFORE_APPEND_MESSAGE;
                case ROLLBACK, ROLLBACK_OF_EARLIER_WORK -> ROLLBACK_AFTER_WRITE_MESSAGE;
                default -> SECOND_CONNECTION_MESSAGE;
              }));
    }
  }

  /** A JDBC transaction can commit its own writes while JPA has no change in memory. */
  public void recordWrite() {
    forbidRollbackToBegin();
    if (jdbcTransaction != null && isTransactionActive() && !hasUnwrittenChanges()) {
      jdbcTransaction.hasWritten = true;
    } else {
      applyEvent(Event.WRITE);
    }
    if (phase == TakeoverPhase.REFUSED) {
      requireNoSeparation();
    }
  }

  /** A JDBC manager that has taken over the connection can suspend it, but not JPA's session. */
  public void recordWriteOnSecondConnection() {
    if (jdbcTransaction != null) {
      applyEvent(
          !jdbcTransaction.hasEnded && hasEntities()
              ? Event.WRITE_ELSEWHERE_WITH_ENTITIES
              : Event.WRITE_ELSEWHERE);
      requireNoSeparation();
    }
  }

  public void recordEndOfJpa(boolean committed) {
    applyEvent(Event.END_OF_JPA);
    if (!committed && hasJoined) {
      THROTTLED_LOG.warnFor(
          transactionName,
          "JPA transaction {} failed, and with it the work of a JDBC transaction manager that had"
              + " to join it, such as an audit record or the release of a lock."
              + ADVICE
              + ", with which it can commit on its own",
          transactionName);
    }
  }

  /** Whether a JDBC transaction is open that commits the connection without waiting for JPA. */
  public boolean letsJdbcCommit() {
    return isTransactionActive() && !phase.mustJdbcJoin();
  }

  /** Whether the thread is in a JDBC transaction whose commit is left to JPA. */
  public static boolean isInJoinedJdbcTransaction() {
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      if (resource instanceof JpaConnectionTakeoverGuard guard && guard.isTransactionActive()) {
        guard.noticeNewEntities();
        return guard.phase.mustJdbcJoin();
      }
    }
    return false;
  }

  private static boolean hasEntities() {
    return !SpringTransactionConnections.HAS_JPA || JpaSessions.hasEntities();
  }

  /** The check can call the entities' listeners, which may use the connection. */
  private boolean hasUnwrittenChanges() {
    if (!SpringTransactionConnections.HAS_JPA || isCheckingEntities) {
      return true;
    }
    isCheckingEntities = true;
    try {
      return JpaSessions.hasUnwrittenChanges();
    } finally {
      isCheckingEntities = false;
    }
  }

  /** JPA or an outbox has used the connection, and would not know that its work was undone. */
  private void forbidRollbackToBegin() {
    if (jdbcTransaction != null) {
      jdbcTransaction.begin = null;
    }
  }

  /** Marks the begin of a JDBC transaction; null if no earlier statement is known to need that. */
  private @Nullable Savepoint trySetSavepoint() {
    if (!SpringTransactionConnections.HAS_JPA
        || super.getConnection() instanceof ConnectionProxy
        || !mayHaveRunStatements()) {
      return null;
    }
    watchesJpa = watchesJpa || JpaSessions.watchStatements(this::forbidRollbackToBegin);
    try {
      return watchesJpa ? createSavepoint() : null;
    } catch (SQLException refused) {
      log.debug("The begin of a JDBC transaction cannot be marked", refused);
      return null;
    }
  }

  private void requireNoSeparation() {
    if (unit.findRefusal().orElse(null) instanceof Separation separation) {
      throw separation.toFailure();
    }
  }

  /** A JDBC manager calls this first when it takes over, before it has used the connection. */
  @Override
  public void setSynchronizedWithTransaction(boolean takenOver) {
    // Hibernate's own listeners run after its commit, but before Spring's callbacks.
    if (takenOver && SpringTransactionConnections.HAS_JPA && JpaSessions.haveTransactionsEnded()) {
      applyEvent(Event.END_OF_JPA);
    }
    if (takenOver && phase != TakeoverPhase.ENDED) {
      Savepoint begin = trySetSavepoint();
      jdbcTransaction =
          new JdbcTransaction(
              begin != null
                  || phase != TakeoverPhase.NOTHING_WRITTEN
                  || hasEntities()
                  || mayHaveRunStatements(),
              begin);
    }
    super.setSynchronizedWithTransaction(takenOver);
  }

  private boolean mayHaveRunStatements() {
    Connection connection = super.getConnection();
    try {
      // A lazy proxy is not asked, since it would choose its database too early.
      return connection instanceof ConnectionProxy
          || Dialects.of(connection.getMetaData())
              .transactionControl()
              .mayHaveOpenTransaction(connection);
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
    noticeNewEntities();
    if (jdbcTransaction == null || (!phase.mustJdbcJoin() && jdbcTransaction.begin == null)) {
      return super.getConnection();
    }
    if (phase.mustJdbcJoin() && !hasJoined) {
      hasJoined = true;
      logFirstJoin();
    }
    if (borrowedConnection == null) {
      borrowedConnection = BorrowedJpaConnection.wrap(super.getConnection(), new Lending());
    }
    return borrowedConnection;
  }

  private final class Lending implements BorrowedJpaConnection.Lender {
    @Override
    public boolean isJoined() {
      return phase.mustJdbcJoin();
    }

    @Override
    public void onJoinedCommit() {
      postponeCallbacks();
    }

    @Override
    public boolean tryRollbackToBegin() {
      if (jdbcTransaction == null || jdbcTransaction.begin == null) {
        return false;
      }
      try {
        jpaHolder.getConnection().rollback(jdbcTransaction.begin);
        jdbcTransaction.hasUndoneOnlyItself = true;
        return true;
      } catch (SQLException _) {
        return false;
      }
    }
  }

  private void noticeNewEntities() {
    if (jdbcTransaction != null
        && jdbcTransaction.hasWritten
        && !phase.mustJdbcJoin()
        && hasUnwrittenChanges()) {
      applyEvent(Event.ENTITIES_AFTER_JDBC_WRITE);
    }
  }

  private void logFirstJoin() {
    if (TRANSACTIONS_WITH_REPORTED_JOIN.size() < MAX_REPORTED_JOINS
        && TRANSACTIONS_WITH_REPORTED_JOIN.add(transactionName)) {
      log.warn(
          "A JDBC transaction manager has to join JPA transaction {}, which uses an outbox or an"
              + " inbox. If JPA rolls back, both do."
              + ADVICE
              + ". Logged once for each name of a transaction",
          transactionName,
          new IllegalStateException("Called here"));
    }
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
      if (callback instanceof JdbcTransaction || !callbackAdopter.test(callback)) {
        TransactionSynchronizationManager.registerSynchronization(callback);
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

    /** The savepoint at its begin; null if a rollback must end the whole transaction. */
    private @Nullable Savepoint begin;

    private boolean hasUndoneOnlyItself;

    JdbcTransaction(boolean followsOtherWork, @Nullable Savepoint begin) {
      this.begin = begin;
      this.followsOtherWork = followsOtherWork;
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void savepointRollback(Object savepoint) {
      if (hasEntities()) {
        if (hasWritten) {
          applyEvent(Event.ENTITIES_AFTER_JDBC_WRITE);
        }
        applyEvent(Event.ROLLBACK);
      }
    }

    @Override
    public void afterCommit() {
      hasEnded = true;
    }

    @Override
    public void afterCompletion(int status) {
      hasEnded = true;
      if (status != STATUS_COMMITTED && !hasUndoneOnlyItself) {
        if (hasWritten && hasEntities()) {
          applyEvent(Event.ENTITIES_AFTER_JDBC_WRITE); // a flush may have been undone
        }
        applyEvent(followsOtherWork ? Event.ROLLBACK_OF_EARLIER_WORK : Event.ROLLBACK);
      }
    }
  }
}
