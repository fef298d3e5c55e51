// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

/** Thrown by a handler for a message that no retry can process: it is dead-lettered at once. */
public final class Unprocessable extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Creates the exception with a reason, which goes into the dead letter. */
  public Unprocessable(String reason) {
    super(reason);
  }

  /** Creates the exception with a reason and the failure that caused it. */
  public Unprocessable(String reason, Throwable cause) {
    super(reason, cause);
  }
}
