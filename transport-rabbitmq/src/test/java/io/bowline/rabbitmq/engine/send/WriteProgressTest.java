// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class WriteProgressTest {
  private final WriteProgress progress = new WriteProgress();

  @Test
  void theEarliestAnswerCountsOnce() {
    progress.answered(7);
    progress.answered(3);
    progress.answered(9);
    assertEquals(3, progress.take(false, 0));
    assertEquals(WriteProgress.NONE, progress.take(false, 0));
  }

  @Test
  void writesThatABufferAcceptsAreNoProgress() {
    for (int i = 1; i < 10; i++) {
      progress.begun(i);
      assertEquals(WriteProgress.NONE, progress.take(true, i * 100L));
    }
  }

  @Test
  void aBlockedWriteThatContinuesIsProgressForItsMessage() {
    progress.begun(5);
    for (int i = 0; i < 3; i++) {
      assertEquals(WriteProgress.NONE, progress.take(true, 100));
    }
    assertEquals(4, progress.take(true, 200));
    assertEquals(WriteProgress.NONE, progress.take(true, 200));
    assertEquals(4, progress.take(false, 300));
  }
}
