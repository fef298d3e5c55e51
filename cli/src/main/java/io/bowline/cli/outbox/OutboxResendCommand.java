// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.Bowline;
import io.bowline.cli.access.ResendBrokerOptions;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.ResendReport;
import io.bowline.cli.repair.ResendToGroup;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxLedger;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Sender;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline outbox resend} sends the kept messages of a span of time again. */
@Command(
    name = "resend",
    description =
        "Sends the kept messages of a topic again, from a time on, to one group or to all.",
    footer = {
      "",
      "With --group it backfills a group that was added later. The copies arrive after newer",
      "messages of their keys, and only an inbox that still has their rows skips handled ones.",
      "To repair a loss, prefer reconcile --resend, which sends only what a group lacks.",
      "Exit status 1 if nothing is kept from that time, or too many messages are.",
      "JSON: outbox, topic, group, resent, keysWithNewerMessages[], dryRun.",
      "",
      "  bowline outbox resend jdbc:postgresql://db/shop shop orders --since 2h --dry-run \\",
      "      --group audit --broker kafka://localhost:9092"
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

  @Option(names = "--group", paramLabel = "GROUP", description = "Resends to this group alone.")
  private @Nullable String group;

  @Mixin private final ResendBrokerOptions broker = new ResendBrokerOptions();
  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  public OutboxResendCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    Instant end = requireSpanAndReturnEnd();
    if ((group != null) == broker.isForAllGroups()) {
      throw new WrongUsage(
          "Say who gets the messages: either --group GROUP with --broker ADDRESS, or --all-groups."
              + " With the second, each group without an inbox repeats its effects");
    }
    broker.requireOneWay();
    DataSource database = store.connector().pooledDatabase("kept sent messages");
    var _ = namedOutbox().store(); // fails for a misspelt outbox
    OutboxLedger kept = JdbcOutbox.in(database, storedName()).sent();
    int status = group == null ? resendToAll(kept, end) : backfill(database, group, end);
    if (kept.ids(topic, Instant.EPOCH, since.instant(), 1).isEmpty()) {
      output.printToStderr(
          "Nothing is kept from before --since, so messages of that time may be purged already."
              + " Check that keep-sent reaches back to it.");
    }
    return status;
  }

  private int resendToAll(OutboxLedger kept, Instant end) {
    List<String> ids = findIds(kept, end);
    int resent =
        changeOptions.isDryRun()
            ? ids.size()
            : namedOutbox().resendToAllGroups(topic, ids, changeOptions.operatorName());
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "topic",
            topic,
            "group",
            null,
            "resent",
            resent,
            "keysWithNewerMessages",
            null,
            "dryRun",
            changeOptions.isDryRun()),
        () ->
            output.print(
                "%s to every group of %s, when a relay runs."
                    .formatted(changeOptions.describeMessages(resent, "resent"), topic)));
    return ExitStatus.OK;
  }

  private int backfill(DataSource database, String toGroup, Instant end) {
    Sender sender = JdbcRepair.openSender(database, storedName(), topic);
    try (Bowline bowline = store.connect(broker)) {
      ResendToGroup change = new ResendToGroup(bowline, topic, toGroup);
      change.requireHarmless(sender, null, List.of(database));
      ResendSelection plan = change.plan(sender, since.instant(), end);
      if (plan.size() == 0) {
        throw nothingKept();
      }
      return ExitStatus.of(
          new ResendReport(output, changeOptions, change)
              .print(
                  change.apply(plan, changeOptions.operator()),
                  CommandOutput.fields("outbox", outboxName)));
    }
  }

  private IllegalStateException nothingKept() {
    return new IllegalStateException(
        "Outbox %s has kept no message of topic %s since %s, so nothing is resent. Check the topic's name, the time, and that its relays have keep-sent"
            .formatted(outboxName, topic, since.instant()));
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
      throw nothingKept();
    }
    if (ids.size() > MAX_MESSAGES) {
      throw new IllegalStateException(
          "More than %d messages were sent in that time, so nothing is resent. Resend them in parts, the oldest first, each with --since and --until"
              .formatted(MAX_MESSAGES));
    }
    return ids;
  }
}
