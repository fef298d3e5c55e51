// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.Bowline;
import io.bowline.cli.access.OutboxStoreOptions;
import io.bowline.cli.access.StoreLoginOptions;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandExceptionHandler;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.jdbc.engine.repair.JdbcRepair.GroupOfTopic;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.RepairConditions;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.SeenSource;
import io.bowline.repair.engine.SeenSource.Comparison;
import io.bowline.repair.engine.Sender;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code bowline reconcile} says what has become of each kept message in each group, and sends the
 * lacking ones to one group again.
 */
@Command(
    name = "reconcile",
    description = "Checks that each kept message of an outbox took effect, and resends lost ones.",
    footer = {
      "",
      "Exit status 1 if a message is missing, unknown to its sender or has a reused id, and 4 if",
      "that is in doubt, a relay's source is not compared, or no group could be checked. Without",
      "its outbox, a source is compared by numbers, and an open gap gives 1. With --resend, 0 if",
      "all that lack are sent. It closes the gaps whose messages have all taken effect.",
      "JSON: topic, group, outbox, since, until, kept, counts, gaps[], unchecked[], resend,"
          + " next[],",
      "sources[] with source, kind (relay, unknown) and compared (ids, numbers, no), messages[]",
      "with verdict, id, key and at. Without GROUP: groups[] of those, and notChecked[].",
      "",
      "  bowline reconcile kafka://localhost:9092 jdbc:postgresql://db/shop",
      "  bowline reconcile kafka://localhost:9092 jdbc:postgresql://db/shop orders billing --resend"
    })
public final class ReconcileCommand extends Subcommand.BrokerCommand {
  private static final String NO_SENDER =
      "no outbox that keeps its messages was found. If the sender has a database of its own, name"
          + " it by --outbox-store";

  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final StoreLoginOptions storeLogin = new StoreLoginOptions();
  @Mixin private final OutboxStoreOptions outboxStores = new OutboxStoreOptions();

