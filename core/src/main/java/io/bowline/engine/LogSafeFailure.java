// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stands for a failure in a log, with its stack trace and an escaped message. The clients of
 * brokers quote topics and keys in their exceptions as they are.
 */
final class LogSafeFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  private LogSafeFailure(Throwable original, @Nullable Throwable cause) {
    super(LogSafeText.formatText(original), cause);
    setStackTrace(original.getStackTrace());
  }

  /** The failure itself if it and its causes are safe to log, and otherwise a safe copy. */
  static Throwable of(Throwable failure) {
    List<Throwable> chain = CauseChain.of(failure);
    if (chain.stream().map(Throwable::toString).allMatch(LogSafeFailure::isSafe)) {
      return failure;
    }
    Throwable cause = null;
    for (int i = chain.size() - 1; i > 0; i--) {
      cause = new LogSafeFailure(chain.get(i), cause);
    }
    return new LogSafeFailure(failure, cause);
  }

  private static boolean isSafe(String text) {
    return LogSafeText.formatText(text).equals(text);
  }
}
