// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LogSafeFailureTest {
  @Test
  void anOrdinaryFailureIsLoggedAsItIs() {
    Throwable failure = new IOException("refused", new IOException());
    assertSame(failure, LogSafeFailure.of(failure));
  }

  @Test
  void aCopyKeepsTheClassesAndStackTracesOfAllCauses() {
    Throwable root = new IllegalStateException("topic a\nb");
    Throwable copy = LogSafeFailure.of(new IOException("refused", root));
    assertEquals(
        List.of("java.io.IOException: refused", "java.lang.IllegalStateException: topic a\\x0ab"),
        CauseChain.of(copy).stream().map(Throwable::getMessage).toList());
    assertArrayEquals(root.getStackTrace(), CauseChain.root(copy).getStackTrace());
  }
}
