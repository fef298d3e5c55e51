// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.engine.Plural;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxLedger;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline outbox resend} sends the kept messages of a span of time again, to all groups. */
@Command(
    name = "resend",
    description = "Sends the kept messages of a topic again, from a time on, to all groups.",
    footer = {
      "",
      "They arrive after newer messages of their keys, and a group without an inbox processes them",
      "twice. For a group with an inbox, prefer reconcile --resend, which sends only what it"
          + " lacks.",
      "Exit status 1 if nothing is kept from that time, or more than 500,000 messages are.",
      "JSON: outbox, topic, resent, dryRun.",
      "",
      "  bowline outbox resend jdbc:postgresql://db/shop shop orders --since 2h --dry-run"
    })
public final class OutboxResendCommand extends OutboxCommand {
  /** The ids are held in memory, and their messages fill half of an outbox's default limit. */
  private static final int MAX_MESSAGES = 500_000;

  /** The database's clock decides when a message was sent, and may be ahead of this one. */
  private static final Duration MAX_CLOCK_LEAD = Duration.ofDays(1);

  @Parameters(index = "2", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Option(
      names = "--since",
      required = true,
      paramLabel = "TIME",
      description = "Resends what was sent since 2026-03-01T12:00Z, or with 2h since 2h ago.")
  private TypedTime since = TypedTime.parseArgument("now");

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "The end of that time; there is none by default.")
  private @Nullable TypedTime until;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  public OutboxResendCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    Instant end = requireSpanAndReturnEnd();
    DataSource database = store.database("kept sent messages");
    var unused = openRepair().store(); // fails for a misspelt outbox
    OutboxLedger kept = JdbcOutbox.in(database, storedName()).sent();
    List<String> ids = findIds(kept, end);
    int resent = changeOptions.isDryRun() ? ids.size() : resend(kept, ids);
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "topic",
            topic,
            "resent",
            resent,
            "dryRun",
            changeOptions.isDryRun()),
        () ->
            output.print(
                "%s %s to every group of %s, when a relay runs."
                    .formatted(
                        Plural.of(resent, "message"),
                        changeOptions.isDryRun() ? "would be resent" : "will be resent",
                        topic)));
    if (kept.ids(topic, Instant.EPOCH, since.instant(), 1).isEmpty()) {
      output.printToStderr(
          "Nothing is kept from before --since, so messages of that time may be purged already."
              + " Check that keep-sent reaches back to it.");
    }
    return ExitStatus.OK;
  }

  private Instant requireSpanAndReturnEnd() {
    WrongUsage.wrapIllegalArgument(since::requireZone);
    if (until == null) {
      return Instant.now().plus(MAX_CLOCK_LEAD);
    }
    WrongUsage.wrapIllegalArgument(until::requireZone);
    if (!since.instant().isBefore(until.instant())) {
      throw new WrongUsage("--until must be later than --since");
    }
    return until.instant();
  }

  private List<String> findIds(OutboxLedger kept, Instant end) {
    List<String> ids =
        WrongUsage.wrapIllegalArgument(
            () -> kept.ids(topic, since.instant(), end, MAX_MESSAGES + 1));
    if (ids.isEmpty()) {
      throw new IllegalStateException(
          "Outbox %s has kept no message of topic %s since %s, so nothing is resent. Check the topic's name, the time, and that its relays have keep-sent"
              .formatted(outboxName, topic, since.instant()));
    }
    if (ids.size() > MAX_MESSAGES) {
      throw new IllegalStateException(
          "More than %d messages were sent in that time, so nothing is resent. Resend them in parts, the oldest first, each with --since and --until"
              .formatted(MAX_MESSAGES));
    }
    return ids;
  }

  private int resend(OutboxLedger kept, List<String> ids) {
    int resent = 0;
    try {
      for (int first = 0; first < ids.size(); first += OutboxLedger.MOST_AT_ONCE) {
        int last = Math.min(ids.size(), first + OutboxLedger.MOST_AT_ONCE);
        resent += kept.resend(topic, ids.subList(first, last)).resent().size();
      }
      return resent;
    } finally {
      changeOptions
          .operator()
          .log(
              "resent %s of topic %s since %s from outbox %s"
                  .formatted(Plural.of(resent, "message"), topic, since.instant(), outboxName));
    }
  }
}
