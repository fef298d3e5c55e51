// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static io.bowline.outbox.engine.TestDestinations.key;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The read position among skipped rows. */
final class SkippedRowsTest {
  private final SkippedRows rows = new SkippedRows();

  @BeforeEach
  void readAll() {
    for (long id = 1; id <= 10_000; id++) {
      if (id % 1_000 == 0) {
        rows.taken(id);
      } else {
        rows.skipped(id < 7_500 || id % 2 == 0 ? key("early") : key("late"), id, "m");
      }
    }
  }

  private void assertAt(long lowest, long highest) {
    long position = rows.position();
    assertTrue(position >= lowest && position <= highest, () -> "at " + position);
    assertEquals(position * (position + 1) / 2, rows.expectedSum());
  }

  @Test
  void aResumedGroupIsReadAgainFromShortlyBeforeItsFirstRow() {
    rows.resume(key("late"));
    assertAt(7_200, 7_500);
    rows.resume(key("early"));
    assertAt(0, 0);
  }

  @Test
  void anEvictedRowIsReadAgain() {
    rows.evicted(key("late"), 3_000);
    assertAt(2_700, 2_999);
  }

  @Test
  void thePositionGoesBackInStepsToTheStart() {
    rows.back(2);
    assertAt(9_400, 9_750);
    rows.back(1_000);
    assertAt(0, 0);
  }

  @Test
  void rowsThatLeftTheLaneAreNotExpected() {
    long before = rows.expectedSum();
    rows.retain(id -> id != 2_000);
    assertEquals(before - 2_000, rows.expectedSum());
  }
}
