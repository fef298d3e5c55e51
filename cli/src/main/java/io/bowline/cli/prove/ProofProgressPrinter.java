// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.ledger.FileTailReader;
import io.bowline.cli.prove.report.ProofReport;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.text.Spans;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Locale;

/**
 * Prints the progress of {@code bowline prove}, and copies the operator's notes into the report.
 * Confined to one thread.
 */
final class ProofProgressPrinter {
  /** How often the progress is printed when the output cannot redraw a line. */
  private static final Duration PRINT_INTERVAL = Duration.ofSeconds(10);

  private final CommandOutput output;
  private final ProgressLine progressLine;
  private final ProofOutputFolder folder;
  private final ProofReport report;
  private final FileTailReader operatorNotesFile;
  private Duration nextPrintAtElapsed = PRINT_INTERVAL;

  ProofProgressPrinter(
      CommandOutput output,
      ProgressLine progressLine,
      ProofOutputFolder folder,
      ProofReport report) {
    this.output = output;
    this.progressLine = progressLine;
    this.folder = folder;
    this.report = report;
    this.operatorNotesFile = new FileTailReader(folder.notesFile());
  }

  void printLine(String text) {
    progressLine.erase();
    if (output.isJson()) {
      output.printToStderr(text);
    } else {
      output.print(ProofReport.formatElapsed(report.elapsed().toMillis()) + "  " + text);
    }
  }

  void announceSending(Duration duration) {
    printLine(
        "Sending for %s. Restart servers or cut links now; lines that you append to %s appear in the report"
            .formatted(Spans.shown(duration), folder.notesFile()));
  }

  void recordEvent(String text) {
    report.addEvent(text);
    printLine(text);
  }

  void showStatus(GuaranteeChecker checker) throws IOException {
    if (Files.exists(folder.notesFile())) {
      operatorNotesFile.readNewLines(this::recordEvent);
    }
    if (checker.nextMessageNumber() == 0) {
      return;
    }
    Duration now = report.elapsed();
    String confirmed =
        String.format(Locale.ROOT, "confirmed %,d, not handled yet", checker.confirmedCount());
    progressLine.show(
        ProofReport.formatElapsed(now.toMillis()) + "  " + confirmed, checker.backlog(), 0);
    if (!output.isInteractiveText() && now.compareTo(nextPrintAtElapsed) >= 0) {
      nextPrintAtElapsed = now.plus(PRINT_INTERVAL);
      printLine(String.format(Locale.ROOT, "%s %,d", confirmed, checker.backlog()));
    }
  }
}
