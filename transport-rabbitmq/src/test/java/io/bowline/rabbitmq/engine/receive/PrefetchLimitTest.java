// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import io.bowline.engine.MemoryBudget;
import io.bowline.rabbitmq.engine.receive.PrefetchLimit.LanePrefetchLimit;
import org.junit.jupiter.api.Test;

final class PrefetchLimitTest {
  private static final int MIB = 1 << 20;
  private static final MemoryBudget.MemoryQuota MEMORY = new MemoryBudget().fixedQuota(32 * MIB);

  private final PrefetchLimit limit =
      new PrefetchLimit(1_000, 2_000, 2, MEMORY, new PrefetchSpillFiles(0));
  private final LanePrefetchLimit large = limit.lane(0);
  private final LanePrefetchLimit small = limit.lane(1);
  private final Runnable stopLarge = large::onChannelEnded;

  @Test
  void theNumberFollowsTheSizesOfItsOwnLane() {
    assertEquals(2_000, large.maxUnsettled());
    large.onArrived(4 * MIB);
    assertEquals(4, large.maxUnsettled());
    assertEquals(4, large.usualPrefetch());
    assertEquals(2_000, small.maxUnsettled());
    assertEquals(1_000, small.usualPrefetch());
    for (int i = 0; i < 2_000; i++) {
      large.onArrived(10);
    }
    assertEquals(2_000, large.maxUnsettled());
  }

  @Test
  void onlyAPrefetchThatCanChangeFollowsWhatOtherMembersHold() {
    MemoryBudget budget = new MemoryBudget(384 * MIB);
    PrefetchLimit shared =
        new PrefetchLimit(
            1_000, 2_000, 8, budget.newMessageQuota(32 * MIB, 16), new PrefetchSpillFiles(MIB));
    LanePrefetchLimit lane = shared.lane(0);
    assertEquals(2_000, lane.maxUnsettled());

    budget.newMessageQuota(Long.MAX_VALUE, 1).trackUsage(() -> 124 * MIB);
    shared.refreshMemoryLimit();

    assertEquals(256, lane.usualPrefetch());
    assertEquals(2_000, lane.maxUnsettled(), "to read past messages that wait for a retry");
    assertEquals(1_000, lane.fixedPrefetch(false));
  }

  @Test
  void waitingBytesAreBounded() {
    large.setStopAction(stopLarge);
    for (int i = 0; i < 8; i++) {
      assertNull(large.onArrived(4 * MIB));
    }
    assertSame(stopLarge, large.onArrived(4 * MIB));
    large.onPolled(8L * MIB);
    assertNull(large.onArrived(4 * MIB));
  }

  @Test
  void theLaneAboveItsShareIsStoppedWhenAnotherReachesTheBound() {
    large.setStopAction(stopLarge);
    small.setStopAction(() -> {});
    large.onArrived(32 * MIB);
    assertSame(stopLarge, small.onArrived(10));
    large.onChannelEnded();
    assertNull(small.onArrived(10));
  }

  @Test
  void oneMessageForEachLaneIsAskedForHoweverLargeAndStopsNoOtherLane() {
    small.setStopAction(() -> {});
    assertNull(large.onArrived(100 * MIB));
    assertEquals(1, large.maxUnsettled());
    assertNull(small.onArrived(10));
  }

  @Test
  void manyLanesWithTinyMessagesAreBoundedTogether() {
    LanePrefetchLimit lane =
        new PrefetchLimit(1_000, 2_000, 1_024, MEMORY, new PrefetchSpillFiles(0)).lane(0);
    lane.onArrived(0);
    assertEquals(19, lane.usualPrefetch());
    assertEquals(32, lane.maxUnsettled());
  }

  @Test
  void sizesLimitTheCollectedRedeliveriesOnlyAfterTheFilesRefusedAMessage() {
    PrefetchSpillFiles files = new PrefetchSpillFiles(MIB);
    LanePrefetchLimit lane = new PrefetchLimit(1_000, 2_000, 2, MEMORY, files).lane(0);
    lane.recordSize(4 * MIB);
    assertEquals(4_000, lane.maxCollectedRedeliveries());
    assertEquals(1_000, lane.fixedPrefetch(true));
    assertEquals(4, lane.fixedPrefetch(false));
    Envelope envelope = new Envelope(1, false, "", "");
    assertNull(files.write(new Delivery(envelope, new BasicProperties(), new byte[MIB])));
    assertEquals(8, lane.maxCollectedRedeliveries());
    assertEquals(4, lane.fixedPrefetch(true));
  }

  @Test
  void moreRedeliveriesAreCollectedWhileThereIsMemory() {
    assertEquals(4_000, small.maxCollectedRedeliveries());
    large.onArrived(16 * MIB);
    assertEquals(2_000, small.maxCollectedRedeliveries());
  }
}
