// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import java.time.Duration;

/** A place outside the memory and the broker where failed messages can wait. Thread-safe. */
public interface LongWaits {
  /** Whether the message would spend this delay there. */
  boolean takes(InFlightMessage front, Duration delay, Throwable failure);

  /** Takes over a queue whose front it {@link #takes}. */
  void retryAfter(KeyQueue queue, InFlightMessage front, Duration delay, Throwable failure);

  /** Whether a message that has failed for good would wait there for an operator. */
  boolean parks(InFlightMessage front);

  /**
   * Takes over a queue whose front it {@link #parks}.
   *
   * @param otherwise when the front is tried again if no more keys can be parked
   */
  void park(KeyQueue queue, InFlightMessage front, Duration otherwise, Throwable failure);
}
