// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxRowInserter.SqlCondition;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The appends of one transaction that lock the counters of their keys only before its commit. JPA
 * writes changed rows at the commit, so a counter that is locked at the append would be locked
 * before those rows in one transaction and after them in another, and the two would deadlock. For
 * the thread of the transaction.
 */
public final class DeferredAppends {
  /**
   * The most memory that a transaction's deferred messages may take: 32 MiB. Further appends are
   * not deferred, and lock the counters of their keys at once.
   */
  private static final long MAX_DEFERRED_BYTES = 32L << 20;

  /** The memory of a message without its body and headers. */
  private static final int MESSAGE_OVERHEAD_BYTES = 512;

  /**
   * The deferred appends of the thread's innermost transaction. The outer transactions are
   * suspended.
   */
  private static final ThreadLocal<@Nullable DeferredAppends> CURRENT = new ThreadLocal<>();

  private final Connection connection;

  /**
   * The deferred messages. Written messages stay in the list, since a rollback to a savepoint may
   * undo the write but not the append.
   */
  private final List<DeferredMessage> deferredMessages = new ArrayList<>();

  private final Set<String> deferredKeys = new HashSet<>();

  /**
   * The rollback-detection mark of the first deferred message that had to be written early, or
   * null. After that write, nothing more is deferred. A rollback that restores any mark restores
   * this one.
   */
  private @Nullable Long markOfFirstWrittenMessage;

  private @Nullable DeferredAppends outerTransactionAppends;
  private boolean suspended;
  private @Nullable RollbackDetection rollbackDetection;
  private long deferredBytes;
  private @Nullable Exception writeFailure;

  private record DeferredMessage(
      long rollbackDetectionMark, DeferringOutboxAppender outbox, Message message) {}

  private record RollbackDetection(AppendRollbackDetector detector, Dialect dialect) {}

  /** Creates the deferred appends for the transaction of this connection. */
  public DeferredAppends(Connection connection) {
    this.connection = connection;
  }

  /** Defers this thread's appends on the connection, until {@link #unbindFromThread}. */
  public void bindToThread() {
    outerTransactionAppends = CURRENT.get();
    CURRENT.set(this);
  }

  public void unbindFromThread() {
    if (outerTransactionAppends == null) {
      CURRENT.remove();
    } else {
      CURRENT.set(outerTransactionAppends);
    }
  }

  /** Notes that the thread is in another transaction, until {@link #resume}. */
  public void suspend() {
    suspended = true;
  }

  public void resume() {
    suspended = false;
  }

  /**
   * Finds the thread's deferred appends for a connection. Outer transactions are searched too,
   * since their connection stays in use if the inner transaction has another manager.
   */
  private static @Nullable DeferredAppends findForConnection(Connection connection) {
    DeferredAppends found = CURRENT.get();
    while (found != null && !connection.equals(found.connection)) {
      found = found.outerTransactionAppends;
    }
    return found;
  }

