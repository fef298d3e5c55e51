// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Destinations whose back-off doubles from 1 s to 8 s, and whose calls run on the caller's thread.
 */
public final class TestDestinations {
  private static final Retry RETRY =
      Retry.forever().backoff(Duration.ofSeconds(1), Duration.ofSeconds(8)).jitter(0);

  private TestDestinations() {}

  public static RelayDestination one() {
    return new RelayDestination(
        "t",
        0,
        1,
        RETRY,
        new SplittableRandom(1),
        new DestinationSendQueue(Runnable::run, _ -> List.of()));
  }

  /** Of topics with one lane. */
  public static RelayDestinationRegistry all() {
    return new RelayDestinationRegistry(
        _ -> 1, RETRY, new SplittableRandom(1), Runnable::run, _ -> List.of(), () -> {}, () -> 0);
  }

  public static RowOrderingKey key(String name) {
    return new RowOrderingKey("t", name, 0);
  }

  /** A queue all of whose rows have the same destination. */
  public static OutboxLaneQueue queue() {
    RelayDestination all = one();
    return new OutboxLaneQueue(_ -> all);
  }
}
