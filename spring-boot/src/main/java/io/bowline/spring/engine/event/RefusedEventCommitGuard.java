// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.event;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Fails the transaction of an event that was refused before it reached an outbox. */
public final class RefusedEventCommitGuard {
  private static final boolean SPRING_TX_ON_CLASS_PATH =
      ClassUtils.isPresent(
          "org.springframework.transaction.support.TransactionSynchronization",
          RefusedEventCommitGuard.class.getClassLoader());

  private RefusedEventCommitGuard() {}

  /** Has the commit of the thread's transaction fail, if there is one that can write. */
  public static void preventCommit(RuntimeException refusal) {
    if (SPRING_TX_ON_CLASS_PATH) {
      CommitFailingSynchronization.register(refusal);
    }
  }

  /**
   * Makes a commit fail. This class is loaded only if the application has Spring's transactions.
   */
  private static final class CommitFailingSynchronization implements TransactionSynchronization {
    private final RuntimeException refusal;
    private final Set<Object> savepointsAfterRefusal =
        Collections.newSetFromMap(new IdentityHashMap<>());
    private boolean refusalWasRolledBack;

    private CommitFailingSynchronization(RuntimeException refusal) {
      this.refusal = refusal;
    }

    static void register(RuntimeException refusal) {
      if (TransactionSynchronizationManager.isActualTransactionActive()
          && TransactionSynchronizationManager.isSynchronizationActive()) {
        TransactionSynchronizationManager.registerSynchronization(
            new CommitFailingSynchronization(refusal));
      }
    }

    @Override
    public void savepoint(Object savepoint) {
      savepointsAfterRefusal.add(savepoint);
    }

    @Override
    public void savepointRollback(Object savepoint) {
      refusalWasRolledBack |= !savepointsAfterRefusal.contains(savepoint);
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      if (!refusalWasRolledBack && !readOnly) {
        throw new InvalidDataAccessApiUsageException(
            "An event was refused, but the exception was caught, so the change would be committed"
                + " without its event: "
                + refusal.getMessage(),
            refusal);
      }
    }
  }
}
