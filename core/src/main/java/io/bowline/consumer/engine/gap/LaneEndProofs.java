// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.message.engine.ConfirmedNumbers;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Passes watermarks whose lanes were read to their ends from the thread that has proven this to the
 * polling thread. Thread-safe.
 */
public final class LaneEndProofs {
  /** The most proofs that wait. Further ones are dropped, and made again by the next check. */
  private static final int MAX_WAITING = 1_024;

  private final Queue<ConfirmedNumbers> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
  private volatile long savingSinceMillis;

  /** Since when the subscription checks and saves all numbers; 0 if it does not. */
  public long savingSinceMillis() {
    return savingSinceMillis;
  }

  void setSavingSince(long millis) {
    savingSinceMillis = millis;
    waiting.clear();
  }

  public void add(ConfirmedNumbers proven) {
    var _ = waiting.offer(proven);
  }

  @Nullable ConfirmedNumbers poll() {
    return waiting.isEmpty() ? null : waiting.poll();
  }
}
