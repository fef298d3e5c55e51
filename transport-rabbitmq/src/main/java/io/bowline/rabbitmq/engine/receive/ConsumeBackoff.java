// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.time.Duration;

/**
 * Spaces the attempts to consume one channel's queues: an attempt may wait for an answer, during
 * which no lane is polled. Confined to the polling thread.
 */
final class ConsumeBackoff {
  private static final long RETRY = Duration.ofMillis(250).toNanos();

  /** Limits the pause to 32 s. */
  private static final int MOST_FAILURES = 7;

  private int failures;
  private long nextTry;

  boolean isOver() {
    return failures == 0 || System.nanoTime() - nextTry >= 0;
  }

  void failed() {
    failures = Math.min(failures + 1, MOST_FAILURES);
    nextTry = System.nanoTime() + (RETRY << failures);
  }

  void succeeded() {
    failures = 0;
  }
}
