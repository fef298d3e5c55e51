// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxAppend.Condition;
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
  /** The final advice in the error message about a commit by other code. */
  public static final String IMMEDIATE_APPENDS_ADVICE =
      "or set bowline.outbox.immediate-appends=true";

  /** The most memory of a transaction's messages: 32 MiB. Further appends lock at once. */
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
  private final List<Entry> entries = new ArrayList<>();

  private final Set<String> deferredKeys = new HashSet<>();

  /**
   * The first mark that was taken before the commit, after which nothing more is deferred. A
   * rollback that restores any mark restores this one.
   */
  private @Nullable Long firstWrittenMark;

  private @Nullable DeferredAppends outerAppends;
  private boolean suspended;
  private @Nullable Marking marking;
  private long deferredBytes;
  private @Nullable Exception writeFailure;

  private record Entry(long mark, DeferrableOutbox outbox, Message message) {}

  private record Marking(AppendMarks marks, Dialect dialect) {}

  /** Creates the deferred appends for the transaction of this connection. */
  public DeferredAppends(Connection connection) {
    this.connection = connection;
  }

  /** Defers this thread's appends on the connection, until {@link #unbindFromThread}. */
  public void bindToThread() {
    outerAppends = CURRENT.get();
    CURRENT.set(this);
  }

  public void unbindFromThread() {
    if (outerAppends == null) {
      CURRENT.remove();
    } else {
      CURRENT.set(outerAppends);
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
      found = found.outerAppends;
    }
    return found;
  }

  /**
   * Whether this thread has deferred the message with this id, and the transaction has its marking
   * row. Reads no other mark, for whose transaction it would wait at SERIALIZABLE.
   */
  public static boolean isMarked(Transaction transaction, String id) throws SQLException {
    for (DeferredAppends one = CURRENT.get(); one != null; one = one.outerAppends) {
      for (Entry entry : one.entries) {
        if (one.marking != null
            && one.marking.marks instanceof AppendMarks.Rows rows
            && entry.message.id().orElseThrow().equals(id)
            && rows.exists(transaction, entry.mark)) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Defers messages if the thread's transaction does so. Otherwise writes the deferred ones that
   * they must not overtake, and returns false.
   */
  static boolean tryDefer(
      Connection connection,
      Transaction transaction,
      DeferrableOutbox outbox,
      List<Message> messages)
      throws SQLException {
    DeferredAppends own = findForConnection(connection);
    if (own != null && own.tryAddEntries(transaction, outbox, messages)) {
      return true;
    }
    // An unknown connection may be a proxy of the current one.
    DeferredAppends current = own == null ? CURRENT.get() : own;
    if (current == null || (own == null && current.suspended)) {
      return false;
    }
    if (messages.stream()
            .flatMap(one -> one.key().stream())
            .anyMatch(current.deferredKeys::contains)
        && current.entries.stream().anyMatch(entry -> entry.outbox.name.equals(outbox.name))) {
      current.writePending(false);
    }
    return false;
  }

  private boolean tryAddEntries(
      Transaction transaction, DeferrableOutbox outbox, List<Message> messages)
      throws SQLException {
    Dialect dialect = transaction.dialect();
    long more = messages.stream().mapToLong(DeferredAppends::estimateBytes).sum();
    if (firstWrittenMark != null
        || deferredBytes + more > MAX_DEFERRED_BYTES
        || !(dialect.hasLocalSettings() || outbox.canDeleteRows(transaction))) {
      return false;
    }
    if (marking == null) {
      marking =
          new Marking(
              dialect.hasLocalSettings() ? new AppendMarks.Settings() : new AppendMarks.Rows(),
              dialect);
    }
    List<Long> added = marking.marks.add(transaction, outbox.name, messages);
    while (!entries.isEmpty() && entries.get(entries.size() - 1).mark >= added.get(0)) {
      // The entry was rolled back.
      deferredBytes -= estimateBytes(entries.remove(entries.size() - 1).message);
    }
    for (int at = 0; at < messages.size(); at++) {
      entries.add(new Entry(added.get(at), outbox, withCopiedBody(messages.get(at))));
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
    return entries.isEmpty();
  }

  /** Writes what remains, and allows the commit. Nothing may be deferred or written afterwards. */
  public void writeBeforeCommit() throws SQLException {
    writePending(true);
  }

  /** Numbers and inserts the messages that are neither rolled back nor written already. */
  private void writePending(boolean beforeCommit) throws SQLException {
    if (writeFailure != null) {
      throw new SQLTransactionRollbackException(
          "Appended messages could not be written, but the exception was caught. Let it propagate",
          "40000",
          writeFailure);
    }
    if (marking == null) {
      return;
    }
    try {
      if (!beforeCommit
          && firstWrittenMark != null
          && !marking.marks.exists(
              new Transaction(connection, marking.dialect), firstWrittenMark)) {
        return;
      }
      Optional<Condition> marked =
          beforeCommit && entries.size() == 1
              ? marking.marks.existsCondition(entries.get(0).mark)
              : Optional.empty();
      if (marked.isEmpty()) {
        writeMarkedEntries(removeMarks(marking, beforeCommit));
      } else if (!writeOnlyMessageIf(marking.marks, marked.get())) {
        // Fails if anything but a rollback to a savepoint has removed the mark.
        removeMarks(marking, false);
      }
    } catch (SQLException | RuntimeException thrown) {
      writeFailure = thrown;
      throw thrown;
    }
  }

  private Set<Long> removeMarks(Marking by, boolean beforeCommit) throws SQLException {
    Transaction transaction = new Transaction(connection, by.dialect);
    if (beforeCommit) {
      by.marks.allowCommit(transaction);
    }
    return by.marks.removeExisting(transaction, entries.stream().map(Entry::mark).toList());
  }

  /**
   * Writes the only deferred message if its mark exists. This saves the round trip that removes the
   * mark, so the mark stays.
   */
  private boolean writeOnlyMessageIf(AppendMarks marks, Condition marked) throws SQLException {
    Entry only = entries.get(0);
    return only.outbox.appendLastIf(connection, marks, marked, only.message);
  }

  /**
   * Writes the messages that have these marks, outbox by outbox, in the same order in all
   * transactions. Each append sorts its own keys.
   */
  private void writeMarkedEntries(Set<Long> marks) throws SQLException {
    Map<String, List<Entry>> byOutbox = new TreeMap<>();
    for (Entry entry : entries) {
      if (marks.contains(entry.mark)) {
        firstWrittenMark = Objects.requireNonNullElse(firstWrittenMark, entry.mark);
        String counters = entry.outbox.source + " " + entry.outbox.name;
        byOutbox.computeIfAbsent(counters, any -> new ArrayList<>()).add(entry);
      }
    }
    if (firstWrittenMark == null) { // all entries were rolled back
      entries.clear();
      deferredKeys.clear();
      deferredBytes = 0;
    }
    for (List<Entry> some : byOutbox.values()) {
      some.get(0).outbox.appendNow(connection, some.stream().map(Entry::message).toList());
    }
  }
}
