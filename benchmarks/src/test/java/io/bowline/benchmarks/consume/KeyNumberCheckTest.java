// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

/** The hand-written contestant does the work that the results credit it with. */
final class KeyNumberCheckTest {
  private final KeyNumberCheck numbers = new KeyNumberCheck();

  @Test
  void onlyAMissingNumberOfTheSameKeyIsAGap() {
    receive("anna", 1);
    receive("anna", 2);
    receive("ben", 1);
    receive("anna", 1);
    receive("anna", 3);

    assertThrows(IllegalStateException.class, () -> receive("ben", 3));
  }

  private void receive(String key, int number) {
    numbers.requireNoGap(key, ("1;i=7;s=shop;e=1;k=" + number + ";l=0;n=9").getBytes(UTF_8));
  }
}
