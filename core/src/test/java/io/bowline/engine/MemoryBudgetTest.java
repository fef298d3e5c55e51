// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.MemoryBudget.Share;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final long MIB = 1 << 20;
  private final MemoryBudget budget = new MemoryBudget(256 * MIB);

  private List<Share> consumers(int count) {
    return Stream.generate(() -> budget.join(64 * MIB, 16)).limit(count).toList();
  }

  @Test
  void onALargeHeapEachMemberGetsWhatItWants() {
    MemoryBudget large = new MemoryBudget(4_096 * MIB);
    Share consumer = large.join(64 * MIB, 16);
    Share relay = large.join(Long.MAX_VALUE, 8);

    assertEquals(List.of(64 * MIB, 512 * MIB), List.of(consumer.bytes(), relay.bytes()));
  }

  @Test
  void manyMembersDivideWhatModestOnesLeaveOfAQuarter() {
    List<Share> consumers = consumers(30);
    Share modest = budget.join(MIB, 32);

    assertEquals(MIB, modest.bytes());
    consumers.forEach(share -> assertEquals(63.0 * MIB / 30, (double) share.bytes(), 1));
  }

  @Test
  void aClosedMemberLeavesItsShareToTheOthers() {
    List<Share> consumers = consumers(8);
    assertEquals(8 * MIB, consumers.get(0).bytes());

    consumers.subList(4, 8).forEach(Share::close);

    assertEquals(16 * MIB, consumers.get(0).bytes());
  }

  @Test
  void aFixedLimitNeitherChangesNorTakesFromOthers() {
    Share fixed = budget.fixed(200 * MIB);

    assertEquals(8 * MIB, consumers(8).get(0).bytes());
    assertEquals(200 * MIB, fixed.bytes());
  }
}
