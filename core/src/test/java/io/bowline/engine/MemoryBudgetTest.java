// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.MemoryBudget.Share;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final long MIB = 1 << 20;

  /** Its members share 256 MiB. */
  private final MemoryBudget budget = new MemoryBudget(768 * MIB);

  private Share consumerHolding(long bytes) {
    Share share = budget.share(64 * MIB, 16);
    share.count(() -> bytes);
    return share;
  }

  @Test
  void idleMembersAndTheOrderOfTheStartsChangeNothing() {
    List<Share> all = Stream.generate(() -> consumerHolding(0)).limit(100).toList();

    assertEquals(List.of(48 * MIB), all.stream().map(Share::bytes).distinct().toList());
  }

  @Test
  void aMemberMayUseHalfOfWhatTheOthersLeaveFree() {
    Share own = consumerHolding(30 * MIB);
    consumerHolding(200 * MIB);

    assertEquals(28 * MIB, own.bytes());
  }

  @Test
  void howeverManyMembersStallAHealthyOneKeepsItsLeast() {
    for (int i = 0; i < 30; i++) {
      consumerHolding(budget.share(64 * MIB, 16).bytes());
    }

    assertEquals(3 * MIB, consumerHolding(0).bytes());
  }

  @Test
  void aClosedMemberLeavesItsMemoryToTheOthers() {
    Share own = consumerHolding(0);
    consumerHolding(200 * MIB).close();

    assertEquals(48 * MIB, own.bytes());
  }

  @Test
  void aFixedLimitNeitherChangesNorTakesFromOthers() {
    Share fixed = budget.fixed(200 * MIB);
    fixed.count(() -> 200 * MIB);
    assertEquals(48 * MIB, consumerHolding(256 * MIB).bytes());

    assertEquals(200 * MIB, fixed.bytes());
  }
}
