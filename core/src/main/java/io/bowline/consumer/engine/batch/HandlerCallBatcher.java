// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import io.bowline.consumer.engine.scheduling.HandlerInvocation;

/** How calls get more than one message, and what follows when such a call fails. Thread-safe. */
public interface HandlerCallBatcher {
  /** Adds messages to a call that was admitted. */
  void fillBatch(HandlerInvocation call);

  /** The handler has succeeded. */
  default void onCallSucceeded() {}

  /**
   * Arranges what follows a failed call.
   *
   * @param countsAsAttempt false if every call would have failed, as the circuit breaker knows
   * @return whether it has taken over the queues; if not, the call has one message, whose failure
   *     is treated as with any handler
   */
  boolean tryHandleFailure(HandlerInvocation call, Throwable failure, boolean countsAsAttempt);
}