  /**
   * Whether this thread has deferred the message with this id, and the transaction still has its
   * placeholder row. No other placeholder row is read, since at SERIALIZABLE that would wait for
   * the row's transaction.
   */
  public static boolean hasDeferredAppendRow(Transaction transaction, String messageId)
      throws SQLException {
    for (DeferredAppends one = CURRENT.get(); one != null; one = one.outerTransactionAppends) {
      for (DeferredMessage entry : one.deferredMessages) {
        if (one.rollbackDetection != null
            && one.rollbackDetection.detector
                instanceof AppendRollbackDetector.PlaceholderRowDetector rows
            && entry.message.id().orElseThrow().equals(messageId)
            && rows.isMarkStillInTransaction(transaction, entry.rollbackDetectionMark)) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Postpones the append of these messages until the commit, if the thread's transaction allows
   * that. Otherwise writes the already deferred messages that they must not overtake, and returns
   * false.
   */
  static boolean tryDefer(
      Connection connection,
      Transaction transaction,
      DeferringOutboxAppender outbox,
      List<Message> messages)
      throws SQLException {
    DeferredAppends own = findForConnection(connection);
    if (own != null && own.tryAddDeferredMessages(transaction, outbox, messages)) {
      return true;
    }
    // A connection without deferred appends may be a proxy of the current transaction's
    // connection.
    DeferredAppends current = own == null ? CURRENT.get() : own;
    if (current == null || (own == null && current.suspended)) {
      return false;
    }
    if (messages.stream()
            .flatMap(one -> one.key().stream())
            .anyMatch(current.deferredKeys::contains)
        && current.deferredMessages.stream()
            .anyMatch(entry -> entry.outbox.outboxName.equals(outbox.outboxName))) {
      current.writePending(false);
    }
    return false;
  }

  private boolean tryAddDeferredMessages(
      Transaction transaction, DeferringOutboxAppender outbox, List<Message> messages)
      throws SQLException {
    Dialect dialect = transaction.dialect();
    long more = messages.stream().mapToLong(DeferredAppends::estimateBytes).sum();
    if (markOfFirstWrittenMessage != null
        || deferredBytes + more > MAX_DEFERRED_BYTES
        || !(dialect.supportsTransactionLocalSettings() || outbox.canDeleteRows(transaction))) {
      return false;
    }
    if (rollbackDetection == null) {
      rollbackDetection =
          new RollbackDetection(
              dialect.supportsTransactionLocalSettings()
                  ? new AppendRollbackDetector.SettingCounterDetector()
                  : new AppendRollbackDetector.PlaceholderRowDetector(),
              dialect);
    }
    List<Long> added =
        rollbackDetection.detector.markDeferredMessages(transaction, outbox.outboxName, messages);
    while (!deferredMessages.isEmpty()
        && deferredMessages.get(deferredMessages.size() - 1).rollbackDetectionMark
            >= added.get(0)) {
      // This deferred message was rolled back to a savepoint, so it is forgotten.
      deferredBytes -= estimateBytes(deferredMessages.remove(deferredMessages.size() - 1).message);
    }
    for (int at = 0; at < messages.size(); at++) {
      deferredMessages.add(
          new DeferredMessage(added.get(at), outbox, withCopiedBody(messages.get(at))));
      messages.get(at).key().ifPresent(deferredKeys::add);
    }
    deferredBytes += more;
    return true;
  }

  private static long estimateBytes(Message message) {
    long headers = message.headers().values().stream().mapToLong(String::length).sum();
    return headers + message.body().length + MESSAGE_OVERHEAD_BYTES;
  }

  /**
   * Copies the body, since the caller may reuse its array after an append. An empty body is left as
   * it is, since it may be a tombstone.
   */
  private static Message withCopiedBody(Message message) {
    return message.body().length == 0 ? message : message.body(message.body().clone());
  }

  public boolean isEmpty() {
    return deferredMessages.isEmpty();
  }

  /**
   * Writes the remaining deferred messages, and allows the commit. Nothing may be deferred or
   * written afterwards.
   */
  public void writeBeforeCommit() throws SQLException {
    writePending(true);
  }

  /** Numbers and inserts the messages that are neither rolled back nor written already. */
  private void writePending(boolean isAboutToCommit) throws SQLException {
    if (writeFailure != null) {
      throw new SQLTransactionRollbackException(
          "Appended messages could not be written, but the exception was caught. Let it propagate",
          "40000",
          writeFailure);
    }
    if (rollbackDetection == null) {
      return;
    }
    try {
      if (!isAboutToCommit
          && markOfFirstWrittenMessage != null
          && !rollbackDetection.detector.isMarkStillInTransaction(
              new Transaction(connection, rollbackDetection.dialect), markOfFirstWrittenMessage)) {
        return;
      }
      Optional<SqlCondition> marked =
          isAboutToCommit && deferredMessages.size() == 1
              ? rollbackDetection.detector.markExistsSqlCondition(
                  deferredMessages.get(0).rollbackDetectionMark)
              : Optional.empty();
      if (marked.isEmpty()) {
        writeMessagesNotRolledBack(
            removeAndReturnSurvivingMarks(rollbackDetection, isAboutToCommit));
      } else if (!writeSoleMessageIf(rollbackDetection.detector, marked.get())) {
        // Fails if anything but a rollback to a savepoint has removed the mark that the
        // deferred append left in the transaction.
        removeAndReturnSurvivingMarks(rollbackDetection, false);
      }
    } catch (SQLException | RuntimeException thrown) {
      writeFailure = thrown;
      throw thrown;
    }
  }

  private Set<Long> removeAndReturnSurvivingMarks(
      RollbackDetection detection, boolean isAboutToCommit) throws SQLException {
    Transaction transaction = new Transaction(connection, detection.dialect);
    if (isAboutToCommit) {
      detection.detector.allowCommit(transaction);
    }
    return detection.detector.removeAndReturnSurvivingMarks(
        transaction,
        deferredMessages.stream().map(DeferredMessage::rollbackDetectionMark).toList());
  }

  /**
   * Writes the only deferred message, unless its append was rolled back. The mark that the append
   * left in the transaction is not removed, which saves a round trip.
   */
  private boolean writeSoleMessageIf(AppendRollbackDetector marks, SqlCondition notRolledBack)
      throws SQLException {
    DeferredMessage only = deferredMessages.get(0);
    return only.outbox.allowCommitAndAppendIf(connection, marks, notRolledBack, only.message);
  }

  /**
   * Writes the deferred messages whose appends were not rolled back, outbox by outbox, in the same
   * order in all transactions. Each append sorts its own keys.
   */
  private void writeMessagesNotRolledBack(Set<Long> survivingMarks) throws SQLException {
    Map<String, List<DeferredMessage>> byOutbox = new TreeMap<>();
    for (DeferredMessage entry : deferredMessages) {
      if (survivingMarks.contains(entry.rollbackDetectionMark)) {
        markOfFirstWrittenMessage =
            Objects.requireNonNullElse(markOfFirstWrittenMessage, entry.rollbackDetectionMark);
        String counters = entry.outbox.keySequenceSource + " " + entry.outbox.outboxName;
        byOutbox.computeIfAbsent(counters, any -> new ArrayList<>()).add(entry);
      }
    }
    if (markOfFirstWrittenMessage == null) { // all entries were rolled back
      deferredMessages.clear();
      deferredKeys.clear();
      deferredBytes = 0;
    }
    for (List<DeferredMessage> some : byOutbox.values()) {
      some.get(0)
          .outbox
          .appendNow(connection, some.stream().map(DeferredMessage::message).toList());
    }
  }
}
