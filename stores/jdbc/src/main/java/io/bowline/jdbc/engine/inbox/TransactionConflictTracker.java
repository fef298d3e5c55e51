// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.BoundedMap;
import io.bowline.engine.CauseChain;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import javax.transaction.xa.XAException;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes and tracks the conflicts of handlers with other transactions. A lost race is not the
 * fault of the message, so it uses no attempt. That ends after a minute, since an outdated message
 * fails its version check in the same way, and for good. A serialization failure or a lock timeout
 * says nothing about the message, so it has no such limit. Thread-safe.
 */
final class TransactionConflictTracker {
  /**
   * How often one call for a message may try its transaction: 10 times, or twice as often during
   * contention.
   */
  static final int MAX_TRANSACTIONS_PER_CALL = 10;

  /**
   * How long contention is assumed after a message has succeeded despite conflicts with other
   * transactions: 5 s.
   */
  static final Duration ASSUMED_CONTENTION_DURATION = Duration.ofSeconds(5);

  /** How long after its first postponement the conflicts of a message count as failures: 1 min. */
  static final Duration MAX_POSTPONEMENT = Duration.ofMinutes(1);

  /** The most postponed messages that are tracked. This is more than a consumer holds. */
  private static final int MAX_TRACKED_MESSAGES = 100_000;

  /**
   * The exceptions of frameworks for a version conflict or a lock that was not granted, mostly
   * without an SQLException as their cause. MyBatis and Jdbi always pass on the driver's exception.
   */
  private static final Set<String> CONFLICT_CLASS_NAMES =
      Set.of(
          "jakarta.persistence.OptimisticLockException",
          "jakarta.persistence.PessimisticLockException",
          "jakarta.persistence.LockTimeoutException",
          "jakarta.data.exceptions.OptimisticLockingFailureException",
          "org.hibernate.StaleStateException",
          "org.hibernate.PessimisticLockException",
          "org.hibernate.dialect.lock.OptimisticEntityLockException",
          "org.hibernate.exception.LockAcquisitionException",
          "org.eclipse.persistence.exceptions.OptimisticLockException",
          "org.springframework.dao.ConcurrencyFailureException",
          "org.jooq.exception.DataChangedException",
          "io.micronaut.data.exceptions.OptimisticLockException",
          LockWaitTimeout.Exceeded.class.getName());

  /** When the minute of each postponed message began; empty if it has not begun. */
  private final Map<ByteBuffer, OptionalLong> firstPostponedNanos =
      new BoundedMap<>(MAX_TRACKED_MESSAGES);

  private @Nullable Long lastContentionNanos;

  /** Whether a framework reports a conflict by this failure or one of its causes. */
  static boolean isFrameworkConflict(Throwable failure) {
    return CauseChain.of(failure).stream()
        .flatMap(TransactionConflictTracker::withXaBranchFailures)
        .anyMatch(TransactionConflictTracker::isConflict);
  }

  /** Whether the database reports a serialization failure by this failure or one of its causes. */
  static boolean isSerializationFailure(Dialect dialect, Throwable failure) {
    return sqlFailuresOf(failure).anyMatch(dialect.errors()::isSerializationFailure);
  }

  /** Whether this failure or one of its causes is a wait for a lock that has timed out. */
  static boolean isLockTimeout(Dialect dialect, Throwable failure) {
    return sqlFailuresOf(failure)
        .anyMatch(
            sql -> sql instanceof LockWaitTimeout.Exceeded || dialect.errors().isLockTimeout(sql));
  }

  private static Stream<SQLException> sqlFailuresOf(Throwable failure) {
    return CauseChain.of(failure).stream()
        .flatMap(TransactionConflictTracker::withXaBranchFailures)
        .flatMap(one -> SqlFailureClassifier.findSqlException(one).stream())
        .flatMap(sql -> SqlFailureClassifier.chainedFailures(sql).stream());
  }

