// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.OpenTransaction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Refuses a direct send in a transaction, whose rollback would not take it back. Thread-safe. */
public final class DirectSendGuard {
  private static final ThreadLocal<Boolean> IS_WAIVED = ThreadLocal.withInitial(() -> false);

  private static volatile BooleanSupplier isInFrameworkTransaction = () -> false;

  private DirectSendGuard() {}

  /** Sets the test of whether the calling thread is in a writable transaction of a framework. */
  public static void setFrameworkCheck(BooleanSupplier check) {
    isInFrameworkTransaction = check;
  }

  /** Runs code whose sends are not refused. */
  public static <T extends @Nullable Object> T runWaived(Supplier<T> sends) {
    boolean before = IS_WAIVED.get();
    IS_WAIVED.set(true);
    try {
      return sends.get();
    } finally {
      IS_WAIVED.set(before);
    }
  }

  /**
   * Checks a send before anything is sent.
   *
   * @throws IllegalStateException if this thread is in a writable transaction
   */
  public static void requireNoTransaction(String topic) {
    if ((OpenTransaction.exists() || isInFrameworkTransaction.getAsBoolean()) && !IS_WAIVED.get()) {
      IllegalStateException refusal =
          new IllegalStateException(
              "Nothing was sent to topic %s, since a transaction is open, and its rollback would not take a direct send back. Append the message to an outbox, in Spring the TransactionalOutbox. To send it whatever becomes of the transaction, call OutsideTransaction.send(() -> sender.send(…))"
                  .formatted(LogSafeText.formatName(topic)));
      HandlerSends.recordRefusal(refusal);
      throw refusal;
    }
  }
}
