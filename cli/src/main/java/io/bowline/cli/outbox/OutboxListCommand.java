// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.repair.OutboxRelays;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Plural;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import io.bowline.outbox.Pending;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bowline outbox list} counts what waits in an outbox, and lists what is parked. */
@Command(
    name = "list",
    description = "Counts what waits in an outbox, and lists what is parked. Changes nothing.",
    footer = {
      "",
      "Exit status 1 if something is parked, because the broker rejected it, and if there is no",
      "outbox of this name.",
      "JSON: outbox, known, messages, oldestSeconds, parked, parkedSeconds, keys[] with",
      "token, topic, key, messageId, held, since, reason; relays[] with id, running, lanes[].",
      "",
      "  bowline outbox list jdbc:postgresql://db/beans --store-user me trades"
    })
public final class OutboxListCommand extends OutboxCommand {
  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Lists up to N parked keys or messages, ${DEFAULT-VALUE} by default.")
  private int limit;

  public OutboxListCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    WrongUsage.requireWithin("--limit", limit, 0, Integer.MAX_VALUE);
    OutboxStore outbox = openOutbox();
    Pending pending = outbox.pending();
    List<Parked> parked = outbox.parked(limit);
    boolean known = store.outboxes().has(storedName());
    OutboxRelays relays = OutboxRelays.read(store.outboxes(), storedName());
    if (output.isJson()) {
      Map<String, @Nullable Object> fields = toJson(known, pending, parked);
      fields.put(
          "relays",
          relays.unchecked().isEmpty()
              ? relays.all().stream().map(OutboxListCommand::toJson).toList()
              : null);
      output.printJsonDocument(fields);
    } else if (known) {
      printOutbox(pending, parked, relays);
    } else {
      output.print(NamedOutbox.unknown(outboxName));
    }
    output.printUnchecked(relays.unchecked());
    return ExitStatus.of(known && pending.parked() == 0);
  }

  private void printOutbox(Pending pending, List<Parked> parked, OutboxRelays relays) {
    if (!parked.isEmpty()) {
      TextTable table = new TextTable("TOKEN", "TOPIC", "KEY", "MESSAGE", "SINCE", "REASON");
      parked.forEach(one ->
          table.addRow(
              one.token(),
              one.topic(),
              Optional.of(one.key()).filter(key -> !key.isEmpty()),
              one.held() ? "(held)" : one.messageId(),
              one.since(),
              one.reason()));
      output.print(table);
    }
    String line =
        "%s in outbox %s"
            .formatted(Plural.of(pending.rows(), "message waits", "messages wait"), outboxName);
    if (!pending.oldest().isZero()) {
      line += pending.parked() == 0 ? ", the oldest for " : ", the oldest that is not parked for ";
      line += Spans.shown(pending.oldest());
    }
    line +=
        "; %s parked"
            .formatted(Plural.of(pending.parked(), "key or message is", "keys or messages are"));
    if (!parked.isEmpty()) {
      line += ", the first for " + Spans.shown(longestParkedTime(parked));
    }
    if (parked.size() < pending.parked()) {
      line += "; --limit lists more";
    }
    boolean waits = pending.rows() > 0;
    if (waits && relays.noneRuns()) {
      output.print(CommandOutput.Colour.RED, line + "; no relay is running");
    } else if (pending.parked() > 0) {
      output.print(CommandOutput.Colour.RED, line);
    } else {
      boolean moves =
          relays.anyRuns() && pending.oldest().compareTo(OutboxRelayBuilder.DEFAULT_WARN_AFTER) < 0;
      output.print(
          waits && !moves ? CommandOutput.Colour.YELLOW : CommandOutput.Colour.GREEN, line);
    }
  }

  /**
   * Returns how long the oldest key has been parked. Times in the future are ignored, since the
   * clock of the database may be ahead of this machine's.
   */
  private static Duration longestParkedTime(List<Parked> parked) {
    Instant now = Instant.now();
    return parked.stream()
        .map(Parked::since)
        .filter(now::isAfter)
        .min(Instant::compareTo)
        .map(first -> Duration.between(first, now))
        .orElse(Duration.ZERO);
  }

  private Map<String, @Nullable Object> toJson(
      boolean outboxExists, Pending pending, List<Parked> parked) {
    return CommandOutput.fields(
        "outbox",
        outboxName,
        "known",
        outboxExists,
        "messages",
        pending.rows(),
        "oldestSeconds",
        Spans.seconds(pending.oldest()),
        "parked",
        pending.parked(),
        "parkedSeconds",
        Spans.seconds(longestParkedTime(parked)),
        "keys",
        parked.stream().map(OutboxListCommand::toJson).toList());
  }

  private static Map<String, @Nullable Object> toJson(RelayRegistration relay) {
    return CommandOutput.fields(
        "id", relay.id(), "running", relay.isRunning(), "lanes", relay.lanes());
  }

  private static Map<String, @Nullable Object> toJson(Parked parkedKey) {
    return CommandOutput.fields(
        "token",
        parkedKey.token(),
        "topic",
        parkedKey.topic(),
        "key",
        parkedKey.key().isEmpty() ? null : parkedKey.key(),
        "messageId",
        parkedKey.messageId(),
        "held",
        parkedKey.held(),
        "since",
        parkedKey.since().toString(),
        "reason",
        parkedKey.reason());
  }
}
