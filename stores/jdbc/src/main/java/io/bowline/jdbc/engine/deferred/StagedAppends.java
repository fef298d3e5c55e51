// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.CommitScript;
import io.bowline.jdbc.engine.sql.transaction.SqlKeywordScanner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import io.bowline.jdbc.engine.sql.watch.StagedWrite;
import io.bowline.message.Message;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The first appends of a transaction, as long as no other statement has followed them. If one does,
 * they become {@link UnnumberedRows}. Otherwise the commit inserts them with their numbers. For the
 * thread of the transaction.
 */
final class StagedAppends implements StagedWrite {
  private static final int MAX_MESSAGES = 16;

  /** The most bytes of bodies and headers: 256 KiB, since a script is one packet. */
  private static final int MAX_BYTES = 256 << 10;

  /** Statements that can neither end a transaction nor set a savepoint, also not in a trigger. */
  private static final Set<String> PLAIN_CHANGES = Set.of("insert", "update", "delete");

  final DeferringOutboxAppender outbox;
  private final DeferredAppends appends;
  private final ConnectionWatch watch;
  private final Dialect dialect;
  private final int timeoutSeconds;
  private final List<Message> messages = new ArrayList<>(1);
  private long bytes;
  private volatile boolean areUnnumberedRows;
  private volatile @Nullable SQLException failure;

  StagedAppends(
      DeferringOutboxAppender outbox,
      DeferredAppends appends,
      ConnectionWatch watch,
      Transaction ofFirstAppend) {
    this.outbox = outbox;
    this.appends = appends;
    this.watch = watch;
    this.dialect = ofFirstAppend.dialect();
    this.timeoutSeconds = ofFirstAppend.statementTimeoutSeconds();
  }

  /** Adds messages with ids, unless one has no key, or they are too many or too large. */
  boolean tryAdd(List<Message> more) {
    if (messages.size() + more.size() > MAX_MESSAGES) {
      return false;
    }
    long total = bytes;
    for (Message message : more) {
      total += message.body().length;
      for (Map.Entry<String, String> header : message.headers().entrySet()) {
        total += header.getKey().length() + header.getValue().length();
      }
      if (message.key().isEmpty() || total > MAX_BYTES) {
        return false;
      }
    }
    bytes = total;
    return messages.addAll(more);
  }

  /** Whether the message is one of these, and has no row that a rollback could have removed. */
  boolean contains(String messageId) {
    return !areUnnumberedRows
        && failure == null
        && messages.stream().anyMatch(one -> one.id().orElseThrow().equals(messageId));
  }

  @Override
  public boolean mayFollow(String sql) {
    return appends.isInLastFlush()
        && sql.indexOf(';') < 0
        && PLAIN_CHANGES.contains(SqlKeywordScanner.firstWord(sql));
  }

  @Override
  public void send() throws SQLException {
    try {
      if (appends.isOpen()) {
        insertUnnumbered();
      } else {
        runBeforeCommit(transaction -> {
          outbox.insertNumbered(transaction, messages);
          return true;
        });
      }
    } catch (SQLException refused) {
      failure = refused;
      throw refused;
    }
  }

  /** The failure names the messages, since it reaches the caller of another statement. */
  private void insertUnnumbered() throws SQLException {
    areUnnumberedRows = true;
    try {
      outbox.insertUnnumbered(
          new Transaction(watch.target(), dialect, timeoutSeconds), appends, messages);
    } catch (SQLException refused) {
      String text = describe() + " has failed: " + refused.getMessage();
      throw dialect.errors().isRolledBack(refused)
          ? new SQLTransactionRollbackException(
              text, refused.getSQLState(), refused.getErrorCode(), refused)
          : new SQLException(text, refused.getSQLState(), refused.getErrorCode(), refused);
    }
  }

  @Override
  public void drop() {
    if (failure == null) {
      failure =
          new SQLTransactionRollbackException(
              "The transaction was rolled back on its connection after an append, so changes could"
                  + " be stored without their messages. Leave the end of the transaction to its"
                  + " manager",
              "40000");
    }
  }

  /** Leaves the messages to the commit if it can take them along, and otherwise inserts them. */
  void prepareCommit(Function<SQLException, @Nullable RuntimeException> refusalTranslator)
      throws SQLException {
    if (failure != null) {
      throw failure;
    }
    if (areUnnumberedRows) {
      return;
    }
    TransactionIntegrityCheck.withRowEvidence(watch.connection(), dialect, NoRollbackEvidence.NONE)
        .verifyNotAborted();
    if (!CombinedCommit.tryCarry(watch, dialect, this, refusalTranslator)) {
      watch.sendStagedWrite();
    }
  }

  /**
   * Whether the driver may give up while the database waits for a key. A script would then commit
   * long after its caller has got an error.
   */
  boolean mayOutlastNetworkTimeout() throws SQLException {
    int millis = watch.target().getNetworkTimeout();
    return millis > 0 && millis <= timeoutSeconds * 1_000L;
  }

  /** Runs the last statements of the transaction, with the outbox's time limit and errors. */
  void runBeforeCommit(JdbcTransactionRunner.TransactionWork<?> work) throws SQLException {
    outbox.runBeforeCommit(watch.target(), this::describe, work);
  }

  void addTo(CommitScript script, Transaction transaction) {
    outbox.insertNumberedIn(script, transaction, messages);
  }

  private String describe() {
    return outbox.describeAppend(messages.stream().map(UnnumberedRows::keyOf).toList());
  }
}
