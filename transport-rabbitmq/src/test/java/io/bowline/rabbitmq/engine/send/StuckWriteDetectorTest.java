// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class StuckWriteDetectorTest {
  private final StuckWriteDetector watch = new StuckWriteDetector();

  @Test
  void oneWriteThatLastsIsOverdueAndManyThatEndAreNot() {
    assertFalse(watch.isStuckFor(1_000, 10), "nothing is written");
    watch.beginWrite(5);
    assertFalse(watch.isStuckFor(14, 10));
    assertTrue(watch.isStuckFor(15, 10));
    watch.beginWrite(14);
    assertFalse(watch.isStuckFor(15, 10));
    watch.endWrite();
    assertFalse(watch.isStuckFor(1_000, 10));
  }

  @Test
  void aWriteCountsFromTheLastProgress() {
    watch.onProgress(1);
    assertFalse(watch.isWriting());
    watch.beginWrite(5);
    watch.onProgress(100);
    assertFalse(watch.isStuckFor(109, 10));
    assertTrue(watch.isStuckFor(110, 10));
  }
}
