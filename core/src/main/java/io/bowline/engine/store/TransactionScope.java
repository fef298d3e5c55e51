// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The time in which Bowline runs a transaction with the application's code on this thread, its
 * commit included. Nested scopes count as the outermost one. For the thread of the transaction.
 */
public final class TransactionScope {
  private static final ScopedValue<TransactionScope> OUTERMOST = ScopedValue.newInstance();

  private final List<Runnable> lastSteps = new ArrayList<>(0);

  private TransactionScope() {}

  /** A transaction from its begin to its end. */
  public interface Work<T extends @Nullable Object, E extends Exception> {
    T run() throws E;
  }

  public static <T extends @Nullable Object, E extends Exception> T run(Work<T, E> transaction)
      throws E {
    if (isOpen()) {
      return transaction.run();
    }
    TransactionScope scope = new TransactionScope();
    try {
      return ScopedValue.where(OUTERMOST, scope).call(transaction::run);
    } finally {
      scope.lastSteps.forEach(Runnable::run);
    }
  }

  public static boolean isOpen() {
    return OUTERMOST.isBound();
  }

  /** Runs a step, which must not throw, at the end of the scope, or at once outside one. */
  public static void runAtEnd(Runnable step) {
    if (isOpen()) {
      OUTERMOST.get().lastSteps.add(step);
    } else {
      step.run();
    }
  }
}
