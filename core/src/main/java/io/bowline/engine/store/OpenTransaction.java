// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A transaction of an inbox or an outbox, while the application's code runs in it on this thread.
 * Unlike the {@link TransactionScope}, that excludes the commit and the callbacks after it.
 */
public final class OpenTransaction {
  private static final ThreadLocal<@Nullable OpenTransaction> INNERMOST = new ThreadLocal<>();

  private final @Nullable OpenTransaction enclosing = INNERMOST.get();
  private final @Nullable Object joinable;

  private OpenTransaction(@Nullable Object joinable) {
    this.joinable = joinable;
  }

  /**
   * Runs the application's code.
   *
   * @param joinable what a store needs to join the transaction; null if none may
   */
  public static <T extends @Nullable Object, E extends Exception> T run(
      @Nullable Object joinable, TransactionScope.Work<T, E> code) throws E {
    OpenTransaction transaction = new OpenTransaction(joinable);
    INNERMOST.set(transaction);
    try {
      return code.run();
    } finally {
      INNERMOST.set(transaction.enclosing);
    }
  }

  public static boolean exists() {
    return INNERMOST.get() != null;
  }

  /** The innermost transaction that can be joined by an object of this type. */
  public static <T> Optional<T> findJoinable(Class<T> type) {
    for (OpenTransaction one = INNERMOST.get(); one != null; one = one.enclosing) {
      if (type.isInstance(one.joinable)) {
        return Optional.of(type.cast(one.joinable));
      }
    }
    return Optional.empty();
  }
}