  @Parameters(
      index = "1",
      paramLabel = "STORE",
      description = "The SQL database with the inboxes and the gap store.")
  private String storeAddress = "";

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "TOPIC",
      description = "The topic; all by default.")
  private @Nullable String topic;

  @Parameters(
      index = "3",
      arity = "0..1",
      paramLabel = "GROUP",
      description = "The group that reads it; all by default.")
  private @Nullable String group;

  @Option(
      names = "--outbox",
      paramLabel = "NAME",
      description = "The outbox, for a tenant also as in shop/north; all of the topic by default.")
  private @Nullable String outboxName;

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

  @Option(
      names = "--filtered",
      description = "The handler skips its inbox for some messages, so passed ones are correct.")
  private boolean filtered;

  @Option(
      names = "--resend",
      description = "Sends the missing and undecided messages to GROUP alone.")
  private boolean resend;

  @Option(names = "--include-passed", description = "Also resends the passed messages.")
  private boolean includePassed;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  private final Terminal terminal;

  private record NotChecked(String why, List<SeenSource> sources) {}

  public ReconcileCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    requireConsistentOptions();
    Duration timeout = brokerOptions.timeout();
    try (Databases databases =
            Databases.open(
                storeLogin.createConnector(storeAddress, terminal, timeout),
                outboxStores.createConnectors(terminal, timeout));
        Bowline bowline = brokerOptions.connect();
        ProgressLine progress = new ProgressLine(terminal, output)) {
      return topic == null || group == null
          ? checkAllGroups(databases, bowline, progress)
          : checkOneGroup(databases, bowline, new GroupOfTopic(topic, group), progress);
    }
  }

  private void requireConsistentOptions() {
    if (!resend && (includePassed || changeOptions.isDryRun())) {
      throw new WrongUsage((includePassed ? "--include-passed" : "--dry-run") + " needs --resend");
    }
    if (group == null && (resend || outboxName != null)) {
      throw new WrongUsage((resend ? "--resend" : "--outbox") + " needs TOPIC and GROUP");
    }
    if (since != null && !since.instant().isBefore(Instant.now())) {
      throw new WrongUsage("--since is %s, which is not in the past".formatted(since.instant()));
    }
    if (since != null && until != null && !since.instant().isBefore(until.instant())) {
      throw new WrongUsage("--until must be later than --since");
    }
    if (Stream.of(topic, group).filter(Objects::nonNull).anyMatch(String::isBlank)) {
      throw new WrongUsage("TOPIC and GROUP must not be empty");
    }
    if (resend) {
      Stream.of(since, until)
          .filter(Objects::nonNull)
          .forEach(time -> WrongUsage.wrapIllegalArgument(time::requireZone));
    }
  }

  private ReconcileRequest newRequest() {
    return new ReconcileRequest(
        Optional.ofNullable(since).map(TypedTime::instant),
        Optional.ofNullable(until).map(TypedTime::instant),
        filtered,
        includePassed);
  }

  private int checkOneGroup(
      Databases databases, Bowline bowline, GroupOfTopic reader, ProgressLine progress) {
    List<Sender> found = databases.findSenders(reader.topic());
    List<Sender> chosen =
        outboxName == null ? found : databases.openNamedSenders(outboxName, reader.topic());
    Receiver receiver = openReceiver(databases, reader);
    if (found.isEmpty()
        && JdbcRepair.isDeadLetterTopic(databases.ofGroups(), reader.topic())
        && JdbcRepair.findGroups(databases.ofGroups()).contains(reader)) {
      printNotChecked(
          Map.of(reader, new NotChecked(describeLackOfSender(databases, reader), List.of())), true);
      return ExitStatus.OK;
    }
    List<SeenSource> sources = readSources(receiver, chosen);
    if (chosen.isEmpty() && !hasAny(sources, Comparison.NUMBERS)) {
      RepairConditions.requireGroup(receiver);
      printNotChecked(Map.of(reader, new NotChecked(NO_SENDER, sources)), true);
      return ExitStatus.INCONCLUSIVE;
    }
    Findings findings = compare(bowline, receiver, chosen, found, sources, progress);
    Optional<Resender.Result> resent =
        resend ? Optional.of(resend(findings, progress)) : Optional.empty();
    progress.erase();
    print(findings, resent);
    return resent
        .map(result -> findings.exitStatusAfter(result, changeOptions.isDryRun()))
        .orElseGet(findings::exitStatus);
  }

  private List<SeenSource> readSources(Receiver receiver, List<Sender> senders) {
    long from = since == null ? 0 : since.instant().toEpochMilli();
    return SeenSource.readAll(receiver, senders, from, Map.of());
  }

  private static boolean hasAny(List<SeenSource> sources, Comparison comparison) {
    return sources.stream().anyMatch(one -> one.comparison() == comparison);
  }

  private static Receiver openReceiver(Databases databases, GroupOfTopic reader) {
    return JdbcRepair.openReceiver(databases.ofGroups(), reader.topic(), reader.group());
  }

  private static String describeLackOfSender(Databases databases, GroupOfTopic reader) {
    return JdbcRepair.isDeadLetterTopic(databases.ofGroups(), reader.topic())
        ? "it reads dead letters, which are checked with the group in which they failed"
        : NO_SENDER;
  }

  /** Each group is printed when it is done, so that only one is in memory. */
  private int checkAllGroups(Databases databases, Bowline bowline, ProgressLine progress) {
    List<GroupOfTopic> readers =
        JdbcRepair.findGroups(databases.ofGroups()).stream()
            .filter(one -> topic == null || one.topic().equals(topic))
            .toList();
    if (readers.isEmpty()) {
      output.printToStderr(
          "No group%s has an inbox or a gap store in this database: check STORE%s."
              .formatted(topic == null ? "" : " of " + topic, topic == null ? "" : " and TOPIC"));
    }
    Map<GroupOfTopic, NotChecked> notChecked = new LinkedHashMap<>();
    int status = ExitStatus.OK;
    int checked = 0;
    printIfJson("{\"groups\": [");
    for (GroupOfTopic reader : readers) {
      Findings findings = compareOrNote(databases, bowline, reader, progress, notChecked);
      progress.erase();
      if (findings != null) {
        if (checked++ > 0) {
          output.printVerbatim(output.isJson() ? "," : "");
        }
        print(findings, Optional.empty());
        status = Findings.worseOf(status, findings.exitStatus());
      }
    }
    printIfJson("],");
    printNotChecked(notChecked, false);
    boolean isOpen =
        checked == 0
            || notChecked.values().stream()
                .anyMatch(one -> hasAny(one.sources, Comparison.NONE_OF_RELAY));
    return Findings.worseOf(status, isOpen ? ExitStatus.INCONCLUSIVE : ExitStatus.OK);
  }

  private @Nullable Findings compareOrNote(
      Databases databases,
      Bowline bowline,
      GroupOfTopic reader,
      ProgressLine progress,
      Map<GroupOfTopic, NotChecked> notChecked) {
    Receiver receiver = openReceiver(databases, reader);
    try {
      List<Sender> senders = databases.findSenders(reader.topic());
      List<SeenSource> sources = readSources(receiver, senders);
      if (!senders.isEmpty() || hasAny(sources, Comparison.NUMBERS)) {
        return compare(bowline, receiver, senders, List.of(), sources, progress);
      }
      notChecked.put(reader, new NotChecked(describeLackOfSender(databases, reader), sources));
    } catch (RepairRefused | TransportException failure) {
      if (ExitStatus.of(failure) == ExitStatus.UNREACHABLE) {
        throw failure;
      }
      String why = String.valueOf(output.hideSecrets(failure.getMessage()));
      notChecked.put(reader, new NotChecked(why, readSources(receiver, List.of())));
    }
    return null;
  }

  private void printIfJson(String text) {
    if (output.isJson()) {
      output.printVerbatim(text);
    }
  }

  private void printNotChecked(Map<GroupOfTopic, NotChecked> reasons, boolean beginsDocument) {
    List<Map<String, @Nullable Object>> all = new ArrayList<>();
    reasons.forEach((reader, one) -> {
      all.add(
          CommandOutput.fields(
              "topic",
              reader.topic(),
              "group",
              reader.group(),
              "why",
              one.why,
              "sources",
              FindingsPrinter.sourcesToJson(one.sources)));
      if (!output.isJson()) {
        output.print(
            "Not checked: group %s of %s: %s.".formatted(reader.group(), reader.topic(), one.why));
        one.sources.forEach(source -> output.print(source.describe()));
      }
    });
    printIfJson(
        "%s\"notChecked\": %s}".formatted(beginsDocument ? "{" : "", output.toJsonLine(all)));
  }

  private Findings compare(
      Bowline bowline,
      Receiver receiver,
      List<Sender> chosen,
      List<Sender> others,
      List<SeenSource> sources,
      ProgressLine progress) {
    List<Sender> all = new ArrayList<>(chosen);
    others.forEach(other -> Databases.addUnlessKnown(all, other));
    GroupRepair repair = new GroupRepair(bowline::producer, receiver, all);
    Findings findings = GroupComparison.compare(repair, chosen, newRequest(), progress::show);
    findings.sources.addAll(sources);
    findings.isSpanIncomplete |= outboxName == null && hasAny(sources, Comparison.NONE_OF_RELAY);
    if (!changeOptions.isDryRun()) {
      closeSettledGaps(findings);
    }
    return findings;
  }

  private void closeSettledGaps(Findings findings) {
    try {
      for (CheckedGap checked : findings.gaps) {
        if (findings.repair.closeIfSettled(checked, changeOptions.operatorName())) {
          findings.closedGaps.add(checked.gap());
        }
      }
    } catch (JdbcStoreException failure) {
      if (ExitStatus.of(failure) == ExitStatus.UNREACHABLE) {
        throw failure;
      }
      CommandExceptionHandler.logStackTrace(failure); // an account that may only read
    }
  }

  private Resender.Result resend(Findings findings, ProgressLine progress) {
    return changeOptions.isDryRun()
        ? Resender.dryRun(findings.toResend)
        : findings.repair.resend(findings.toResend, progress::show, changeOptions.operatorName());
  }

  private void print(Findings findings, Optional<Resender.Result> resent) {
    boolean dryRun = changeOptions.isDryRun();
    CommandSuggestions commands =
        new CommandSuggestions(spec.commandLine().getParseResult(), output, findings);
    new FindingsPrinter(output, findings, resent, dryRun)
        .print(
            resent
                .map(result -> NextSteps.afterResend(findings, commands, result, dryRun))
                .orElseGet(() -> NextSteps.afterComparison(findings, commands)));
  }
}
