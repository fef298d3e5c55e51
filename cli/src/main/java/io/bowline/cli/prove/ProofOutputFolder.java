// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.ledger.FileTailReader;
import io.bowline.cli.prove.report.ProofReport;
import io.bowline.cli.prove.service.ProofWorkload;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.WrongUsage;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder with the files of one run of {@code bowline prove}, such as its logs and its report.
 */
record ProofOutputFolder(Path path) {
  private static final Logger log = LoggerFactory.getLogger(ProofOutputFolder.class);

  /** The disk space that is reserved for the report, in case the ledger fills the disk. */
  private static final int BYTES_RESERVED_FOR_REPORT = 2 << 20;

  static ProofOutputFolder of(ProveOptions options, ProofWorkload workload) {
    return new ProofOutputFolder(
        options.outputFolder == null ? Path.of(workload.topic()) : options.outputFolder);
  }

  Path ledgerFile() {
    return path.resolve("ledger.txt");
  }

  Path notesFile() {
    return path.resolve("notes.txt");
  }

  Path htmlReportFile() {
    return path.resolve("report.html");
  }

  Path logFile(String process) {
    return path.resolve(process + ".log");
  }

  private Path violationsFile() {
    return path.resolve("contradictions.txt");
  }

  private Path diskReservationFile() {
    return path.resolve(".reserved");
  }

  void create() {
    try (Stream<Path> files = Files.list(Files.createDirectories(path))) {
      if (files.findAny().isPresent()) {
        throw new WrongUsage("The folder %s is not empty. Give --out a new one".formatted(path));
      }
      try {
        Files.write(diskReservationFile(), new byte[BYTES_RESERVED_FOR_REPORT]);
      } catch (IOException full) {
        Files.deleteIfExists(diskReservationFile());
        throw full;
      }
      Files.createFile(ledgerFile());
      Files.createFile(notesFile());
      Files.createFile(violationsFile());
    } catch (IOException unusable) {
      throw new WrongUsage(
          "Cannot write to the folder %s: %s. Give --out another one".formatted(path, unusable));
    }
  }

  /** Returns the error with which a child process ended, or else the last line of its log. */
  String errorOrLastLogLine(String process) throws IOException {
    AtomicReference<String> last = new AtomicReference<>("it logged nothing");
    new FileTailReader(logFile(process))
        .readNewLines(
            line -> last.updateAndGet(before -> before.startsWith("bowline") ? before : line));
    return last.get() + " (" + logFile(process) + ")";
  }

  /**
   * Adds the checker's results to the report, and writes every violation of a promise to a file,
   * since the report names only the first ones.
   */
  void findAndSaveViolations(GuaranteeChecker checker, ProofReport report) throws IOException {
    try (PrintWriter all = new PrintWriter(violationsFile().toFile(), UTF_8)) {
      report.recordCheckerResults(checker, all::println);
      if (all.checkError()) {
        log.warn("contradictions.txt is incomplete, since it could not be written");
      }
    }
  }

  /** Writes the report as JSON and HTML. If that fails, it prints a warning and returns false. */
  boolean tryWriteReport(ProofReport report, CommandOutput output) {
    try {
      Files.deleteIfExists(diskReservationFile());
      Files.writeString(path.resolve("report.json"), output.toJsonLine(report.toJson()) + "\n");
      Files.writeString(htmlReportFile(), report.toHtml());
      return true;
    } catch (IOException full) {
      output.printToStderr("The report cannot be written to %s: %s".formatted(path, full));
      return false;
    }
  }
}
