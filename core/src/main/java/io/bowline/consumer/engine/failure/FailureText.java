// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.engine.Causes;
import io.bowline.engine.UserText;

/** Describes a failure for an operator, with its root cause. */
public final class FailureText {
  private FailureText() {}

  /** Describes the failure in at most 1,500 characters, also if all of them must be escaped. */
  public static String of(Throwable failure) {
    String whole = withRootCause(failure);
    String shown = UserText.truncateAndEscape(whole, 1_000);
    return shown.length() <= 1_500 ? shown : UserText.truncateAndEscape(whole, 240);
  }

  private static String withRootCause(Throwable failure) {
    String own = describeClassAndMessage(failure);
    try {
      String root = describeClassAndMessage(Causes.root(failure));
      return own.contains(root) ? own : own + ", caused by " + root;
    } catch (RuntimeException | Error unreadable) { // user code may override getCause
      return own;
    }
  }

  private static String describeClassAndMessage(Throwable failure) {
    String text = DeadLetterCopy.exceptionMessageOf(failure);
    return failure.getClass().getName() + (text.isEmpty() ? "" : ": " + text);
  }
}
