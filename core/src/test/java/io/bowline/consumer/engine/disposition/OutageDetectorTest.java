// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.retry.Retry;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class OutageDetectorTest {
  private final AssignedLaneState lane = new ConsumerMessageBuffer().getOrCreateLane(0);
  private Duration now = Duration.ZERO;
  private final OutageDetector outages =
      new OutageDetector(
          Retry.attempts(Retry.DEFAULT_ATTEMPTS), () -> now.toNanos(), () -> Long.MIN_VALUE);

  /** Fails a new delivery of the message with this id at this minute, and returns if it waits. */
  private boolean waitsAfterFailure(String id, int minute) {
    now = Duration.ofMinutes(minute);
    return outages
        .recordFailure(
            Arrivals.stamped(lane, id), new IllegalStateException("503"), Retry.DEFAULT_LONGEST)
        .isPresent();
  }

  @Test
  void aRedeliveryDoesNotBeginTheWaitAgain() {
    assertTrue(waitsAfterFailure("order", 0));
    assertTrue(waitsAfterFailure("order", 24));
    assertFalse(waitsAfterFailure("order", 25));
  }

  @Test
  void aMessageBeyondTheBoundWaitsUntilThereIsRoomToWatchIt() {
    for (int order = 0; order < OutageDetector.MAX_MESSAGES; order++) {
      assertTrue(waitsAfterFailure("order-" + order, 0));
    }
    assertTrue(waitsAfterFailure("further", 0));
    assertTrue(waitsAfterFailure("further", 25));

    assertFalse(waitsAfterFailure("order-0", 25));
    outages.forget(Arrivals.stamped(lane, "order-0"));

    assertTrue(waitsAfterFailure("further", 25));
    assertFalse(waitsAfterFailure("further", 50));
  }
}
