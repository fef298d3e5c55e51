// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.time.Duration;
import java.util.Locale;

/**
 * Shows how far a long command has come, in one line that is redrawn, and only on a terminal.
 * Confined to one thread.
 */
public final class ProgressLine implements AutoCloseable {
  private static final long REDRAW_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();
  private static final String ANSI_ERASE_LINE = "\u001b[K";

  private final Terminal terminal;
  private final boolean canRedraw;
  private long drawnAtNanos = System.nanoTime() - REDRAW_INTERVAL_NANOS;
  private boolean visible;

  public ProgressLine(Terminal terminal, CommandOutput output) {
    this.terminal = terminal;
    this.canRedraw = output.isInteractiveText();
  }

  /**
   * Redraws the progress, and may be called for each item. The cursor stays at the start, so that a
   * log line replaces it.
   *
   * @param total 0 if it is not known
   */
  public void show(String step, long done, long total) {
    if (canRedraw && System.nanoTime() - drawnAtNanos >= REDRAW_INTERVAL_NANOS) {
      drawnAtNanos = System.nanoTime();
      visible = true;
      String of = total < Math.max(1, done) ? "" : String.format(Locale.ROOT, " of %,d", total);
      write(String.format(Locale.ROOT, "%s%s %,d%s\r", ANSI_ERASE_LINE, step, done, of));
    }
  }

  /** Erases the line, before a result is printed. */
  public void erase() {
    if (visible) {
      visible = false;
      write(ANSI_ERASE_LINE);
    }
  }

  private void write(String text) {
    terminal.out().print(text);
    terminal.out().flush();
  }

  @Override
  public void close() {
    erase();
  }
}
