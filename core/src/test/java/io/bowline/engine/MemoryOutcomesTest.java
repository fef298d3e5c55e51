// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.MemoryBudget.MemoryQuota;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Who gains and who loses by the shares of memory. Consumers stall one after the other, each with
 * all that it may hold and read ahead. A change of the rule must show here, so the table also has
 * the poor results that are accepted.
 */
final class MemoryOutcomesTest {
  private static final long MIB = 1 << 20;

  private record Member(MemoryQuota quota, AtomicLong held) {
    Member(MemoryQuota quota) {
      this(quota, new AtomicLong());
      quota.trackUsage(held::get);
    }

    void fill() {
      held.set(quota.currentLimitBytes());
    }
  }

  /**
   * @param startLate whether each consumer starts only when those before it have stalled
   * @param heldMib what the stalled consumers hold together
   * @param messagesKib the limit of a further, healthy consumer
   * @param readAheadKib the limit of what that consumer reads ahead
   * @param keysKib the limit of the keys that a producer remembers
   */
  @ParameterizedTest(name = "{0} MiB, {1} idle, {2} stalled, late: {3}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # heap | idle | stalled | late  | held | messages | read ahead | keys
          # Idle consumers take nothing, also from the one that starts last.
             128 |    0 |       0 | false |    0 |     8192 |       8192 | 2048
             256 |    7 |       0 | false |    0 |    16384 |      16384 | 4096
             256 |   11 |       0 | false |    0 |    16384 |      16384 | 4096
          # An outage leaves half of the heap, and something for a healthy consumer.
             256 |    0 |       6 | true  |  102 |     4681 |       1024 | 1024
             256 |    0 |       8 | false |  104 |     3640 |       1024 | 1024
             256 |    0 |       8 | true  |  113 |     3640 |       1024 | 1024
            1024 |    0 |       8 | false |  407 |    14563 |       4096 | 4096
          # Accepted: beside many stalled consumers, a healthy one has little room for retries.
             256 |    0 |      20 | false |  125 |     1560 |       1024 | 1024
             256 |   20 |       4 | false |   83 |     1310 |       1024 | 1024
          # Accepted: consumers that start during an outage, or very many, take more than half.
             256 |    0 |      20 | true  |  153 |     1560 |       1024 | 1024
             256 |    0 |      40 | false |  155 |     1024 |       1024 | 1024
          """)
  void eachServiceHoldsAndLeavesWhatIsListed(
      int heapMib,
      int idle,
      int stalled,
      boolean startLate,
      long heldMib,
      long messagesKib,
      long readAheadKib,
      long keysKib) {
    MemoryBudget budget = new MemoryBudget(heapMib * MIB);
    for (int i = 0; i < idle; i++) {
      startConsumer(budget);
    }
    List<Member> full = new ArrayList<>();
    for (int i = 0; i < stalled; i++) {
      List<Member> consumer = startConsumer(budget);
      full.addAll(consumer);
      if (startLate) {
        consumer.forEach(Member::fill);
      }
    }
    if (!startLate) {
      full.forEach(Member::fill);
    }
    List<Member> healthy = startConsumer(budget);
    Member keys = new Member(budget.newCacheQuota(16 * MIB, 64));

    assertEquals(
        List.of(heldMib, messagesKib, readAheadKib, keysKib),
        List.of(
            full.stream().mapToLong(member -> member.held.get()).sum() / MIB,
            healthy.get(0).quota.currentLimitBytes() >> 10,
            healthy.get(1).quota.currentLimitBytes() >> 10,
            keys.quota.currentLimitBytes() >> 10));
  }

  private static List<Member> startConsumer(MemoryBudget budget) {
    return List.of(
        new Member(budget.newMessageQuota(64 * MIB, 16)),
        new Member(budget.newCacheQuota(32 * MIB, 16)));
  }
}
