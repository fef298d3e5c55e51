// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.outbox.EmptyOutbox;
import io.bowline.outbox.LaneLease;
import io.bowline.report.SentMark.SentChain;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The numbers by which a gap is repaired outlast an outage of the store. */
final class SentLaneNumberRecorderTest {
  private static final LaneLease LEASE = new LaneLease(0, "relay", 1);
  private static final Map<Long, String> ROWS = Map.of(1L, "m");

  private final Map<Long, String> recorded = new HashMap<>();
  private final SentLaneNumberRecorder numbers =
      new SentLaneNumberRecorder("shop", new Unreliable(), () -> 0);
  private int failingCalls;

  private final class Unreliable extends EmptyOutbox {
    @Override
    public void recordNumbers(Map<SentChain, Map<Long, String>> confirmed) {
      call();
      confirmed.values().forEach(recorded::putAll);
    }

    @Override
    public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
      call();
      return confirmed.keySet();
    }

    private void call() {
      if (failingCalls-- > 0) {
        throw new IllegalStateException("the database is unavailable");
      }
    }
  }

  SentLaneNumberRecorderTest() {
    numbers.queueForRecording(new SentChain("orders", 0, "trades", 1), 7, "m");
  }

  @Test
  void theyAreRecordedAfterTheDeletionIfTheOutageEndsBeforeIt() {
    failingCalls = 1;
    assertEquals(Set.of(LEASE), numbers.recordNumbersAndDeleteRows(Map.of(LEASE, ROWS)));
    assertEquals(Map.of(7L, "m"), recorded);
  }

  @Test
  void theyWaitForTheNextDeletionIfThatFailsToo() {
    failingCalls = 2;
    assertThrows(
        IllegalStateException.class, () -> numbers.recordNumbersAndDeleteRows(Map.of(LEASE, ROWS)));
    numbers.recordNumbersAndDeleteRows(Map.of(LEASE, ROWS));
    assertEquals(Map.of(7L, "m"), recorded);
  }
}
