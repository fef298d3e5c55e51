// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.engine.Durations;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.deferred.DeferredAppends;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.spring.engine.transaction.connection.JpaConnectionTakeoverGuard;
import io.bowline.spring.engine.transaction.connection.LocalTransaction;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * All that Bowline knows about one transaction of Spring: what it has appended, its {@link
 * UnitOfWork}, and whether it is suspended or has ended. {@link #prepareCommit} is its last step.
 *
 * <p>The transactions of managers that are beans are tracked from their start, and form a stack.
 * Any other is tracked from its first write, and only among its own callbacks. For the thread of
 * the transaction.
 */
public final class TrackedTransaction implements TransactionSynchronization {
  /** Follows "since" in the error for work after its transaction has ended. */
  public static final String ALREADY_ENDED_MESSAGE =
      "the transaction has already been committed or rolled back. Append before that, as in"
          + " a @TransactionalEventListener(phase = BEFORE_COMMIT)";

  public static final String INBOX_TRANSACTION_NAME = "Bowline inbox";

  private static final ThreadLocal<@Nullable TrackedTransaction> INNERMOST = new ThreadLocal<>();
  private static final ThrottledLog IMMEDIATE_APPEND_LOG =
      new ThrottledLog(LoggerFactory.getLogger("io.bowline.warnings.immediate-append"));

  private final @Nullable TrackedTransaction enclosing = findInnermost();

  /** Null if the manager is no bean. */
  private final @Nullable TransactionExecution execution;

  /** Null unless the manager is a bean, and commits a connection of its own. */
  private final @Nullable LocalTransaction local;

  private final UnitOfWork unit = new UnitOfWork();

  private final IdentityHashMap<Object, Map<JdbcOutbox, OutboxWrites>> writesAtSavepoints =
      new IdentityHashMap<>(0);

  private final IdentityHashMap<Object, Long> eventCountAtSavepoints = new IdentityHashMap<>(0);

  /** The callbacks of JDBC transactions that have joined this one, and wait for its end. */
  private final List<TransactionSynchronization> postponedCallbacks = new ArrayList<>();

  private Map<JdbcOutbox, OutboxWrites> writesByOutbox = Map.of();
  private @Nullable DeferredAppends deferredAppends;
  private @Nullable JpaConnectionTakeoverGuard guard;
  private @Nullable TransactionStatus statusOfInbox;
  private @Nullable Runnable inboxCheck;
  private @Nullable Runnable commitObserver;
  private @Nullable AppendedEvents events;
  private @Nullable String sharingTopic;

  /** What {@link #prepareCommit} has thrown, which Hibernate wraps in types of its own. */
  private @Nullable RuntimeException commitFailure;

  private @Nullable RuntimeException preparationFailure;
  private boolean isPreparationDue;
  private boolean isPreparationAfterSends;
  private boolean suspended;
  private boolean ended;
  private boolean isCommitted;
  private boolean isInDoubt;

  private TrackedTransaction(
      @Nullable TransactionExecution execution, @Nullable LocalTransaction local) {
    this.execution = execution;
    this.local = local;
    TransactionSynchronizationManager.registerSynchronization(this);
  }

  static void begin(
      TransactionExecution execution, @Nullable LocalTransaction local, boolean immediateAppends) {
    TrackedTransaction begun = new TrackedTransaction(execution, local);
    INNERMOST.set(begun);
    if (local != null) {
      begun.deferredAppends = immediateAppends ? null : new DeferredAppends();
      if (JpaConnectionTakeoverGuard.isMissing(local.database())) {
        begun.bindGuard(local.database());
      }
    }
  }

  /** Leaves the stack, and gives the caller of a failed commit the original exception. */
  void end() {
    INNERMOST.set(enclosing);
    if (commitFailure != null) {
      throw commitFailure;
    }
  }

  /** Skips completed transactions, since Spring calls no listener after some failures. */
  private static @Nullable TrackedTransaction findInnermost() {
    TrackedTransaction found = INNERMOST.get();
    while (found != null && found.execution != null && found.execution.isCompleted()) {
      found = found.enclosing;
    }
    return found;
  }

  static Optional<TrackedTransaction> of(TransactionExecution execution) {
    return Optional.ofNullable(findInnermost()).filter(one -> execution.equals(one.execution));
  }

  /** The thread's current transaction, whose synchronization must be active. */
  public static TrackedTransaction current() {
    return Objects.requireNonNullElseGet(findOpen(), TrackedTransaction::findOrTrackLate);
  }

  private static TrackedTransaction findOrTrackLate() {
    for (Object callback : TransactionSynchronizationManager.getSynchronizations()) {
      if (callback instanceof TrackedTransaction known && known.execution == null) {
        return known;
      }
    }
    return new TrackedTransaction(null, null);
  }

  /**
   * Whether the thread is in a callback after the commit or rollback. Spring then still reports the
   * transaction as active, and lets others join it.
   */
  public static boolean hasCurrentEnded() {
    TrackedTransaction innermost = findInnermost();
    // The second check also works for a manager that is no bean, but not in all callbacks.
    return (innermost != null && innermost.ended)
        || (TransactionSynchronizationManager.isActualTransactionActive()
            && !TransactionSynchronizationManager.isSynchronizationActive());
  }

  /** Whether a transaction of another resource has begun inside the open one of this database. */
  static boolean isInsideOtherTransaction(DataSource database) {
    for (TrackedTransaction one = findInnermost(); one != null; one = one.enclosing) {
      if (!one.ended && one.local != null && one.local.isBoundTo(database)) {
        return one.suspended && !SpringTransactionConnections.isJdbcTransactionInsideJpa(database);
      }
    }
    return false;
  }

  /** Also searches suspended transactions, whose connection another manager leaves in use. */
  static Optional<DeferredAppends> findDeferredAppends(Connection connection) throws SQLException {
    Optional.ofNullable(findOpen())
        .ifPresent(TrackedTransaction::warnIfSharedAndAppendsImmediately);
    for (TrackedTransaction one = findInnermost(); one != null; one = one.enclosing) {
      DeferredAppends appends = one.deferredAppends;
      if (appends != null
          && !one.ended
          && one.local != null
          && SpringTransactionConnections.isSameSession(
              one.local.connection(), !appends.isEmpty(), connection)) {
        boolean otherManagerCommits = one.guard != null && one.guard.letsJdbcCommit();
        return otherManagerCommits && appends.isEmpty()
            ? Optional.empty()
            : Optional.of(appends.on(one.local.connection()));
      }
    }
    return Optional.empty();
  }

  /** The open transaction to which a connection belongs, even if it is suspended. */
  static Optional<UnitOfWork> findUnit(Connection connection) throws SQLException {
    for (TrackedTransaction one = findInnermost(); one != null; one = one.enclosing) {
      if (!one.ended
          && one.local != null
          && SpringTransactionConnections.isSameSession(
              one.local.connection(), false, connection)) {
        return Optional.of(one.unit);
      }
    }
    return TransactionSynchronizationManager.isActualTransactionActive()
            && !hasCurrentEnded()
            && SpringTransactionConnections.isBoundToThread(connection)
        ? Optional.of(current().unit)
        : Optional.empty();
  }

  /**
   * Reports a write to an outbox or an inbox to the guard of a JPA transaction, if there is one.
   *
   * @throws IllegalStateException if a JDBC manager has separated the write from its changes
   */
  public static void guardWrite(DataSource database) {
    if (JpaConnectionTakeoverGuard.isMissing(database) && !hasCurrentEnded()) {
      findOrTrackLate().bindGuard(database);
    }
    if (TransactionSynchronizationManager.getResource(database)
        instanceof JpaConnectionTakeoverGuard bound) {
      bound.recordWrite();
      return;
    }
    for (TrackedTransaction one = findInnermost(); one != null; one = one.enclosing) {
      if (one.guard != null && one.local != null && database.equals(one.local.database())) {
        one.guard.recordWriteOnSecondConnection();
        return;
      }
    }
  }

  private void bindGuard(DataSource database) {
    guard = JpaConnectionTakeoverGuard.bind(database, this::adoptCallback);
  }

  /** Takes over from a JDBC transaction that has joined. Returns whether its callback must wait. */
  private boolean adoptCallback(TransactionSynchronization callback) {
    if (callback instanceof TrackedTransaction joined) {
      joined.writesByOutbox.forEach(this::recordWrites);
      unit.adopt(joined.unit);
      return false;
    }
    return postponedCallbacks.add(callback);
  }

  void recordWrites(JdbcOutbox outbox, OutboxWrites writes) {
    Map<JdbcOutbox, OutboxWrites> all = new HashMap<>(writesByOutbox);
    all.merge(outbox, writes, OutboxWrites::followedBy);
    writesByOutbox = all;
  }

  UnitOfWork unit() {
    return unit;
  }

  public boolean hasOutboxWrites() {
    return !writesByOutbox.isEmpty();
  }

  /**
   * Has the current transaction fail, if there is one that can write, since an event was refused.
   */
  public static void forbidCommitWithoutEvent(RuntimeException refusal) {
    if (TransactionSynchronizationManager.isActualTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      current()
          .unit
          .forbidCommit(
              new InvalidDataAccessApiUsageException(
                  "An event was refused, but the exception was caught, so the change would be"
                      + " committed without its event: "
                      + refusal.getMessage(),
                  refusal));
    }
  }

  /** The open transaction of a manager that is a bean; null if the thread is in none. */
  private static @Nullable TrackedTransaction findOpen() {
    TrackedTransaction innermost = findInnermost();
    return innermost == null || innermost.suspended || innermost.ended ? null : innermost;
  }

  /** Whether the thread is in an open transaction of a manager that is a bean. */
  static boolean isOpen() {
    return findOpen() != null;
  }

  /** Whether the thread's transaction was begun inside another one. */
  static boolean isInner() {
    TrackedTransaction innermost = findInnermost();
    return innermost != null && innermost.enclosing != null;
  }

  /** The events of the thread's transaction, also in the callbacks after its end. */
  public static AppendedEvents currentEvents() {
    TrackedTransaction ended = findEnded();
    if (ended != null) {
      return ended.events();
    }
    return TransactionSynchronizationManager.isActualTransactionActive() && !hasCurrentEnded()
        ? current().events()
        : new AppendedEvents(null);
  }

  private AppendedEvents events() {
    if (events == null) {
      events = new AppendedEvents(enclosing != null && enclosing.ended ? enclosing.events() : null);
    }
    return events;
  }

  private static @Nullable TrackedTransaction findEnded() {
    TrackedTransaction innermost = findInnermost();
    return innermost != null && innermost.ended ? innermost : null;
  }

  /**
   * The transaction of this database in whose callback the thread is, if it is known to have ended
   * on its connection. Null otherwise.
   */
  static @Nullable LocalTransaction findEndedIn(DataSource database) {
    TrackedTransaction ended = findEnded();
    return ended != null
            && !ended.isInDoubt
            && ended.local != null
            && ended.local.isBoundTo(database)
        ? ended.local
        : null;
  }

  /** Whether the thread is in a callback after a commit. */
  static boolean hasCurrentCommitted() {
    TrackedTransaction ended = findEnded();
    return ended != null && ended.isCommitted;
  }

  /** Records that messages of this topic share this transaction. */
  public void markAsShared(String topic) {
    sharingTopic = topic;
  }

  private void warnIfSharedAndAppendsImmediately() {
    if (sharingTopic != null && deferredAppends == null) {
      IMMEDIATE_APPEND_LOG.warnFor(
          sharingTopic,
          "A listener of topic {} has messages-per-transaction, and its appends lock their keys at"
              + " once, because of bowline.outbox.immediate-appends or JTA. Its transactions can"
              + " deadlock with each other, which stalls it. Remove one of the two settings. Logged"
              + " at most once a minute",
          sharingTopic);
    }
  }

  /** Records that an inbox runs this transaction, and so verifies it. */
  public void markAsInbox(TransactionStatus status) {
    statusOfInbox = status;
  }

  public TransactionStatus statusOfInbox() {
    return Objects.requireNonNull(statusOfInbox, "the transaction is not that of an inbox");
  }

  /** Has the inbox's check run after the last write; false if the manager does not allow that. */
  public boolean trySetInboxCheck(Runnable check) {
    inboxCheck = local == null ? null : check;
    return local != null;
  }

  /** Called by the manager's listener, after all callbacks. */
  void finishBeforeCommit() {
    if (local != null && local.jpa() != null) {
      boolean needsFlush =
          inboxCheck != null
              || unit.hasHeldWork()
              || (deferredAppends != null && !deferredAppends.isEmpty());
      if (deferredAppends != null) {
        deferredAppends.beginLastFlush();
      }
      local
          .jpa()
          .runAfterLastWrite(
              (DefaultTransactionStatus) Objects.requireNonNull(execution),
              needsFlush,
              this::finishInCommitOfJpa);
      return;
    }
    refuseIfForbidden();
    if (isPreparationDue) {
      throw Objects.requireNonNullElseGet(
          preparationFailure,
          () ->
              new IllegalStateException(
                  "The commit is refused, since the numbering of its messages ended with an error,"
                      + " which Spring has logged"));
    }
    sendHeldMessages();
    if (isPreparationAfterSends) {
      prepareCommit();
    }
    runInboxCheck();
  }

  private void runInboxCheck() {
    if (inboxCheck != null) {
      inboxCheck.run();
    }
  }

  private void finishInCommitOfJpa() {
    try {
      sendHeldMessages();
      prepareCommit();
      runInboxCheck();
    } catch (RuntimeException failure) {
      commitFailure = failure;
      throw failure;
    }
  }

  /** Runs the last statements of the transaction. {@link #afterCommit} then wakes the relays. */
  private void prepareCommit() {
    refuseIfForbidden();
    try {
      if (deferredAppends != null && local != null) {
        deferredAppends.numberRows(local::connection, this::recordRefusedCommit);
      }
      if (statusOfInbox == null) {
        for (var writes : writesByOutbox.entrySet()) {
          writes.getValue().verify(writes.getKey());
        }
      }
    } catch (SQLException failure) {
      throw translateCommitFailure(failure);
    }
  }

  /** Only for the moment after which no callback can ask for a rollback. */
  private void sendHeldMessages() {
    refuseIfForbidden();
    if (!unit.hasHeldWork()
        || (execution != null && execution.isRollbackOnly())
        || (local == null
            && TransactionTracker.HAS_JDBC
            && JpaConnectionTakeoverGuard.isInJoinedJdbcTransaction())) {
      return;
    }
    try {
      unit.prepareCommit(verifyConnectionsAndFindTimeLeft());
    } catch (RuntimeException failure) {
      throw failure;
    } catch (Exception failure) {
      throw failure instanceof SQLException sql
          ? translateCommitFailure(sql)
          : new UndeclaredThrowableException(failure);
    }
  }

  private Duration verifyConnectionsAndFindTimeLeft() throws SQLException {
    Duration timeLeft = UnitOfWork.NO_TIMEOUT;
    if (TransactionTracker.HAS_JDBC) {
      for (Connection connection :
          local == null ? SpringTransactionConnections.listBound() : List.of(local.connection())) {
        TransactionIntegrityCheck.verifyNoFailureWasCaught(connection);
        Optional<Duration> ofConnection = SpringTransactionConnections.findTimeLeft(connection);
        timeLeft = Durations.min(timeLeft, ofConnection.orElse(timeLeft));
      }
    }
    return timeLeft;
  }

  private static RuntimeException translateCommitFailure(SQLException failure) {
    return SpringTransactionConnections.translateException(
        "Committing messages of an outbox", failure);
  }

  /**
   * After an unchecked exception of its commit, the manager reports a rollback to the callbacks.
   */
  private RuntimeException recordRefusedCommit(SQLException cause) {
    commitFailure = translateCommitFailure(cause);
    return commitFailure;
  }

  private void refuseIfForbidden() {
    if (guard != null) {
      guard.requireNoRefusal();
    }
    Exception refusal = unit.findRefusal().orElse(null);
    if (refusal != null) {
      throw CaughtRefusals.toCommitFailure(refusal);
    }
  }

  /** The end must be known before other callbacks run. Without a listener, the checks come last. */
  @Override
  public int getOrder() {
    return execution == null ? LOWEST_PRECEDENCE : HIGHEST_PRECEDENCE;
  }

  @Override
  public void suspend() {
    suspended = true;
  }

  @Override
  public void resume() {
    suspended = false;
  }

  @Override
  public void savepoint(Object savepoint) {
    unit.recordSavepoint(savepoint);
    if (!writesByOutbox.isEmpty()) {
      writesAtSavepoints.put(savepoint, writesByOutbox);
    }
    if (events != null) {
      eventCountAtSavepoints.put(savepoint, events.storedCount());
    }
  }

  @Override
  public void savepointRollback(Object savepoint) {
    unit.rollBackTo(savepoint);
    writesByOutbox = writesAtSavepoints.getOrDefault(savepoint, Map.of());
    if (events != null) {
      events.forgetSince(eventCountAtSavepoints.getOrDefault(savepoint, 0L));
    }
  }

  /** JTA releases its connections after this callback, and other managers have no listener. */
  @Override
  public void beforeCommit(boolean readOnly) {
    if (local == null) {
      prepareCommit();
      if (execution == null) {
        sendHeldMessages();
      } else {
        isPreparationDue = true;
      }
    } else {
      refuseIfForbidden();
      isPreparationDue = local.jpa() == null;
    }
  }

  /** JTA releases its sessions and connections before the held messages leave. */
  private void flushAndVerifyConnections() {
    if (!unit.hasHeldWork()) {
      return;
    }
    if (execution instanceof TransactionStatus status) {
      status.flush();
    }
    try {
      var _ = verifyConnectionsAndFindTimeLeft();
    } catch (SQLException failure) {
      throw translateCommitFailure(failure);
    }
  }

  /**
   * Prepares the commit of a JDBC manager, after all callbacks that may append, and before those
   * that reset the session. Spring would only log an exception here, so the listener throws it.
   */
  @Override
  public void beforeCompletion() {
    if (isPreparationDue) {
      try {
        if (local == null) {
          flushAndVerifyConnections();
        } else if (unit.hasHeldWork()) {
          isPreparationAfterSends =
              true; // no key may be locked while the commit waits for a broker
        } else {
          prepareCommit();
        }
        isPreparationDue = false;
      } catch (RuntimeException failure) {
        preparationFailure = failure;
      }
    }
  }

  /** Sets what runs after the commit, and replaces an earlier observer. */
  public void setCommitObserver(Runnable observer) {
    commitObserver = observer;
  }

  @Override
  public void afterCommit() {
    markEnded(true);
    for (JdbcOutbox outbox : writesByOutbox.keySet()) {
      outbox.wake();
    }
    if (commitObserver != null) {
      commitObserver.run();
    }
    TransactionSynchronizationUtils.invokeAfterCommit(postponedCallbacks);
  }

  @Override
  public void afterCompletion(int status) {
    isInDoubt = status == STATUS_UNKNOWN;
    markEnded(status == STATUS_COMMITTED);
    TransactionSynchronizationUtils.invokeAfterCompletion(postponedCallbacks, status);
  }

  private void markEnded(boolean committed) {
    ended = true;
    isCommitted = committed;
    unit.end(committed);
    if (!committed && events != null) {
      events.forgetSince(0);
    }
    if (guard != null) {
      guard.recordEndOfJpa(committed);
    }
  }
}
