// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.inbox;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.engine.deferred.CommitBlocker;
import io.bowline.message.Received;
import io.bowline.message.engine.MessageObservationScope;
import io.bowline.spring.engine.transaction.append.TrackedTransaction;
import io.bowline.spring.engine.transaction.connection.JpaSessions;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.event.TransactionalApplicationListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Handles several messages in the transaction of an inbox. After each one it does what the commit
 * would do before it ends the transaction, so that the next one begins as after a commit. For the
 * thread of the transaction.
 */
public final class SharedInboxTransaction {
  private static final Logger log = LoggerFactory.getLogger(SharedInboxTransaction.class);

  /**
   * The package by which the callbacks of transactional event listeners are recognized, since their
   * classes are not public.
   */
  private static final String EVENT_CALLBACK_PACKAGE =
      TransactionalApplicationListener.class.getPackageName();

  private final boolean hasSeveralMessages;

  private final TransactionStatus status = TrackedTransaction.current().statusOfInbox();
  private final MessageObservationScope messageScope = MessageObservationScope.current();

  /** The transaction callbacks that were registered before the current message was handled. */
  private final Set<TransactionSynchronization> callbacksBeforeCurrentMessage =
      Collections.newSetFromMap(new IdentityHashMap<>());

  private SharedInboxTransaction(boolean hasSeveralMessages) {
    this.hasSeveralMessages = hasSeveralMessages;
    callbacksBeforeCurrentMessage.addAll(TransactionSynchronizationManager.getSynchronizations());
  }

  /** Calls the listener for each message, in the current transaction of an inbox. */
  public static void handleEach(List<Received> messages, Connection connection, Handler listener)
      throws Exception {
    SharedInboxTransaction transaction = new SharedInboxTransaction(messages.size() > 1);
    TrackedTransaction.current().markAsShared(messages.getFirst().topic());
    if (messages.size() == 1) {
      transaction.handleInMessageScope(messages.getFirst(), listener);
      return;
    }
    CommitBlocker commits = CommitBlocker.blockCommits(connection);

    for (Received message : messages) {
      if (SpringTransactionConnections.HAS_JPA) {
        // This is repeated for each message, since JTA opens a session at its first use.
        JpaSessions.bypassSecondLevelCache();
      }
      transaction.handleInMessageScope(message, listener);
      commits.verifyStillBlocking();
    }

    commits.allowCommit();
  }

  private void handleInMessageScope(Received message, Handler listener) throws Exception {
    messageScope.run(
        message,
        () -> {
          listener.handle(message);
          runPreCommitStepsFor(message);
        });
  }

  private void runPreCommitStepsFor(Received message) {
    requireCommittable(message);
    for (TransactionSynchronization one : TransactionSynchronizationManager.getSynchronizations()) {
      if (isEventCallback(one) && !callbacksBeforeCurrentMessage.contains(one)) {
        one.beforeCommit(false);
      }
    }
    requireCommittable(message);
    status.flush();
    if (SpringTransactionConnections.HAS_JPA) {
      JpaSessions.detachAllEntities();
    }
    bindNewCallbacksTo(message);
  }

  /**
   * Throws if the transaction is marked as rollback-only. The commit would fail too, but only after
   * the listener has run for all later messages.
   */
  private void requireCommittable(Received message) {
    if (status.isRollbackOnly()) {
      throw new UnexpectedRollbackException(
          PlatformTransactionRunner.ROLLBACK_ONLY_MESSAGE + ". The listener handled " + message);
    }
  }

  private static boolean isEventCallback(TransactionSynchronization callback) {
    return callback.getClass().getPackageName().equals(EVENT_CALLBACK_PACKAGE);
  }

  /**
   * Wraps the callbacks that this message has registered, so that they run in its scope. Spring can
   * replace a callback only by replacing all.
   */
  private void bindNewCallbacksTo(Received message) {
    List<TransactionSynchronization> all =
        new ArrayList<>(TransactionSynchronizationManager.getSynchronizations());
    if (callbacksBeforeCurrentMessage.containsAll(all)) {
      return;
    }
    if (hasSeveralMessages
        && all.stream().anyMatch(TransactionAwareCacheDetector::isCacheProxyOrCallback)) {
      // The start-up check did not find this cache's manager.
      throw new IllegalStateException(
          "A listener with messages-per-transaction has changed a transaction-aware cache, from"
              + " which later messages would read old values. Remove the property");
    }
    all.replaceAll(one ->
        callbacksBeforeCurrentMessage.contains(one)
            ? one
            : new MessageScopedCallback(message, one));
    callbacksBeforeCurrentMessage.addAll(all);
    TransactionSynchronizationManager.clearSynchronization();
    TransactionSynchronizationManager.initSynchronization();
    all.forEach(TransactionSynchronizationManager::registerSynchronization);
  }

  /** A callback that runs in the scope of the message for which it was registered. */
  private final class MessageScopedCallback implements TransactionSynchronization {
    private final Received message;
    private final TransactionSynchronization callback;

    MessageScopedCallback(Received message, TransactionSynchronization callback) {
      this.message = message;
      this.callback = callback;
    }

    @Override
    public int getOrder() {
      return callback.getOrder();
    }

    @Override
    public void suspend() {
      callback.suspend();
    }

    @Override
    public void resume() {
      callback.resume();
    }

    @Override
    public void flush() {
      callback.flush();
    }

    @Override
    public void savepoint(Object savepoint) {
      callback.savepoint(savepoint);
    }

    @Override
    public void savepointRollback(Object savepoint) {
      callback.savepointRollback(savepoint);
    }

    /**
     * Runs the callback before the commit, unless it belongs to an event listener and so has
     * already run after its message. Other callbacks may collect the work of later messages too, as
     * that of MyBatis does.
     */
    @Override
    public void beforeCommit(boolean readOnly) {
      if (!isEventCallback(callback)) {
        runInMessageScope(() -> callback.beforeCommit(readOnly));
      }
    }

    @Override
    public void beforeCompletion() {
      runInMessageScope(callback::beforeCompletion);
    }

    /**
     * Runs the callback after the commit, and only logs its failure. After an exception, Spring
     * would skip the callbacks of all later messages.
     */
    @Override
    public void afterCommit() {
      try {
        runInMessageScope(callback::afterCommit);
      } catch (RuntimeException | Error failure) {
        log.warn("The changes of {} are committed, but a callback then failed", message, failure);
      }
    }

    @Override
    public void afterCompletion(int outcome) {
      runInMessageScope(() -> callback.afterCompletion(outcome));
    }

    private void runInMessageScope(Runnable step) {
      try {
        messageScope.run(message, step::run);
      } catch (RuntimeException failure) {
        throw failure;
      } catch (Exception undeclared) { // Kotlin can throw checked exceptions undeclared
        throw new UndeclaredThrowableException(undeclared);
      }
    }
  }
}
