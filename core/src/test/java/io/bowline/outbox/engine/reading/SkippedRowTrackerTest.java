// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import static io.bowline.outbox.engine.sending.TestDestinations.key;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The read position among skipped rows. */
final class SkippedRowTrackerTest {
  private final SkippedRowTracker rows = new SkippedRowTracker();

  @BeforeEach
  void readAll() {
    for (long id = 1; id <= 10_000; id++) {
      rows.skip(id < 7_500 || id % 2 == 0 ? key("early") : key("late"), id, "m" + id, id == 5_000);
    }
  }

  private void assertAt(long lowest, long highest) {
    long position = rows.lastSkippedRowId();
    assertTrue(position >= lowest && position <= highest, () -> "at " + position);
    assertEquals(position * (position + 1) / 2, rows.sumOfIds());
  }

  @Test
  void aResumedGroupIsReadAgainFromShortlyBeforeItsFirstRow() {
    rows.stopSkippingAndRewind(key("late"));
    assertAt(7_200, 7_500);
    rows.stopSkippingAndRewind(key("early"));
    assertAt(0, 0);
  }

  @Test
  void anEvictedRowIsReadAgain() {
    rows.recordEviction(key("late"), 3_000);
    assertAt(2_700, 2_999);
  }

  @Test
  void thePositionGoesBackInStepsToTheStart() {
    rows.rewind(2);
    assertAt(9_400, 9_750);
    rows.rewind(1_000);
    assertAt(0, 0);
  }

  @Test
  void aReadKnowsTheLastSkippedRowButNoneWhoseIdWasAssignedAgain() {
    Map<Long, String> known = new HashMap<>(Map.of(5_000L, "before the restore"));
    rows.adjustRowsExcludedFromRead(known);
    assertEquals(Map.of(10_000L, "m10000"), known);
  }
}
