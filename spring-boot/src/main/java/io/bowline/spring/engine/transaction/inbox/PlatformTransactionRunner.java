// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.inbox;

import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.IsolationRaised;
import io.bowline.jdbc.engine.deferred.SharedTransactionManager;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.spring.engine.transaction.append.TrackedTransaction;
import io.bowline.spring.engine.transaction.connection.JpaCommitHook;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The transactions of an inbox or outbox, run by Spring's transaction manager. Thread-safe. */
public final class PlatformTransactionRunner
    implements ManagedTransactions, SharedTransactionManager {
  private static final Logger log = LoggerFactory.getLogger(PlatformTransactionRunner.class);

  /** The cause and the cure of an inbox's transaction that cannot commit after a normal return. */
  static final String ROLLBACK_ONLY_MESSAGE =
      "The listener returned normally, but the inbox's transaction is marked as rollback-only."
          + " That happens when the exception of a @Transactional method is caught: name it in that"
          + " method's noRollbackFor, or check before the call. A timeout of the transaction, and a"
          + " caught exception of JPA, mark it too";

  /** How long the start waits for a trial transaction: 5 s. */
  private static final Duration STARTUP_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final PlatformTransactionManager manager;
  private final DataSource database;
  private final SpringTransactionConnections connections;
  private final TransactionDefinition definition;
  private final Work connectionCheck;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** Replaced when a called method asks for a stricter level. A transaction reads it once. */
  private volatile TransactionIsolationSetter isolationSetter;

  private PlatformTransactionRunner(
      PlatformTransactionManager manager,
      DataSource database,
      TransactionDefinition definition,
      Work connectionCheck) {
    this.connectionCheck = connectionCheck;
    this.manager = manager;
    this.database = CallerTransactionGuard.unwrapSpringProxy(database);
    this.connections = new SpringTransactionConnections(database, manager);
    DefaultTransactionDefinition how = new DefaultTransactionDefinition(definition);
    if (isJta()) {
      how.setIsolationLevel(TransactionDefinition.ISOLATION_DEFAULT);
    }
    this.definition = how;
    this.isolationSetter =
        new TransactionIsolationSetter(this.database, how, servesInbox() && !isJta());
  }

  /**
   * New transactions of this manager, for an inbox.
   *
   * @param database that of the inbox; the manager's transactions are in it
   */
  public static PlatformTransactionRunner ofInbox(
      PlatformTransactionManager manager, DataSource database) {
    DefaultTransactionDefinition how = new DefaultTransactionDefinition();
    how.setName(TrackedTransaction.INBOX_TRANSACTION_NAME);
    how.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

    return new PlatformTransactionRunner(manager, database, how, _ -> {});
  }

  /** The current transaction, or a new one if there is none, for an outbox. */
  public static PlatformTransactionRunner ofOutbox(
      PlatformTransactionManager manager, DataSource database) {
    return new PlatformTransactionRunner(
        manager, database, new DefaultTransactionDefinition(), _ -> {});
  }

  /**
   * Transactions with this isolation level, and this timeout in seconds. Each passes its connection
   * to the check before any work.
   */
  public PlatformTransactionRunner withIsolationAndTimeout(
      int isolation, int timeoutSeconds, Work connectionCheck) {
    DefaultTransactionDefinition how = new DefaultTransactionDefinition(definition);
    how.setIsolationLevel(isolation);
    how.setTimeout(timeoutSeconds);
    return new PlatformTransactionRunner(manager, database, how, connectionCheck);
  }

  /** Whether the thread is in the transaction of an inbox that is known to have a lower level. */
  public static boolean isInInboxBelow(int isolation) {
    Integer current = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
    return current != null
        && current < isolation
        && TrackedTransaction.INBOX_TRANSACTION_NAME.equals(
            TransactionSynchronizationManager.getCurrentTransactionName());
  }

  /**
   * Ends the inbox's transaction of this thread, and has the inbox use this level from now on. Does
   * nothing if the listener names a level itself, or if the transaction is over.
   *
   * @param method names the method that asks for the level
   * @throws IsolationRaised which makes the inbox repeat its transaction, even if it is caught
   */
  public static void raiseInboxIsolation(int isolation, String method) {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      for (TransactionSynchronization one :
          TransactionSynchronizationManager.getSynchronizations()) {
        if (one instanceof InboxTransaction inbox) {
          inbox.raiseIsolation(isolation, method);
        }
      }
    }
  }

  private synchronized void raiseLevel(int isolation, String method) {
    if (isolationSetter.requestedLevel() < isolation) {
      isolationSetter = isolationSetter.withLevel(isolation);
      log.info("An inbox now runs at the isolation level of {}, which its listener calls", method);
    }
  }

  public boolean isManagedBy(TransactionManager other) {
    return manager.equals(other);
  }

  /** Whether these transactions are JTA's, which run at the isolation level of the data source. */
  public boolean isJta() {
    return manager instanceof JtaTransactionManager;
  }

  /**
   * Whether a trial shows that the manager's transactions do not include the data source. It shows
   * nothing while the database is down.
   */
  public boolean probeIfManagerExcludesDatabase() {
    if (manager instanceof ResourceTransactionManager local
        && database.equals(local.getResourceFactory())) {
      return false;
    }
    return Threads.runCheckWithTimeout(
            "bowline-transaction-check", STARTUP_CHECK_TIMEOUT, this::runTrialTransaction)
        .isPresent();
  }

  /**
   * Runs a trial transaction, and returns the error that shows that it does not include the data
   * source; empty if it does.
   */
  private Optional<SpringTransactionConnections.OtherTransaction> runTrialTransaction() {
    TransactionStatus status = manager.getTransaction(null);
    try {
      connections.release(connections.acquireTransactionConnection());
      return Optional.empty();
    } catch (SpringTransactionConnections.OtherTransaction other) {
      return Optional.of(other);
    } finally {
      try {
        manager.rollback(status);
      } catch (RuntimeException failure) { // must not replace what the trial has shown
        log.debug("The trial transaction of {} could not be rolled back", this, failure);
      }
    }
  }

  /** The product name of the database; empty if it does not answer now. */
  public Optional<String> findDatabaseProduct() {
    return Threads.runCheckWithTimeout(
        "bowline-database-check",
        STARTUP_CHECK_TIMEOUT,
        () -> Optional.of(SpringTransactionConnections.readProductName(database)));
  }

  @Override
  public String toString() {
    return manager.getClass().getSimpleName();
  }

  @Override
  public void run(Duration networkTimeout, Work work) throws Exception {
    AtomicBoolean mustRepeat = new AtomicBoolean();
    try {
      runOnce(networkTimeout, work, mustRepeat);
    } catch (Exception failure) {
      if (mustRepeat.get()) {
        throw new IsolationRaised(); // whatever the listener has made of the first one
      }
      throw failure;
    }
  }

  private void runOnce(Duration networkTimeout, Work work, AtomicBoolean mustRepeat)
      throws Exception {
    TransactionIsolationSetter isolation = isolationSetter;
    boolean workSetsLevel = isolation.canLeaveLevelTo(work);
    TransactionStatus status = isolation.begin(manager, workSetsLevel);
    try {
      if (!status.isNewTransaction() && TrackedTransaction.hasCurrentEnded()) {
        throw new IllegalStateException(
            "The work of an outbox was not run, since " + TrackedTransaction.ALREADY_ENDED_MESSAGE);
      }
      if (servesInbox()) {
        TrackedTransaction.guardWrite(database);
        TrackedTransaction.current().markAsInbox(status);
      }
      Connection connection = connections.acquireTransactionConnection();
      try {
        connectionCheck.in(connection);
        if (servesInbox()) {
          TransactionSynchronizationManager.registerSynchronization(
              new InboxTransaction(
                  connection, Math.toIntExact(networkTimeout.toMillis()), mustRepeat));
        }
        isolation.runAtIsolationLevel(connection, work, workSetsLevel);
      } finally {
        connections.release(connection);
      }
    } catch (Throwable failure) {
      rollBack(status, failure);
      throw failure;
    }
    boolean isMarkedByListener = servesInbox() && status.isRollbackOnly();
    try {
      manager.commit(status);
    } catch (CheckFailed failed) {
      throw failed.failure;
    } catch (UnexpectedRollbackException rolledBack) {
      throw isMarkedByListener
          ? new UnexpectedRollbackException(ROLLBACK_ONLY_MESSAGE, rolledBack)
          : rolledBack;
    } catch (TransactionSystemException failed) {
      throw servesInbox() && SpringTransactionConnections.HAS_JPA
          ? JpaCommitHook.unwrapFlushFailure(failed)
          : failed;
    }
  }

  @Override
  public boolean isConformant() {
    return true;
  }

  private boolean servesInbox() {
    return definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW;
  }

  @Override
  public void beforeCommit(Connection connection, Work check) throws Exception {
    if (!servesInbox()) {
      check.in(connection);
      return;
    }
    Runnable unchecked =
        () -> {
          try {
            check.in(connection);
          } catch (Exception failure) {
            throw new CheckFailed(failure);
          }
        };
    TrackedTransaction transaction = TrackedTransaction.current();
    if (transaction.trySetInboxCheck(unchecked)) {
      return;
    }
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            transaction.statusOfInbox().flush();
            unchecked.run();
          }
        });
  }

  /** Carries a checked exception through Spring's commit. */
  private static final class CheckFailed extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Exception failure;

    CheckFailed(Exception failure) {
      super(failure);
      this.failure = failure;
    }
  }

  @Override
  public void afterRollback(Runnable step) {
    if (!TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      afterCompletion(step);
    }
  }

  @Override
  public void afterCompletion(Runnable step) {
    TransactionSynchronizationManager.registerSynchronization(
        new BeforeConnectionReleaseCallback() {
          @Override
          public int getOrder() {
            return HIGHEST_PRECEDENCE;
          }

          @Override
          void run() {
            step.run();
          }
        });
  }

  /**
   * A callback for the last use of a transaction's connection, after the commit or rollback. JTA
   * releases the connection before those, and some modes of Hibernate with them, so the callback
   * runs earlier too.
   */
  private abstract class BeforeConnectionReleaseCallback implements TransactionSynchronization {
    private final boolean runsBeforeCompletion =
        isJta() || isolationSetter.hasJpaRefusedIsolationLevel();

    abstract void run();

    @Override
    public void beforeCompletion() {
      if (runsBeforeCompletion) {
        run();
      }
    }

    @Override
    public void afterCompletion(int status) {
      if (!runsBeforeCompletion) {
        run();
      }
    }
  }

  /**
   * Sets a network timeout on the connection until the transaction has ended, its commit included,
   * and warns if the handler does work outside the transaction.
   */
  private final class InboxTransaction extends BeforeConnectionReleaseCallback {
    private static final int NETWORK_TIMEOUT_UNSUPPORTED = -1;

    private final Connection connection;
    private final int previousNetworkTimeoutMillis;
    private final AtomicBoolean mustRepeat;
    private boolean isCompleting;

    InboxTransaction(Connection connection, int networkTimeoutMillis, AtomicBoolean mustRepeat) {
      this.mustRepeat = mustRepeat;
      this.connection = connection;
      this.previousNetworkTimeoutMillis = swapNetworkTimeout(networkTimeoutMillis);
    }

    /**
     * Sets the connection's network timeout, and returns the previous one. Not all drivers and
     * pools support that.
     */
    private int swapNetworkTimeout(int millis) {
      try {
        int before = connection.getNetworkTimeout();
        connection.setNetworkTimeout(Runnable::run, millis);
        return before;
      } catch (SQLException | AbstractMethodError notThere) {
        log.trace("The driver has no network timeout", notThere);
        return NETWORK_TIMEOUT_UNSUPPORTED;
      }
    }

    void raiseIsolation(int isolation, String method) {
      if (!isCompleting
          && definition.getIsolationLevel() == TransactionDefinition.ISOLATION_DEFAULT) {
        raiseLevel(isolation, method);
        mustRepeat.set(true);
        throw new IsolationRaised();
      }
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      if (mustRepeat.get()) {
        throw new IsolationRaised();
      }
    }

    @Override
    public void beforeCompletion() {
      isCompleting = true;
      super.beforeCompletion();
    }

    @Override
    public void suspend() {
      if (throttledLog.allows("suspended")) {
        log.warn(
            "A handler with an inbox calls something with REQUIRES_NEW or NOT_SUPPORTED, or with"
                + " another transaction manager. What commits separately from the inbox's"
                + " transaction happens again if the message is handled again. Use REQUIRED, with"
                + " the inbox's manager"
                + ThrottledLog.NOTICE,
            new IllegalStateException("Called here"));
      }
    }

    /** With JTA, this callback runs before the one by which Spring releases the connection. */
    @Override
    public int getOrder() {
      return isJta() ? HIGHEST_PRECEDENCE + 1 : LOWEST_PRECEDENCE;
    }

    @Override
    void run() {
      try {
        if (previousNetworkTimeoutMillis != NETWORK_TIMEOUT_UNSUPPORTED && !connection.isClosed()) {
          connection.setNetworkTimeout(Runnable::run, previousNetworkTimeoutMillis);
        }
      } catch (SQLException | RuntimeException failure) {
        log.debug("A connection could not be given back as it was", failure);
      }
    }
  }

  private void rollBack(TransactionStatus status, Throwable failure) {
    try {
      manager.rollback(status);
    } catch (RuntimeException | Error alsoFailed) {
      failure.addSuppressed(alsoFailed);
    }
  }
}
