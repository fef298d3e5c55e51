// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.Delivery;
import io.bowline.transport.Prefetching;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedSubscription.Written;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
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
  private final BlockingQueue<Delivery> sentAhead = new LinkedBlockingQueue<>();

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
            List<Delivery> taken = new ArrayList<>();
            sentAhead.drainTo(taken, max);
            return taken;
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

  /** Such a broker may drop a message that is returned too often. */
  @Test
  void closingFinishesWhatWasSentAhead() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    ConsumerFixture.turns(member, 1);
    sentAhead.add(new Written(0, "a", Map.of(), "a1".getBytes(UTF_8), "0"));

    fixture.consumer().close(Await.limit());

    assertEquals(List.of("a1"), member.accepted());
  }
}
