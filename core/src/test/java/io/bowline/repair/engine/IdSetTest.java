// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

final class IdSetTest {
  @Test
  void tenTimesTheIdsCostAtMostTwelveTimesTheMemoryIfSearchesAndAdditionsAlternate() {
    long few = countAllocatedBytes(3_000);
    long many = countAllocatedBytes(30_000);

    assertTrue(many <= 12 * few, many + " bytes against " + few);
  }

  private static long countAllocatedBytes(int count) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    IdSet ids = new IdSet();
    for (int at = 0; at < count; at++) {
      assertFalse(ids.contains("m" + at));
      ids.add("m" + at);
      assertTrue(ids.contains("m" + at / 2));
    }
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  @Test
  void aFullSetKeepsItsIdsAndReportsTheFirstThatItLeavesOut() {
    IdSet ids = new IdSet();
    for (int at = 0; at < LongList.CAPACITY; at++) {
      ids.add("m" + at);
    }
    ids.add("m0");
    assertFalse(ids.hasOverflowed());

    ids.add("further");

    assertTrue(ids.hasOverflowed());
    assertTrue(ids.contains("m7"));
    assertFalse(ids.contains("further"));
  }
}
