// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.command.LetterChoice;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.Exit;
import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Table;
import io.bowline.cli.terminal.Terminal;
import io.bowline.engine.UserText;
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

/** {@code bowline dead-letters list}. */
@Command(
    name = "list",
    description = "Lists the dead letters of a group. Acknowledges nothing.",
    footer = {"", "  bowline dead-letters list kafka://localhost:9092 beans.dead bean-service"})
public final class LetterListCommand extends Subcommand {
  /** A table is printed, and the next begun, at about so many characters. */
  private static final int TABLE_CHARS = 256 << 10;

  /** A longer key or reason is cut in the table, since it would widen all rows. */
  private static final int CELL_CHARS = 200;

  @Mixin private final Letters letters;
  @Mixin private final LetterChoice choice = new LetterChoice();

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Stops after N dead letters, ${DEFAULT-VALUE} by default.")
  private int limit;

  private Table table = table();
  private long chars;
  private long listed;

  public LetterListCommand(Terminal terminal) {
    super(terminal);
    letters = new Letters(terminal, output);
  }

  private static Table table() {
    return new Table("ID", "KEY", "TOPIC", "DIED", "ATTEMPTS", "REASON");
  }

  @Override
  public Integer call() {
    ProgressLine line = letters.progress();
    DeadLetterSummary read =
        letters.read(all -> choice.in(all).limit(limit), line, letter -> add(letter, line));
    if (output.isJson()) {
      output.verbatim(
          "%s],\"complete\":%b,\"unchecked\":%s,\"losses\":%s}"
              .formatted(
                  listed == 0 ? opening() : "",
                  read.complete(),
                  output.part(letters.unchecked(read.end(), read.complete(), read.trouble())),
                  output.part(Letters.losses(read.losses()))));
    } else {
      printTable();
      output.print(
          read.end() == End.LIMIT
              ? letters.counted(listed, true) + ", perhaps more: see --limit, or the summary"
              : letters.counted(listed, read.complete()));
    }
    return Exit.of(letters.isFine(read));
  }

  private String opening() {
    return "{\"deadLetters\":%s,\"group\":%s,\"letters\":["
        .formatted(output.part(letters.topic()), output.part(letters.group()));
  }

  private void add(Received letter, ProgressLine line) {
    if (output.isJson()) {
      output.verbatim((listed == 0 ? opening() + "\n " : ",") + output.part(json(letter)));
    } else {
      List<Object> cells =
          List.of(
              letter.id(),
              letter.key().map(LetterListCommand::cut),
              cell(Letters.header(letter, DeadLetterHeaders.TOPIC)),
              cell(Letters.header(letter, DeadLetterHeaders.AT)),
              cell(Letters.header(letter, DeadLetterHeaders.ATTEMPTS)),
              cell(Letters.header(letter, DeadLetterHeaders.REASON)));
      table.row(cells.toArray());
      chars += cells.stream().mapToInt(cell -> cell.toString().length()).sum();
      if (chars >= TABLE_CHARS) {
        line.erase();
        printTable();
      }
    }
    listed++;
  }

  private void printTable() {
    if (table.lines() > 1) {
      output.print(table);
    }
    table = table();
    chars = 0;
  }

  private static String cell(@Nullable String value) {
    return value == null || value.isEmpty() ? "-" : cut(value);
  }

  private static String cut(String value) {
    return value.length() > CELL_CHARS ? UserText.shown(value, CELL_CHARS) : value;
  }

  private static Map<String, @Nullable Object> json(Received letter) {
    return Output.fields(
        "id",
        letter.id(),
        "key",
        letter.key().orElse(null),
        "topic",
        Letters.header(letter, DeadLetterHeaders.TOPIC),
        "at",
        Letters.header(letter, DeadLetterHeaders.AT),
        "attempts",
        Letters.header(letter, DeadLetterHeaders.ATTEMPTS),
        "exception",
        Letters.header(letter, DeadLetterHeaders.EXCEPTION),
        "reason",
        Letters.header(letter, DeadLetterHeaders.REASON));
  }
}
