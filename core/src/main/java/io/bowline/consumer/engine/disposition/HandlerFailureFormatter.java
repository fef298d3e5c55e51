// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.engine.CauseChain;
import io.bowline.engine.LogSafeText;

/** Describes a failure for an operator, with its root cause. */
public final class HandlerFailureFormatter {
  private HandlerFailureFormatter() {}

  /** Describes the failure in at most 1,500 characters, also if all of them must be escaped. */
  public static String describe(Throwable failure) {
    String whole = withRootCause(failure);
    String shown = LogSafeText.truncateAndEscape(whole, 1_000);
    return shown.length() <= 1_500 ? shown : LogSafeText.truncateAndEscape(whole, 240);
  }

  private static String withRootCause(Throwable failure) {
    String own = describeClassAndMessage(failure);
    try {
      String root = describeClassAndMessage(CauseChain.root(failure));
      return own.contains(root) ? own : own + ", caused by " + root;
    } catch (RuntimeException | Error _) { // user code may override getCause
      return own;
    }
  }

  private static String describeClassAndMessage(Throwable failure) {
    String text = DeadLetterFactory.exceptionMessageOf(failure);
    return failure.getClass().getName() + (text.isEmpty() ? "" : ": " + text);
  }
}
