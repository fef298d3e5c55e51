// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.command.DeadLetterFilterOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayReport.End;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bowline dead-letters list} lists the dead letters of a group. */
@Command(
    name = "list",
    description = "Lists the dead letters of a group. Acknowledges nothing.",
    footer = {"", "  bowline dead-letters list kafka://localhost:9092 beans.dead bean-service"})
public final class DeadLetterListCommand extends Subcommand {
  /** The number of buffered characters at which the table is printed and a new one is begun. */
  private static final int TABLE_FLUSH_THRESHOLD_CHARS = 256 << 10;

  /**
   * The most characters of a key or reason in the table. A longer one is cut, since it would widen
   * all rows.
   */
  private static final int MAX_CELL_CHARS = 200;

  @Mixin private final DeadLetterCommandOptions deadLetterOptions;
  @Mixin private final DeadLetterFilterOptions letterFilter = new DeadLetterFilterOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Stops after N dead letters, ${DEFAULT-VALUE} by default.")
  private int limit;

  private TextTable table = newTable();
  private long bufferedTableChars;
  private long listedCount;

  public DeadLetterListCommand(Terminal terminal) {
    super(terminal);
    deadLetterOptions = new DeadLetterCommandOptions(terminal, output);
  }

  private static TextTable newTable() {
    return new TextTable("ID", "KEY", "TOPIC", "DIED", "ATTEMPTS", "REASON");
  }

  @Override
  public Integer call() {
    ProgressLine line = deadLetterOptions.newProgressLine();
    DeadLetterSummary read =
        deadLetterOptions.read(
            all -> letterFilter.applyTo(all).limit(limit), line, letter -> addLetter(letter, line));
    if (output.isJson()) {
      output.printVerbatim(
          "%s],\"complete\":%b,\"unchecked\":%s,\"losses\":%s}"
              .formatted(
                  listedCount == 0 ? jsonOpening() : "",
                  read.complete(),
                  output.toJsonLine(
                      deadLetterOptions.uncheckedToJson(
                          read.end(), read.complete(), read.trouble())),
                  output.toJsonLine(DeadLetterCommandOptions.lossesToJson(read.losses()))));
    } else {
      flushTable();
      output.print(
          read.end() == End.LIMIT
              ? deadLetterOptions.describeCount(listedCount, true)
                  + ", perhaps more: see --limit, or the summary"
              : deadLetterOptions.describeCount(listedCount, read.complete()));
    }
    return ExitStatus.of(deadLetterOptions.checkCompleteWithoutLoss(read));
  }

  private String jsonOpening() {
    return "{\"deadLetters\":%s,\"group\":%s,\"letters\":["
        .formatted(
            output.toJsonLine(deadLetterOptions.deadLetterTopic()),
            output.toJsonLine(deadLetterOptions.group()));
  }

  private void addLetter(Received letter, ProgressLine line) {
    if (output.isJson()) {
      output.printVerbatim(
          (listedCount == 0 ? jsonOpening() + "\n " : ",") + output.toJsonLine(toJson(letter)));
    } else {
      List<Object> cells =
          List.of(
              letter.id(),
              letter.key().map(DeadLetterListCommand::truncateCell),
              formatCell(DeadLetterCommandOptions.header(letter, DeadLetterHeaders.TOPIC)),
              formatCell(DeadLetterCommandOptions.header(letter, DeadLetterHeaders.AT)),
              formatCell(DeadLetterCommandOptions.header(letter, DeadLetterHeaders.ATTEMPTS)),
              formatCell(DeadLetterCommandOptions.header(letter, DeadLetterHeaders.REASON)));
      table.addRow(cells.toArray());
      bufferedTableChars += cells.stream().mapToInt(cell -> cell.toString().length()).sum();
      if (bufferedTableChars >= TABLE_FLUSH_THRESHOLD_CHARS) {
        line.erase();
        flushTable();
      }
    }
    listedCount++;
  }

  private void flushTable() {
    if (table.lineCount() > 1) {
      output.print(table);
    }
    table = newTable();
    bufferedTableChars = 0;
  }

  private static String formatCell(@Nullable String value) {
    return value == null || value.isEmpty() ? "-" : truncateCell(value);
  }

  private static String truncateCell(String value) {
    return value.length() > MAX_CELL_CHARS
        ? LogSafeText.truncateAndEscape(value, MAX_CELL_CHARS)
        : value;
  }

  private static Map<String, @Nullable Object> toJson(Received letter) {
    return CommandOutput.fields(
        "id",
        letter.id(),
        "key",
        letter.key().orElse(null),
        "topic",
        DeadLetterCommandOptions.header(letter, DeadLetterHeaders.TOPIC),
        "at",
        DeadLetterCommandOptions.header(letter, DeadLetterHeaders.AT),
        "attempts",
        DeadLetterCommandOptions.header(letter, DeadLetterHeaders.ATTEMPTS),
        "exception",
        DeadLetterCommandOptions.header(letter, DeadLetterHeaders.EXCEPTION),
        "reason",
        DeadLetterCommandOptions.header(letter, DeadLetterHeaders.REASON));
  }
}
