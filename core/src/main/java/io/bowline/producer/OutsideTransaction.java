// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.producer.engine.caller.StagedSends;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends at once although a transaction is open, which a send would otherwise join. It is for a
 * message that is true whether or not the transaction commits, such as the record of an attempt.
 *
 * <pre>{@code
 * OutsideTransaction.send(() -> producer.send(attempt)).join();
 * }</pre>
 *
 * <p>The message stays after a rollback, and a transaction that is repeated sends another one.
 */
public final class OutsideTransaction {
  private OutsideTransaction() {}

  /**
   * Runs code on this thread, and lets its direct sends leave at once. The transaction is not
   * suspended, so the code's statements and appends still belong to it.
   *
   * @return what the code returns, usually the future of its send
   */
  public static <T extends @Nullable Object> T send(Supplier<T> sends) {
    return StagedSends.runOutsideTransaction(sends);
  }
}
