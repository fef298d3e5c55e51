// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.deferred.DeferredAppends;
import io.bowline.spring.engine.transaction.connection.JpaConnectionTakeoverGuard;
import io.bowline.spring.engine.transaction.connection.LocalTransaction;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * All that Bowline knows about one transaction of Spring: what it has appended, its {@link
 * UnitOfWork}, and whether it is suspended or has ended. {@link CommitPreparation} runs its last
 * steps.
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
  private final CommitPreparation preparation;

  private final IdentityHashMap<Object, Map<JdbcOutbox, OutboxWrites>> writesAtSavepoints =
      new IdentityHashMap<>(0);

  private final IdentityHashMap<Object, Long> eventCountAtSavepoints = new IdentityHashMap<>(0);

  /** The callbacks of JDBC transactions that have joined this one, and wait for its end. */
  private final List<TransactionSynchronization> postponedCallbacks = new ArrayList<>();

  private Map<JdbcOutbox, OutboxWrites> writesByOutbox = Map.of();
  private @Nullable DeferredAppends deferredAppends;
  private @Nullable JpaConnectionTakeoverGuard guard;
  private @Nullable TransactionStatus statusOfInbox;
  private @Nullable Runnable commitObserver;
  private @Nullable AppendedEvents events;
  private @Nullable String sharingTopic;
  private boolean suspended;
  private boolean ended;
  private boolean isCommitted;
  private boolean isInDoubt;

  private TrackedTransaction(
      @Nullable TransactionExecution execution, @Nullable LocalTransaction local) {
    this.execution = execution;
    this.local = local;
    this.preparation = new CommitPreparation(unit, execution, local, this::numberAndVerifyRows);
    if (TransactionTracker.HAS_JDBC) {
      unit.setTimeLimit(
          () -> SpringTransactionConnections.findTimeLeft(local == null ? null : local.handle()));
      var _ = unit.findOrAttach(DeferredAppends.Lookup.class, () -> this::findDeferredAppends);
    }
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
    preparation.onEnded();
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

  /** The connection may be that of an enclosing transaction whose manager is no bean. */
  private Optional<DeferredAppends> findDeferredAppends(Connection connection) throws SQLException {
    warnIfSharedAndAppendsImmediately();
    boolean otherManagerCommits = guard != null && guard.letsJdbcCommit();
    return deferredAppends == null
            || local == null
            || (otherManagerCommits && !hasAppends())
            || !SpringTransactionConnections.isSameSession(
                local.connection(), hasAppends(), connection)
        ? Optional.empty()
        : Optional.of(deferredAppends.on(local.connection()));
  }

  private boolean hasAppends() {
    return deferredAppends != null && !deferredAppends.isEmpty();
  }

  /** The open transaction to which a connection belongs, even if it is suspended. */
  static Optional<UnitOfWork> findUnit(Connection connection) throws SQLException {
    for (TrackedTransaction one = findInnermost(); one != null; one = one.enclosing) {
      if (!one.ended
          && one.local != null
          && SpringTransactionConnections.isSameSession(
              one.local.connection(), one.hasAppends(), connection)) {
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
    guard = JpaConnectionTakeoverGuard.bind(database, unit, this::adoptCallback);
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
              + " deadlock with each other, which stalls it. Remove one of the two settings",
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
    return preparation.trySetInboxCheck(check);
  }

  /** Called by the manager's listener, after all callbacks. */
  void finishBeforeCommit() {
    if (deferredAppends != null && local != null && local.jpa() != null) {
      deferredAppends.beginLastFlush();
    }
    preparation.finish(hasAppends());
  }

  private void numberAndVerifyRows(
      Function<SQLException, @Nullable RuntimeException> refusalTranslator) throws SQLException {
    if (deferredAppends != null && local != null) {
      deferredAppends.numberRows(local::connection, refusalTranslator);
    }
    if (statusOfInbox == null) {
      for (var writes : writesByOutbox.entrySet()) {
        writes.getValue().verify(writes.getKey());
      }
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

  @Override
  public void beforeCommit(boolean readOnly) {
    preparation.onBeforeCommit();
  }

  @Override
  public void beforeCompletion() {
    preparation.onBeforeCompletion();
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
