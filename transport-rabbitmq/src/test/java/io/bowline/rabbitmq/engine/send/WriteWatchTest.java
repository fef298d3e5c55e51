// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class WriteWatchTest {
  private final WriteWatch watch = new WriteWatch();

  @Test
  void oneWriteThatLastsIsOverdueAndManyThatEndAreNot() {
    assertFalse(watch.lasts(1_000, 10), "nothing is written");
    watch.begin(5);
    assertFalse(watch.lasts(14, 10));
    assertTrue(watch.lasts(15, 10));
    watch.begin(14);
    assertFalse(watch.lasts(15, 10));
    watch.end();
    assertFalse(watch.lasts(1_000, 10));
  }

  @Test
  void aWriteCountsFromTheLastProgress() {
    watch.progressed(1);
    assertFalse(watch.isWriting());
    watch.begin(5);
    watch.progressed(100);
    assertFalse(watch.lasts(109, 10));
    assertTrue(watch.lasts(110, 10));
  }
}
