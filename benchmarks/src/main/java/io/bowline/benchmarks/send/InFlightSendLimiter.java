// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.util.concurrent.Semaphore;

/** Limits the messages in flight of a plain client. Thread-safe. */
final class InFlightSendLimiter {
  private final int maxMessages;
  private final Semaphore messagesLeft;
  private final Semaphore bytesLeft = new Semaphore((int) ProducerComparisonRunner.WINDOW_BYTES);

  InFlightSendLimiter(int maxMessages) {
    this.maxMessages = maxMessages;
    this.messagesLeft = new Semaphore(maxMessages);
  }

  /**
   * Waits for room for one message. Only the stricter of the two limits, bytes or messages, is
   * tracked.
   */
  void acquire(int bodyBytes) throws InterruptedException {
    if (isByteLimitStricter(bodyBytes)) {
      bytesLeft.acquire(bodyBytes);
    } else {
      messagesLeft.acquire();
    }
  }

  void release(int bodyBytes) {
    if (isByteLimitStricter(bodyBytes)) {
      bytesLeft.release(bodyBytes);
    } else {
      messagesLeft.release();
    }
  }

  private boolean isByteLimitStricter(int bodyBytes) {
    return (long) maxMessages * bodyBytes > ProducerComparisonRunner.WINDOW_BYTES;
  }
}
