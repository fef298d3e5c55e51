// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

/** The attempt store did not count an attempt, so the handler was not called. */
public final class AttemptNotRecorded extends Deferral {
  private static final long serialVersionUID = 1;

  public AttemptNotRecorded(Throwable cause) {
    super("The attempt store did not count an attempt: " + cause, cause);
  }

  @Override
  public String failedStoreName() {
    return "the attempt store";
  }
}
