// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import static io.bowline.cli.terminal.WrongUsage.wrapIllegalArgument;

import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.OutboxRelays;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Plural;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.Scheduled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bowline outbox scheduled} lists the scheduled messages that are due first. */
@Command(
    name = "scheduled",
    description = "Lists the scheduled messages that are due first. Changes nothing.",
    footer = {
      "",
      "Counts up to 1,000,000 messages. Exit status 1 if one is overdue by more than a minute,",
      "and if there is no outbox of this name.",
      "JSON: outbox, known, scheduled, overdueSeconds, messages[] with messageId, topic, key,",
      "due.",
      "",
      "  bowline outbox scheduled jdbc:postgresql://db/beans --store-user me trades"
    })
public final class ScheduledListCommand extends OutboxCommand {
  private static final int MAX_MESSAGES_COUNTED = 1_000_000;
  private static final Duration MAX_TOLERATED_OVERDUE = Duration.ofMinutes(1);

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Lists up to N messages, ${DEFAULT-VALUE} by default.")
  private int limit;

  public ScheduledListCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    JdbcOutbox outbox = openSchedulingOutbox();
    List<Scheduled> first = wrapIllegalArgument(() -> outbox.scheduled(limit));
    long count = outbox.countScheduled(MAX_MESSAGES_COUNTED);
    Duration overdue = outbox.overdue();
    boolean known = count > 0 || store.outboxes().has(storedName());
    boolean fine = known && overdue.compareTo(MAX_TOLERATED_OVERDUE) <= 0;
    OutboxRelays relays = OutboxRelays.read(store.outboxes(), storedName());
    String summary =
        formatSummary(count, overdue)
            + (count > 0 && relays.noneRuns() ? "; no relay is running" : "");
    CommandOutput.Colour colourIfFine =
        count == 0 || relays.anyRuns() ? CommandOutput.Colour.GREEN : CommandOutput.Colour.YELLOW;
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "known",
            known,
            "scheduled",
            count,
            "overdueSeconds",
            Spans.seconds(overdue),
            "messages",
            first.stream().map(ScheduledListCommand::toJson).toList()),
        () ->
            printScheduled(
                first,
                known ? summary : NamedOutbox.unknown(outboxName),
                fine ? colourIfFine : CommandOutput.Colour.RED));
    output.printUnchecked(relays.unchecked());
    return ExitStatus.of(fine);
  }

  private String formatSummary(long count, Duration overdue) {
    return "%s%s scheduled in outbox %s%s"
        .formatted(
            count == MAX_MESSAGES_COUNTED ? "At least " : "",
            Plural.of(count, "message is", "messages are"),
            outboxName,
            overdue.isZero() ? "" : "; the first is overdue by " + Spans.shown(overdue));
  }

  private void printScheduled(
      List<Scheduled> earliestMessages, String summary, CommandOutput.Colour colour) {
    if (!earliestMessages.isEmpty()) {
      TextTable table = new TextTable("DUE", "MESSAGE", "TOPIC", "KEY");
      earliestMessages.forEach(one ->
          table.addRow(
              one.due(),
              one.messageId(),
              one.topic(),
              Optional.of(one.key()).filter(key -> !key.isEmpty())));
      output.print(table);
    }
    output.print(colour, summary);
  }

  private static Map<String, @Nullable Object> toJson(Scheduled message) {
    return CommandOutput.fields(
        "messageId",
        message.messageId(),
        "topic",
        message.topic(),
        "key",
        message.key().isEmpty() ? null : message.key(),
        "due",
        message.due().toString());
  }
}
