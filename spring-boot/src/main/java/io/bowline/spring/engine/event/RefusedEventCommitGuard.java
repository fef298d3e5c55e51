// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.event;

import io.bowline.spring.engine.transaction.append.TrackedTransaction;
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
      TrackedTransaction.forbidCommitWithoutEvent(refusal);
    }
  }
}
