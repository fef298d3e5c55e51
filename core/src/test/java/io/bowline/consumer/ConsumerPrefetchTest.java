// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.Delivery;
import io.bowline.transport.Prefetching;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A broker that sends ahead learns what the handlers need, or a failing key would stop its lane.
 */
class ConsumerPrefetchTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final AtomicReference<@Nullable Demand> last = new AtomicReference<>();

  private record Demand(boolean idle, Set<Integer> starved) {}

  @BeforeEach
  void prefetch() {
    Duration hour = Duration.ofHours(1);
    fixture.builder.concurrency(1).retry(Retry.forever().backoff(hour, hour));
    fixture.broker.prefetching(
        new Prefetching() {
          @Override
          public void reportDemand(boolean idle, Set<Integer> starved) {
            last.set(new Demand(idle, starved));
          }

          @Override
          public List<Delivery> takePrefetched(int max) {
            return List.of();
          }
        });
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private void awaitDemand(boolean idle, Integer... starved) {
    Demand expected = new Demand(idle, Set.of(starved));
    Await.until("it reports " + expected, () -> expected.equals(last.get()));
  }

  @Test
  void aLaneAsksForMoreOnceItsOnlyKeyHasFailedAndNotWhileItIsPaused() throws InterruptedException {
    fixture.fail("a1", new IllegalStateException("the partner is down"));
    fixture.startWithOneBehind();
    awaitDemand(false);

    fixture.release("a1");
    awaitDemand(true, 0);

    fixture.consumer().pause();
    awaitDemand(false);
  }
}
