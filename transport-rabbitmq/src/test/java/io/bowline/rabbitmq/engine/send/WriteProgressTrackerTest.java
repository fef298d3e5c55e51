// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class WriteProgressTrackerTest {
  private final WriteProgressTracker progress = new WriteProgressTracker();

  @Test
  void theEarliestAnswerCountsOnce() {
    progress.onAnswered(7);
    progress.onAnswered(3);
    progress.onAnswered(9);
    assertEquals(3, progress.takeLowestProgressSequence(false, 0));
    assertEquals(WriteProgressTracker.NO_SEQUENCE, progress.takeLowestProgressSequence(false, 0));
  }

  @Test
  void writesThatABufferAcceptsAreNoProgress() {
    for (int i = 1; i < 10; i++) {
      progress.onWriteBegun(i);
      assertEquals(
          WriteProgressTracker.NO_SEQUENCE, progress.takeLowestProgressSequence(true, i * 100L));
    }
  }

  @Test
  void aBlockedWriteThatContinuesIsProgressForItsMessage() {
    progress.onWriteBegun(5);
    for (int i = 0; i < 3; i++) {
      assertEquals(
          WriteProgressTracker.NO_SEQUENCE, progress.takeLowestProgressSequence(true, 100));
    }
    assertEquals(4, progress.takeLowestProgressSequence(true, 200));
    assertEquals(WriteProgressTracker.NO_SEQUENCE, progress.takeLowestProgressSequence(true, 200));
    assertEquals(4, progress.takeLowestProgressSequence(false, 300));
  }
}
