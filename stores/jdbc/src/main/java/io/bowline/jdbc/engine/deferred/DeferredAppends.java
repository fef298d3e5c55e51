// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.engine.sql.transaction.LastStatements;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.transaction.UnitOfWorkFinder;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rows that one transaction has appended, and that its commit numbers. The counters of their
 * keys are then its last locks, and all transactions take them in one order. For the thread of the
 * transaction.
 */
public final class DeferredAppends implements LastStatements.Step {
  private final Map<DeferringOutboxAppender, UnnumberedRows> rowsByOutbox =
      new TreeMap<>(DeferringOutboxAppender.LOCK_ORDER);
  private @Nullable ConnectionWatch watch;

  /** The first appends, if they were staged. They may have become rows since. */
  private @Nullable StagedAppends staged;

  private boolean open = true;
  private boolean inLastFlush;

  /** Is attached to the transaction of a framework, whose commit may number appends. */
  public interface Lookup {
    Optional<DeferredAppends> findAppends(Connection connection) throws SQLException;
  }

  /** The appends that the commit of this connection numbers; empty if the caller commits. */
  public static Optional<DeferredAppends> find(Connection connection) throws SQLException {
    UnitOfWork unit = UnitOfWorkFinder.find(connection).orElse(null);
    if (unit == null) {
      return Optional.empty();
    }
    LastStatements own = unit.findAttachment(LastStatements.class).orElse(null);
    if (own != null) {
      return Optional.of(
          own.findOrCreate(DeferredAppends.class, DeferredAppends::new).on(own.connection()));
    }
    Lookup lookup = unit.findAttachment(Lookup.class).orElse(null);
    return lookup == null ? Optional.empty() : lookup.findAppends(connection);
  }

  /** Names the connection that will be committed. If it is watched, appends can be staged. */
  public DeferredAppends on(Connection committed) {
    if (watch == null) {
      watch = ConnectionWatch.of(committed).orElse(null);
    }
    return this;
  }

  /** From now on, JPA's changes may precede staged appends, since their failure ends the commit. */
  public void beginLastFlush() {
    inLastFlush = true;
  }

  boolean isInLastFlush() {
    return inLastFlush;
  }

  /** Stages messages in memory, if the transaction has no others than those that are staged. */
  boolean tryStage(
      DeferringOutboxAppender outbox, Transaction transaction, List<Message> messages) {
    ConnectionWatch known = watch;
    return known != null
        && known.tryStage(current -> {
          StagedAppends all =
              staged == null ? new StagedAppends(outbox, this, known, transaction) : staged;
          if (!Objects.equals(current, staged)
              || !rowsByOutbox.isEmpty()
              || !all.outbox.equals(outbox)
              || !all.tryAdd(messages)) {
            return null;
          }
          staged = all;
          return all;
        });
  }

  /** Turns the staged appends into rows, so that later ones do not overtake them. */
  void insertStagedAppends() throws SQLException {
    if (watch != null) {
      watch.sendStagedWrite();
    }
  }

  /** Whether messages of this outbox wait for their numbers. */
  boolean hasMessagesOf(DeferringOutboxAppender outbox) {
    return rowsByOutbox.containsKey(outbox)
        || (staged != null
            && DeferringOutboxAppender.LOCK_ORDER.compare(staged.outbox, outbox) == 0);
  }

  @Override
  public void run(Connection connection) throws SQLException {
    numberRows(() -> connection);
  }

  /** Whether the commit has yet to number the rows. */
  boolean isOpen() {
    return open;
  }

  public boolean isEmpty() {
    return rowsByOutbox.isEmpty() && staged == null;
  }

  /** The rows that the transaction has appended to this outbox so far, if there are any. */
  Optional<UnnumberedRows> findRowsOf(DeferringOutboxAppender outbox) {
    return Optional.ofNullable(rowsByOutbox.get(outbox));
  }

  void setRowsOf(DeferringOutboxAppender outbox, UnnumberedRows rows) {
    rowsByOutbox.put(outbox, rows);
  }

  /** Numbers the rows that no rollback has removed. Later appends are numbered at once. */
  public void numberRows(Supplier<Connection> connection) throws SQLException {
    numberRows(connection, _ -> null);
  }

  /**
   * As {@link #numberRows(Supplier)}. Staged appends may be left to the commit of the connection.
   *
   * @param refusalTranslator returns what that commit throws if it has stored nothing; null for the
   *     failure itself
   */
  public void numberRows(
      Supplier<Connection> connection,
      Function<SQLException, @Nullable RuntimeException> refusalTranslator)
      throws SQLException {
    open = false;
    if (watch != null && !isEmpty()) {
      TransactionIntegrityCheck.verifyNotRestarted(
          watch.connection(), Dialects.of(watch.target().getMetaData()));
    }
    if (staged != null) {
      staged.prepareCommit(refusalTranslator);
    }
    for (var ofOutbox : rowsByOutbox.entrySet()) {
      ofOutbox.getKey().numberRows(connection.get(), ofOutbox.getValue());
    }
  }

  /** Whether the row of this message has survived. Once it is numbered, that takes no query. */
  public boolean hasRow(Transaction transaction, String messageId) throws SQLException {
    if (staged != null && staged.contains(messageId)) {
      return true;
    }
    for (UnnumberedRows rows : rowsByOutbox.values()) {
      if (rows.hasRow(transaction, messageId)) {
        return true;
      }
    }
    return false;
  }
}
