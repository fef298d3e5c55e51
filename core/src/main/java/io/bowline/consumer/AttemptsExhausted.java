// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

/**
 * The reason of a dead letter whose handler did not fail in this process: all allowed attempts were
 * started and none finished, perhaps because each crashed its process. The dead letter has the name
 * of this class.
 */
public final class AttemptsExhausted extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * Creates the reason for a message whose allowed attempts were all started.
   *
   * @param attempts how many attempts were started before
   */
  public AttemptsExhausted(int attempts) {
    super(
        attempts
            + " attempts at it began, and none succeeded: each may have crashed its process. Check"
            + " the last logs of these processes",
        null,
        false,
        false);
  }
}