  /**
   * Whether the handler has itself decided what happens to the message, by throwing Unprocessable,
   * Postponed or OutOfTurn.
   */
  static boolean isOutcomeChosenByHandler(Throwable failure) {
    return CauseChain.containsAnyOf(failure, Unprocessable.class, Postponed.class, OutOfTurn.class);
  }

  /**
   * Whether the consumer's settings name this failure as fatal, which forbids a retry. A wide class
   * such as {@code SQLException} does not forbid it for a transaction that the database has
   * aborted, as in a deadlock.
   */
  static boolean isConfiguredAsFatal(Throwable failure, boolean abortedByDatabase) {
    Class<?> named = HandlerCallContext.fatalClassOf(failure);
    return named != null
        && (!abortedByDatabase
            || isConflictType(named)
            || SQLTransactionRollbackException.class.isAssignableFrom(named));
  }

  /** A failure with those of its XA branches, which a Jakarta manager adds as suppressed ones. */
  private static Stream<Throwable> withXaBranchFailures(Throwable failure) {
    return failure.getClass().getName().equals("jakarta.transaction.RollbackException")
        ? Stream.concat(Stream.of(failure), Stream.of(failure.getSuppressed()))
        : Stream.of(failure);
  }

  private static boolean isConflict(Throwable failure) {
    if (failure instanceof XAException branch) {
      return branch.errorCode == XAException.XA_RBDEADLOCK
          || branch.errorCode == XAException.XA_RBTRANSIENT;
    }
    return isConflictType(failure.getClass());
  }

  private static boolean isConflictType(Class<?> thrown) {
    return Stream.<Class<?>>iterate(thrown, type -> type != null, Class::getSuperclass)
        .anyMatch(type -> CONFLICT_CLASS_NAMES.contains(type.getName()));
  }

  /** How often one call may try the transaction for these messages. */
  synchronized int maxTransactionAttempts(List<Received> messages, long nowNanos) {
    if (isContended(nowNanos)) {
      return 2 * MAX_TRANSACTIONS_PER_CALL;
    }
    return firstPostponedNanos.containsKey(messageDigest(messages.getFirst()))
        ? 1
        : MAX_TRANSACTIONS_PER_CALL;
  }

  private boolean isContended(long nowNanos) {
    return lastContentionNanos != null
        && nowNanos - lastContentionNanos < ASSUMED_CONTENTION_DURATION.toNanos();
  }

  /** Records a postponement; false if the conflict must count as a failure instead. */
  synchronized boolean tryPostpone(List<Received> messages, long nowNanos) {
    boolean allowed = true;
    for (Received message : messages) {
      ByteBuffer digest = messageDigest(message);
      long first = firstPostponedNanos.getOrDefault(digest, OptionalLong.empty()).orElse(nowNanos);
      firstPostponedNanos.put(digest, OptionalLong.of(first));
      allowed &= nowNanos - first < MAX_POSTPONEMENT.toNanos();
    }
    return allowed;
  }

  /** Records a postponement that does not begin the minute. */
  synchronized void recordUnlimitedPostponement(List<Received> messages) {
    messages.forEach(
        one -> firstPostponedNanos.putIfAbsent(messageDigest(one), OptionalLong.empty()));
  }

  /**
   * Records that messages were processed, after the given number of conflicts with other
   * transactions in this call.
   */
  synchronized void recordSuccess(List<Received> messages, int conflictCount, long nowNanos) {
    if (conflictCount > 0) {
      lastContentionNanos = nowNanos;
    }
    if (!firstPostponedNanos.isEmpty()) {
      messages.forEach(message -> firstPostponedNanos.remove(messageDigest(message)));
    }
  }

  /** Identifies a message until it is replayed as a dead letter, after which it begins anew. */
  static ByteBuffer messageDigest(Received message) {
    String replays = message.headers().getOrDefault(DeadLetterHeaders.REPLAYS, "0");
    return ByteBuffer.wrap(RowKey.of(message.topic(), message.id(), replays));
  }
}
