// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.inbox.engine.CommitWatch;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.InboxCommit;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Describes the commits of an inbox, and finds them again after a failover. Thread-safe. */
public final class InboxCommits implements InboxCommit.Inbox {
  private static final Logger log = LoggerFactory.getLogger(InboxCommits.class);

  /** Changes nothing, but makes a proxy send the later reads to the primary. */
  private static final String EMPTY_WRITE =
      "insert into %1$s (%2$s) select %2$s from %1$s where message_key is null"
          .formatted(InboxRows.TABLE_NAME, InboxRows.TABLE.columns());

  private final InboxRows rows;
  private final JdbcTransactionRunner transactions;
  private volatile boolean isServerNameRefused;

  /** The server that a transaction has named last. */
  volatile @Nullable String lastServer;

  private record Commit(InboxCommits inbox, String server, List<InboxEntry> entries)
      implements InboxCommit {}

  public InboxCommits(InboxRows rows, JdbcTransactionRunner transactions) {
    this.rows = rows;
    this.transactions = transactions;
  }

  /** The recorder for the handler call that runs on this thread. */
  public MessageRecorder recorderForCall() {
    CommitWatch watch = HandlerCallContext.commitWatch();
    return watch == null ? rows : new ServerCheckingRecorder(this, watch);
  }

  InboxRows rows() {
    return rows;
  }

  boolean canNameServer(Transaction transaction) {
    return !isServerNameRefused && transaction.dialect().serverNameSql().isPresent();
  }

  void stopNamingServer() {
    isServerNameRefused = true;
    log.info(
        "The database of an inbox does not say which server answers, so a failover that loses"
            + " only its last commits is not noticed");
  }

  /** Must be called on the handler's thread, which knows the ids of the messages. */
  InboxCommit describeCommit(String server, List<Received> messages) {
    return new Commit(this, server, messages.stream().map(rows::toEntry).toList());
  }

  /**
   * Whether the server of a transaction has these commits.
   *
   * @param justRecorded messages whose rows prove nothing, since this transaction has inserted them
   */
  boolean hasAll(Transaction transaction, List<InboxCommit> commits, List<Received> justRecorded)
      throws SQLException {
    List<InboxEntry> entries =
        commits.stream().flatMap(commit -> ((Commit) commit).entries.stream()).toList();
    List<InboxEntry> inserted = justRecorded.stream().map(rows::toEntry).toList();
    return entries.stream().noneMatch(entry -> inserted.stream().anyMatch(entry::hasSameId))
        && rows.areAllRecorded(transaction, entries);
  }

  @Override
  public Optional<String> findServerWithAll(List<InboxCommit> commits) {
    return transactions.run(
        "Looking for the last commits of an inbox",
        transaction -> {
          transaction.update(EMPTY_WRITE);
          return hasAll(transaction, commits, List.of())
              ? Optional.of(transaction.findServerName())
              : Optional.empty();
        });
  }
}
