// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import java.time.Duration;

/**
 * Moves failed messages into the retry store, where they wait outside the memory and the broker.
 * Thread-safe.
 */
public interface RetryStoreOffloader {
  /** Whether the message would spend this delay in the store instead of in memory. */
  boolean wouldStore(InFlightMessage front, Duration delay, Throwable failure);

  /**
   * Takes over a queue for whose first message {@link #wouldStore} is true, and retries it after
   * the delay.
   */
  void retryAfter(KeyQueue queue, InFlightMessage front, Duration delay, Throwable failure);

  /** Whether a message that has failed permanently would wait in the store for an operator. */
  boolean wouldPark(InFlightMessage front);

  /**
   * Takes over and parks a queue for whose first message {@link #wouldPark} is true.
   *
   * @param retryDelayIfFull when that message is tried again if no more keys can be parked
   */
  void park(KeyQueue queue, InFlightMessage front, Duration retryDelayIfFull, Throwable failure);
}
