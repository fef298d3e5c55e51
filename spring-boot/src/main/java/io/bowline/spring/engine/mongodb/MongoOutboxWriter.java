// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.mongodb;

import com.mongodb.MongoException;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.spring.engine.transaction.append.OutboxWriter;
import io.bowline.spring.engine.transaction.append.TrackedTransaction;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Instant;
import java.util.List;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Writes to an outbox in MongoDB with the session of Spring's transaction. */
public record MongoOutboxWriter(MongoOutbox outbox, SpringMongoDatabase database)
    implements OutboxWriter {
  /**
   * Wakes the relay after the commit. Equal callbacks are registered only once in a transaction.
   */
  private record WakeAfterCommit(MongoOutbox outbox)
      implements TransactionSynchronization, AppendCallbackMarker {
    @Override
    public void afterCommit() {
      outbox.wake();
    }
  }

  @Override
  public String name() {
    return outbox.name();
  }

  @Override
  public List<String> append(List<Message> messages) {
    try {
      if (TrackedTransaction.hasCurrentEnded()) {
        return appendInOwnTransaction(messages);
      }
      List<String> ids = outbox.append(database.currentSession(), messages);
      TransactionSynchronizationManager.registerSynchronization(new WakeAfterCommit(outbox));
      return ids;
    } catch (MongoException failure) {
      throw database.translateException(failure);
    }
  }

  private List<String> appendInOwnTransaction(List<Message> messages) {
    try {
      return outbox.inTransaction(session -> outbox.append(session, messages));
    } catch (RuntimeException failure) {
      throw failure;
    } catch (Exception undeclared) { // an interceptor in Kotlin can throw one
      throw new UndeclaredThrowableException(undeclared);
    }
  }

  @Override
  public List<String> schedule(List<Message> messages, Instant due) {
    throw refuseScheduling();
  }

  @Override
  public boolean reschedule(String id, Instant due) {
    throw refuseScheduling();
  }

  @Override
  public boolean cancel(String id) {
    throw refuseScheduling();
  }

  private IllegalStateException refuseScheduling() {
    IllegalStateException refusal =
        new IllegalStateException(
            "Outbox %s is in MongoDB, which has no scheduled sends".formatted(name()));
    preventCommit(refusal);
    return refusal;
  }

  @Override
  public void preventCommit(RuntimeException cause) {
    if (!TrackedTransaction.hasCurrentEnded()) {
      outbox.preventCommit(database.currentSession());
    }
  }
}
