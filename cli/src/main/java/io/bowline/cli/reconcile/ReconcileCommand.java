// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.Bowline;
import io.bowline.cli.access.OutboxStoreOptions;
import io.bowline.cli.access.StoreLoginOptions;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.OutboxRepair;
import io.bowline.cli.repair.SqlOutboxes;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.engine.Plural;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code bowline reconcile} says what has become of each kept message of an outbox in one group,
 * and sends the lacking ones to that group again.
 */
@Command(
    name = "reconcile",
    description = "Checks that each kept message of an outbox took effect, and resends lost ones.",
    footer = {
      "",
      "Exit status 1 if a message is missing or unknown to the sender, and 4 if that is in doubt.",
      "With --resend, 0 if all copies are confirmed.",
      "JSON: topic, group, outbox, since, until, kept, counts, gaps[], unchecked[], resend,"
          + " next[],",
      "messages[] with verdict, id, key and at.",
      "",
      "  bowline reconcile kafka://localhost:9092 jdbc:postgresql://db/shop orders billing --outbox"
          + " shop"
    })
public final class ReconcileCommand extends Subcommand.BrokerCommand {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin private final StoreLoginOptions storeLogin = new StoreLoginOptions();
  @Mixin private final OutboxStoreOptions outboxStore = new OutboxStoreOptions();

  @Parameters(
      index = "1",
      paramLabel = "STORE",
      description = "The SQL database with the group's inbox and gap store.")
  private String storeAddress = "";

  @Parameters(index = "2", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(index = "3", paramLabel = "GROUP", description = "The group that reads it.")
  private String group = "";

  @Option(
      names = "--outbox",
      required = true,
      paramLabel = "NAME",
      description = "The name of the outbox; for a tenant also as in shop/north.")
  private String outboxName = "";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Checks what was sent from this time; all that is kept by default.")
  private @Nullable TypedTime since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "The end of that time; a minute ago by default.")
  private @Nullable TypedTime until;

  @Option(names = "--filtered", description = "The group filters, so passed messages are correct.")
  private boolean filtered;

  @Option(
      names = "--resend",
      description = "Sends the missing and undecided messages to this group alone.")
  private boolean resend;

  @Option(names = "--include-passed", description = "Also resends the passed messages.")
  private boolean includePassed;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  private final Terminal terminal;

  public ReconcileCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    requireConsistentOptions();
    Duration timeout = brokerOptions.timeout();
    DataSource receiver =
        SetupCheck.requireSqlDatabase(storeLogin.createConnector(storeAddress, terminal, timeout));
    DataSource sender =
        outboxStore
            .createConnector(terminal, timeout)
            .map(SetupCheck::requireSqlDatabase)
            .orElse(receiver);
    // These run without a pool, which would hide why a database cannot be reached.
    ReconcileRequest request = newRequest(findOutbox(sender));
    SetupCheck.requireGapStore(receiver, topic, group);
    try (Ledgers ledgers = new Ledgers(receiver, sender, request);
        Bowline bowline = brokerOptions.connect();
        ProgressLine progress = new ProgressLine(terminal, output)) {
      Findings findings = Reconciler.compare(bowline.admin(), ledgers, request, progress);
      Optional<Resender.Result> resent =
          resend ? Optional.of(resend(bowline, ledgers, findings, progress)) : Optional.empty();
      progress.erase();
      return printAndChooseStatus(findings, resent);
    }
  }

  private void requireConsistentOptions() {
    if (!resend && (includePassed || changeOptions.isDryRun())) {
      throw new WrongUsage((includePassed ? "--include-passed" : "--dry-run") + " needs --resend");
    }
    if (since != null && !since.instant().isBefore(Instant.now())) {
      throw new WrongUsage("--since is %s, which is not in the past".formatted(since.instant()));
    }
    if (since != null && until != null && !since.instant().isBefore(until.instant())) {
      throw new WrongUsage("--until must be later than --since");
    }
    if (topic.isBlank() || group.isBlank()) {
      throw new WrongUsage("TOPIC and GROUP must not be empty");
    }
    if (resend) {
      Stream.of(since, until)
          .filter(Objects::nonNull)
          .forEach(time -> WrongUsage.wrapIllegalArgument(time::requireZone));
    }
  }

  private String findOutbox(DataSource sender) {
    OutboxRepair outbox =
        WrongUsage.wrapIllegalArgument(
            () -> OutboxRepair.find(new SqlOutboxes(sender), outboxName));
    if (!SetupCheck.hasOutbox(sender, outbox.name())) {
      throw new IllegalStateException(
          OutboxRepair.unknown(outboxName)
              + ". If the sender has a database of its own, name it by --outbox-store");
    }
    return outbox.name();
  }

  private ReconcileRequest newRequest(String outbox) {
    return new ReconcileRequest(
        topic, group, outbox, instantOf(since), instantOf(until), filtered, includePassed);
  }

  private static Optional<Instant> instantOf(@Nullable TypedTime time) {
    return Optional.ofNullable(time).map(TypedTime::instant);
  }

  private Resender.Result resend(
      Bowline bowline, Ledgers ledgers, Findings findings, ProgressLine progress) {
    if (changeOptions.isDryRun()) {
      return Resender.Result.unsent(findings.rowsToResend.size());
    }
    SetupCheck.requireRightToResend(ledgers);
    Resender.Result result = Resender.resend(bowline, ledgers, findings, progress);
    if (result.planned() > 0) {
      changeOptions
          .operator()
          .log(
              "resent %s of outbox %s to group %s of %s"
                  .formatted(Plural.of(result.confirmed(), "message"), outboxName, group, topic));
    }
    return result;
  }

  private int printAndChooseStatus(Findings findings, Optional<Resender.Result> resent) {
    boolean dryRun = changeOptions.isDryRun();
    CommandSuggestions commands =
        new CommandSuggestions(spec.commandLine().getParseResult(), output);
    new FindingsPrinter(output, findings, resent, dryRun)
        .print(
            resent
                .map(result -> NextSteps.afterResend(findings, commands, result, dryRun))
                .orElseGet(() -> NextSteps.afterComparison(findings, commands)));
    return resent
        .map(result -> ExitStatus.of(dryRun || result.confirmed() == result.planned()))
        .orElseGet(findings::exitStatus);
  }
}
