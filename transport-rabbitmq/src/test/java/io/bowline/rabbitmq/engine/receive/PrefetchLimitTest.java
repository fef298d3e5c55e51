// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import io.bowline.engine.MemoryBudget;
import io.bowline.rabbitmq.engine.receive.PrefetchLimit.Lane;
import org.junit.jupiter.api.Test;

final class PrefetchLimitTest {
  private static final int MIB = 1 << 20;
  private static final MemoryBudget.Share MEMORY = new MemoryBudget().fixed(32 * MIB);

  private final PrefetchLimit limit = new PrefetchLimit(1_000, 2_000, 2, MEMORY, new SpillFiles(0));
  private final Lane large = limit.lane(0);
  private final Lane small = limit.lane(1);
  private final Runnable stopLarge = large::ended;

  @Test
  void theNumberFollowsTheSizesOfItsOwnLane() {
    assertEquals(2_000, large.most());
    large.arrived(4 * MIB);
    assertEquals(4, large.most());
    assertEquals(4, large.usual());
    assertEquals(2_000, small.most());
    assertEquals(1_000, small.usual());
    for (int i = 0; i < 2_000; i++) {
      large.arrived(10);
    }
    assertEquals(2_000, large.most());
  }

  @Test
  void onlyAPrefetchThatCanChangeFollowsWhatOtherMembersHold() {
    MemoryBudget budget = new MemoryBudget(384 * MIB);
    PrefetchLimit shared =
        new PrefetchLimit(1_000, 2_000, 8, budget.share(32 * MIB, 16), new SpillFiles(MIB));
    Lane lane = shared.lane(0);
    assertEquals(2_000, lane.most());

    budget.share(Long.MAX_VALUE, 1).count(() -> 124 * MIB);
    shared.resize();

    assertEquals(256, lane.usual());
    assertEquals(2_000, lane.most(), "to read past messages that wait for a retry");
    assertEquals(1_000, lane.fixed(false));
  }

  @Test
  void waitingBytesAreBounded() {
    large.stoppedBy(stopLarge);
    for (int i = 0; i < 8; i++) {
      assertNull(large.arrived(4 * MIB));
    }
    assertSame(stopLarge, large.arrived(4 * MIB));
    large.taken(8L * MIB);
    assertNull(large.arrived(4 * MIB));
  }

  @Test
  void theLaneAboveItsShareIsStoppedWhenAnotherReachesTheBound() {
    large.stoppedBy(stopLarge);
    small.stoppedBy(() -> {});
    large.arrived(32 * MIB);
    assertSame(stopLarge, small.arrived(10));
    large.ended();
    assertNull(small.arrived(10));
  }

  @Test
  void oneMessageForEachLaneIsAskedForHoweverLargeAndStopsNoOtherLane() {
    small.stoppedBy(() -> {});
    assertNull(large.arrived(100 * MIB));
    assertEquals(1, large.most());
    assertNull(small.arrived(10));
  }

  @Test
  void manyLanesWithTinyMessagesAreBoundedTogether() {
    Lane lane = new PrefetchLimit(1_000, 2_000, 1_024, MEMORY, new SpillFiles(0)).lane(0);
    lane.arrived(0);
    assertEquals(19, lane.usual());
    assertEquals(32, lane.most());
  }

  @Test
  void sizesLimitTheCollectedRedeliveriesOnlyAfterTheFilesRefusedAMessage() {
    SpillFiles files = new SpillFiles(MIB);
    Lane lane = new PrefetchLimit(1_000, 2_000, 2, MEMORY, files).lane(0);
    lane.observed(4 * MIB);
    assertEquals(4_000, lane.mostCollected());
    assertEquals(1_000, lane.fixed(true));
    assertEquals(4, lane.fixed(false));
    Envelope envelope = new Envelope(1, false, "", "");
    assertNull(files.write(new Delivery(envelope, new BasicProperties(), new byte[MIB])));
    assertEquals(8, lane.mostCollected());
    assertEquals(4, lane.fixed(true));
  }

  @Test
  void moreRedeliveriesAreCollectedWhileThereIsMemory() {
    assertEquals(4_000, small.mostCollected());
    large.arrived(16 * MIB);
    assertEquals(2_000, small.mostCollected());
  }
}
