// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.examples.demo.Ledger.OrderCounts;
import java.io.PrintStream;
import java.util.Locale;

/**
 * Prints the story of the demo. On a terminal the progress is one line that is written over;
 * elsewhere it is a line for each quarter of the orders.
 */
final class DemoScreen {
  private static final String ERASE_LINE = "\r\u001b[K";
  private static final int PROGRESS_LINES_IN_A_LOG = 4;

  private final PrintStream out;
  private final boolean isTerminal;
  private final long startNanos = System.nanoTime();
  private long loggedSteps;

  DemoScreen(PrintStream out, boolean isTerminal) {
    this.out = out;
    this.isTerminal = isTerminal;
  }

  double elapsedSeconds() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  void printEvent(String format, Object... values) {
    eraseProgress();
    out.println(withTime(format, values));
  }

  void showProgress(OrderCounts counts, int orders) {
    String line =
        withTime(
            "%,7d committed %,7d deducted %,5d arrived twice",
            counts.committed(), counts.processed(), counts.redelivered());
    long steps = (long) counts.processed() * PROGRESS_LINES_IN_A_LOG / orders;
    if (isTerminal) {
      out.print(ERASE_LINE + line);
      out.flush();
    } else if (steps > loggedSteps) {
      loggedSteps = steps;
      out.println(line);
    }
  }

  void eraseProgress() {
    if (isTerminal) {
      out.print(ERASE_LINE);
      out.flush();
    }
  }

  private String withTime(String format, Object... values) {
    return String.format(
        Locale.ROOT, "%6.1f s  %s", elapsedSeconds(), String.format(Locale.ROOT, format, values));
  }
}
