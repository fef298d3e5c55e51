// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import org.jspecify.annotations.Nullable;

/**
 * A message cannot be processed now, for a reason outside the message: it is retried without using
 * up an attempt.
 */
public abstract class Deferral extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Creates the exception without a stack trace. */
  Deferral(String message, @Nullable Throwable cause) {
    super(message, cause, false, false);
  }

  /** The store whose failure is the cause; null if none has failed. */
  public @Nullable String failedStoreName() {
    return null;
  }

  /** Whether a handler deferred its message. */
  public static boolean isDeferredByHandler(Throwable failure) {
    return failure instanceof Postponed || failure instanceof OutOfTurn;
  }

  /** Whether a store or the handler deferred the message. */
  public static boolean isDeferral(Throwable failure) {
    return failure instanceof Deferral || isDeferredByHandler(failure);
  }
}
