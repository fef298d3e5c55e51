// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.consumer.Postponed;
import io.bowline.inbox.engine.CommitWatch;
import io.bowline.jdbc.engine.gap.ServerNameQuery;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.statement.SqlCondition;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records the messages of one call in an inbox, and learns the server from the same statement. The
 * handler runs only if that server has the consumer's unacknowledged commits. For one thread.
 */
final class ServerCheckingRecorder implements MessageRecorder {
  private final InboxCommits commits;
  private final CommitWatch watch;
  private @Nullable String server;
  private boolean isHeld;

  /** Whether an attempt has failed in a way that the question for the server could explain. */
  private boolean mayBeRefused;

  private boolean isRepeatedWithoutQuestion;

  ServerCheckingRecorder(InboxCommits commits, CommitWatch watch) {
    this.commits = commits;
    this.watch = watch;
  }

  @Override
  public List<Received> recordAndReturnNewMessages(Transaction transaction, List<Received> messages)
      throws SQLException {
    server = null;
    if (mayBeRefused || !commits.canNameServer(transaction)) {
      List<Received> fresh = commits.rows().recordAndReturnNewMessages(transaction, messages);
      if (mayBeRefused) {
        commits.stopNamingServer();
      }
      return fresh;
    }
    List<Received> fresh;
    String answering;
    try {
      transaction.requestServerName();
      fresh = commits.rows().recordAndReturnNewMessages(transaction, messages);
      if (fresh.isEmpty()) {
        // No handler runs, so a question is not worth a round trip. A wrong name costs a lookup.
        server = transaction.knownServerName().orElse(commits.lastServer);
        return fresh;
      }
      answering = transaction.findServerName();
    } catch (SQLException failure) {
      mayBeRefused = ServerNameQuery.mayBeRefusal(transaction, failure);
      throw failure;
    }
    server = answering;
    commits.lastServer = answering;
    if (!watch.mayRunOn(commits, answering, some -> commits.hasAll(transaction, some, fresh))) {
      isHeld = true;
      throw lossError();
    }
    return fresh;
  }

  private static Postponed lossError() {
    return new Postponed(
        "The database may have lost the effects of earlier messages, which are read again first");
  }

  @Override
  public Optional<NoRollbackEvidence> recordExistenceCheck(
      Transaction transaction, List<Received> messages) {
    return commits.rows().recordExistenceCheck(transaction, messages);
  }

  @Override
  public Optional<SqlCondition> recordExistenceCondition(
      Transaction transaction, List<Received> messages) {
    return commits.rows().recordExistenceCondition(transaction, messages);
  }

  @Override
  public boolean withdrawRecords(Transaction transaction, List<Received> messages, long writer)
      throws SQLException {
    return commits.rows().withdrawRecords(transaction, messages, writer);
  }

  @Override
  public boolean awaitRepetition() {
    if (isHeld) {
      isHeld = false;
      if (!watch.awaitEndOfHold()) {
        throw lossError();
      }
      return true;
    }
    // If the attempt without the question has failed too, the question was not the cause.
    mayBeRefused &= !isRepeatedWithoutQuestion;
    isRepeatedWithoutQuestion = mayBeRefused;
    return mayBeRefused;
  }

  @Override
  public void onCommitted(List<Received> messages) {
    if (server != null) {
      watch.onCommitted(commits.describeCommit(server, messages));
    }
  }
}
