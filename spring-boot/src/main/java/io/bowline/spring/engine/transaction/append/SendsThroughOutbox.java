// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.deferred.AppendedKeys;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.message.Message;
import io.bowline.producer.engine.caller.StagedSends;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Turns the sender's messages into appends, in a transaction of the database that has the starter's
 * outbox. Thread-safe.
 */
public final class SendsThroughOutbox {
  private final DataSource database;
  private final JdbcOutboxWriter writer;
  private final AppendedKeys keys;

  public SendsThroughOutbox(JdbcOutbox outbox, DataSource database) {
    this.database = CallerTransactionGuard.unwrapSpringProxy(database);
    this.writer = new JdbcOutboxWriter(outbox.name(), _ -> outbox, database, null);
    this.keys = new AppendedKeys(this.database, outbox.name());
  }

  /** Whether the transaction that a send would join is one of the outbox's database. */
  public boolean canAppend() {
    return WritableTransactionCheck.isInWritableTransaction()
        && StagedSends.findTransaction().equals(Optional.of(TrackedTransaction.current().unit()))
        && SpringTransactionConnections.hasLocalTransaction(database)
        && !TrackedTransaction.isInsideOtherTransaction(database);
  }

  /**
   * Whether the thread is in a callback after a transaction, and this message would have to wait.
   * It would keep its connection meanwhile, which the relay may need.
   */
  public boolean mustAppendAfterEnd(Message message) {
    return keys.mayHaveEarlierMessages(message)
        && TrackedTransaction.findEndedIn(database) != null
        && !FollowUpTransaction.hasEntitiesThatAreNeverSaved();
  }

  public Receipt append(Message message) {
    String id = writer.append(List.of(message)).getFirst();
    if (TrackedTransaction.hasCurrentEnded()) {
      keys.recordCommit(AppendedKeys.slotOf(message));
      return StagedSends.receiptAwaitingCommit(id, message.topic());
    }
    UnitOfWork unit = TrackedTransaction.current().unit();
    unit.findOrAttach(KeysOfTransaction.class, KeysOfTransaction::new)
        .slots
        .add(AppendedKeys.slotOf(message));
    return StagedSends.receiptAwaitingCommit(id, message.topic());
  }

  /** Keeps a direct send from overtaking the appended messages of its key. */
  public void awaitEarlierMessages(Message message, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    keys.awaitEarlierMessages(message, timeout);
  }

  /** Records the keys before any other callback after the commit can send. */
  private final class KeysOfTransaction implements TransactionSynchronization {
    private final Set<Integer> slots = new HashSet<>();

    KeysOfTransaction() {
      TransactionSynchronizationManager.registerSynchronization(this);
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      slots.forEach(keys::recordCommit);
    }

    @Override
    public void afterCompletion(int status) {
      if (status == STATUS_UNKNOWN) {
        afterCommit();
      }
    }
  }
}
