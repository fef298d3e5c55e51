// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.backlog.engine.BufferedLane;
import io.bowline.backlog.engine.WorkSum;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.id.UuidV7Ids;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** What a look at the memory sees. */
class InMemoryBacklogSamplerTest {
  private final ConsumerMessageBuffer held = new ConsumerMessageBuffer();
  private final InMemoryBacklogSampler heldBacklog = new InMemoryBacklogSampler(true);

  private InFlightMessage arrives(int lane, String key) {
    return arrives(Arrivals.of(held.getOrCreateLane(lane), key, 1));
  }

  private InFlightMessage arrives(InFlightMessage work) {
    held.addArrived(work);
    return work;
  }

  @Test
  void keysKeylessMessagesAndRunningCallsAreCounted() {
    for (String key : new String[] {"a", "b", "a", "a"}) {
      arrives(0, key);
    }
    arrives(Arrivals.of(held.getOrCreateLane(1), null, 1));
    arrives(Arrivals.of(held.getOrCreateLane(1), null, 1));
    boolean begun = arrives(1, "c").tryBeginWork();
    assertEquals(true, begun);
    heldBacklog.sampleBacklog(held, 2, 0);
    assertEquals(new WorkSum(1, 1, 5, 7, 3), heldBacklog.snapshot().handlerLoadSums());
    heldBacklog.sampleBacklog(held, 2, 0);
    assertEquals(new WorkSum(2, 2, 10, 14, 6), heldBacklog.snapshot().handlerLoadSums());
  }

  @Test
  void lanesAreCountedWithTheBirthOfTheirOldest() {
    Instant born = Instant.ofEpochMilli(1_700_000_000_000L);
    UuidV7Ids ids = new UuidV7Ids(Clock.fixed(born, ZoneOffset.UTC), new Random(1));
    arrives(Arrivals.stamped(held.getOrCreateLane(3), ids.next()));
    arrives(3, "a");
    arrives(5, "b");
    heldBacklog.sampleBacklog(held, 2, 0);
    Map<Integer, BufferedLane> expected =
        Map.of(
            3, new BufferedLane(2, OptionalLong.of(born.toEpochMilli())),
            5, new BufferedLane(1, OptionalLong.empty()));
    assertEquals(expected, heldBacklog.snapshot().lanes());
    assertEquals(3, heldBacklog.snapshot().bufferedMessageCount());
    assertEquals(2, heldBacklog.snapshot().ownedLaneCount());
  }

  @Test
  void acknowledgementsAddUpOverSubscriptions() {
    heldBacklog.sampleBacklog(held, 2, 10);
    heldBacklog.sampleBacklog(held, 2, 15);
    heldBacklog.sampleBacklog(held, 0, 17);
    heldBacklog.sampleBacklog(held, 2, 0);
    heldBacklog.sampleBacklog(held, 2, 4);
    assertEquals(21, heldBacklog.snapshot().acknowledgedCount());
  }

  @Test
  void keysAreNotCountedWithoutAListener() {
    arrives(0, "a");
    InMemoryBacklogSampler idle = new InMemoryBacklogSampler(false);
    idle.sampleBacklog(held, 2, 0);
    assertEquals(WorkSum.ZERO, idle.snapshot().handlerLoadSums());
    assertEquals(1, idle.snapshot().bufferedMessageCount());
  }
}
