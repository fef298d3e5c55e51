// SPDX-License-Identifier: Apache-2.0
package io.bowline.id.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SnowflakeBitsTest {

  @Test
  void timeWorkerAndCountAreInTheirPlaces() {
    long tick = (5L << 12) | 3;
    assertEquals((5L << 22) | (1_023L << 12) | 3, SnowflakeBits.composeId(tick, 1_023));
    assertEquals(0, SnowflakeBits.composeId(0, 0));
    long last = (SnowflakeBits.TIMESTAMP_LIMIT_MILLIS << 12) - 1;
    assertEquals(Long.MAX_VALUE, SnowflakeBits.composeId(last, 1_023), "the sign bit stays 0");
  }

  @Test
  void partsOfAnIdSurviveARoundTrip() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 10_000; i++) {
      long millis = random.nextLong(SnowflakeBits.TIMESTAMP_LIMIT_MILLIS);
      int worker = random.nextInt(SnowflakeBits.WORKER_ID_COUNT);
      long id = SnowflakeBits.composeId((millis << 12) | random.nextInt(4_096), worker);
      assertTrue(id >= 0);
      assertEquals(millis, SnowflakeBits.millisOf(id));
      assertEquals(worker, SnowflakeBits.workerOf(id));
    }
  }

  @Test
  void theFirstTickOfEachMillisecondCountsFromZero() {
    assertEquals(0, SnowflakeBits.nextTick(SnowflakeBits.NO_TICK, 0));
    assertEquals(7L << 12, SnowflakeBits.nextTick((5L << 12) | 99, 7));
    assertEquals((7L << 12) | 1, SnowflakeBits.nextTick(7L << 12, 7));
  }

  @Test
  void aFullMillisecondWaitsForTheNextAndAClockSetBackForItself() {
    long full = (7L << 12) | 4_095;
    assertEquals(SnowflakeBits.WAIT_FOR_CLOCK, SnowflakeBits.nextTick(full, 7));
    assertEquals(1, SnowflakeBits.millisUntilNextTick(full, 7));
    assertEquals(8L << 12, SnowflakeBits.nextTick(full, 8));
    assertEquals(SnowflakeBits.WAIT_FOR_CLOCK, SnowflakeBits.nextTick(7L << 12, 4));
    assertEquals(3, SnowflakeBits.millisUntilNextTick(7L << 12, 4));
    assertEquals(0, SnowflakeBits.millisUntilNextTick(7L << 12, 7));
  }

  @Test
  void ticksRiseWhateverTheClockShows() {
    SplittableRandom random = new SplittableRandom(2);
    long last = SnowflakeBits.NO_TICK;
    for (int i = 0; i < 100_000; i++) {
      long next = SnowflakeBits.nextTick(last, random.nextInt(40) + i / 5_000);
      assertTrue(next == SnowflakeBits.WAIT_FOR_CLOCK || next > last, last + " then " + next);
      last = Math.max(last, next);
    }
  }

  @Test
  void theFirstTickAboveAFloorIsThatOfItsMillisecond() {
    assertEquals(9L << 12, SnowflakeBits.nextTick(SnowflakeBits.lastTickBefore(9), 9));
    assertEquals(
        SnowflakeBits.WAIT_FOR_CLOCK, SnowflakeBits.nextTick(SnowflakeBits.lastTickBefore(9), 8));
    assertEquals(8, SnowflakeBits.millisOfTick(SnowflakeBits.lastTickBefore(9)));
  }
}
