// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.engine.MemoryBudget.MemoryQuota;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated("reads the log")
class MemoryBudgetTest {
  private static final long MIB = 1 << 20;

  /** Its members share 256 MiB. */
  private final MemoryBudget budget = new MemoryBudget(768 * MIB);

  private MemoryQuota consumerHolding(long bytes) {
    MemoryQuota share = budget.newMessageQuota(64 * MIB, 16);
    share.trackUsage(() -> bytes);
    return share;
  }

  /** So many that the floor is below the limits that a test expects. */
  private void addIdleConsumers() {
    for (int i = 0; i < 10; i++) {
      consumerHolding(0);
    }
  }

  @Test
  void idleMembersAndTheOrderOfTheStartsChangeNothing() {
    List<MemoryQuota> all = Stream.generate(() -> consumerHolding(0)).limit(100).toList();

    assertEquals(
        List.of(48 * MIB), all.stream().map(MemoryQuota::currentLimitBytes).distinct().toList());
  }

  @Test
  void aMemberMayUseHalfOfWhatTheOthersLeaveFree() {
    addIdleConsumers();
    MemoryQuota own = consumerHolding(30 * MIB);
    consumerHolding(200 * MIB);

    assertEquals(28 * MIB, own.currentLimitBytes());
  }

  @Test
  void howeverManyMembersStallAHealthyOneKeepsAnEqualPartOfAnEighthOfTheHeap() {
    for (int i = 0; i < 15; i++) {
      budget.newCacheQuota(32 * MIB, 16).trackUsage(() -> 0);
      consumerHolding(budget.newMessageQuota(64 * MIB, 16).currentLimitBytes());
    }

    MemoryQuota readAhead = budget.newCacheQuota(32 * MIB, 16);
    readAhead.trackUsage(() -> 0);
    assertEquals(6 * MIB, consumerHolding(0).currentLimitBytes());
    assertEquals(3 * MIB, readAhead.currentLimitBytes());
  }

  @Test
  void aClosedMemberLeavesItsMemoryToTheOthers() {
    addIdleConsumers();
    MemoryQuota own = consumerHolding(0);
    consumerHolding(200 * MIB).close();

    assertEquals(48 * MIB, own.currentLimitBytes());
  }

  @Test
  void aFixedLimitNeitherChangesNorTakesFromOthers() {
    addIdleConsumers();
    MemoryQuota fixed = budget.fixedQuota(200 * MIB);
    fixed.trackUsage(() -> 200 * MIB);
    assertEquals(48 * MIB, consumerHolding(256 * MIB).currentLimitBytes());

    assertEquals(200 * MIB, fixed.currentLimitBytes());
  }

  @Test
  void floorsThatWouldFillTheHeapBesideTheSharedThirdAreReportedOnce() {
    Logger logger = (Logger) LoggerFactory.getLogger(MemoryBudget.class);
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    warnings.start();
    logger.addAppender(warnings);
    try {
      for (int members = 1; members <= 7; members++) {
        budget.newCacheQuota(32 * MIB, 16).trackUsage(() -> 0, 100 * MIB);
        assertEquals(members <= 3 ? 0 : 1, warnings.list.size());
      }
    } finally {
      logger.detachAppender(warnings);
    }
  }
}
