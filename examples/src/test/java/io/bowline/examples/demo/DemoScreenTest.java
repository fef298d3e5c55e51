// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.examples.demo.Ledger.OrderCounts;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

class DemoScreenTest {
  private static long countLinesOfProgress(boolean isTerminal) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    DemoScreen screen = new DemoScreen(new PrintStream(out, true, UTF_8), isTerminal);
    for (int deducted = 0; deducted <= 1_000; deducted++) {
      screen.showProgress(new OrderCounts(1_000, 0, deducted, 0, 0, 0), 1_000);
    }
    return out.toString(UTF_8).chars().filter(c -> c == '\n').count();
  }

  @Test
  void aLogGetsALineForEachQuarter() {
    assertEquals(4, countLinesOfProgress(false));
  }

  @Test
  void aTerminalStaysOnOneLine() {
    assertEquals(0, countLinesOfProgress(true));
  }
}
