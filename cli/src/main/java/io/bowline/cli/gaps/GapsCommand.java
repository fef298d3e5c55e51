// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.GroupGapSnapshot;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Plural;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.repair.engine.RepairRequest;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline gaps}: shows a group's missing messages, as saved by its members. */
@Command(
    name = "gaps",
    description = {
      "Lists the lost messages of a group, from the store of its members.",
      "Changes nothing, and does not ask the broker."
    },
    footer = {
      "",
      "A GAP was reported as lost; a SUSPECT may still arrive. Exit status 1 if there is a GAP,",
      "or if the store has nothing for this topic and group. A source that begins with broker:",
      "names the cause of a loss at the broker. A key is known once the same member has received"
          + " an",
      "earlier and a later message of it, so not for a loss during a restart. bowline gap takes the"
          + " ID.",
      "For a group with an inbox, it prints the command with which each sender repairs the loss.",
      "JSON: topic, group, fine; missing[] with id, state, lane, source, epoch (hexadecimal),",
      "from, to, count, since, resentAt or null, keys[] (key, from, to); chains[] with lane,"
          + " source,",
      "epoch, base, watermark, duplicates; unchecked[] with what, why; repairs[] with source,"
          + " command.",
      "",
      "  bowline gaps jdbc:postgresql://db/beans --store-user me beans.deduct bean-service",
      "  bowline gaps redis://localhost:6379 beans.deduct bean-service --chains"
    })
public final class GapsCommand extends Subcommand.StoreCommand {
  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(index = "2", paramLabel = "GROUP", description = "The group that reads it.")
  private String group = "";

  @Option(
      names = "--chains",
      description = "Also shows up to which number each producer's messages are processed.")
  private boolean showChains;

  private final Clock clock = Clock.systemUTC();

  public GapsCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    GroupGapSnapshot facts = store.queryGapStore(all -> GroupGapSnapshot.read(all, topic, group));
    boolean fine =
        facts.isGroupInStore()
            && facts.openGaps().stream().noneMatch(GapsCommand::isReportedAsLost);
    List<RepairRequest> repairs = store.connector().readRepairRequests(facts.openGaps());
    if (output.isJson()) {
      output.printJsonDocument(toJson(facts, fine, repairs));
    } else if (facts.isGroupInStore()) {
      printGaps(facts, repairs);
    } else {
      output.print(ReportedGaps.unknown(topic, group));
    }
    output.printUnchecked(facts.lossDetectionCaveats());
    return ExitStatus.of(fine);
  }

  private static boolean isReportedAsLost(Gap gap) {
    return gap.state() == Gap.State.GAP;
  }

  private void printGaps(GroupGapSnapshot facts, List<RepairRequest> repairs) {
    Map<Integer, List<ChainState>> lanes = facts.chainsByLane();
    List<Gap> missed = facts.openGaps();
    if (!missed.isEmpty()) {
      TextTable table =
          new TextTable("STATE", "LANE", "SOURCE", "EPOCH", "NUMBERS", "FOR", "ID", "KEYS");
      missed.forEach(one -> addGapRow(table, one));
      output.print(table);
      for (Gap one : missed) {
        facts
            .resentGaps()
            .lastResentAt(one)
            .ifPresent(at ->
                output.print(
                    "Gap %s was resent at %s: dismiss it once its messages are processed"
                        .formatted(ReportedGaps.id(one), at)));
      }
      if (missed.stream().anyMatch(one -> one.cause() == Gap.Cause.TRUNCATION)) {
        output.printToStderr("The gaps of a truncated lane may include messages that were handled");
      }
      if (missed.stream().anyMatch(one -> isReportedAsLost(one) && !ReportedGaps.namesAll(one))) {
        output.printToStderr("KEYS are incomplete: " + ReportedGaps.UNNAMED);
      }
      for (RepairRequest repair : repairs) {
        output.print(repair.introduction());
        output.print("  " + repair.command());
      }
    }
    if (showChains) {
      TextTable table =
          new TextTable("LANE", "SOURCE", "EPOCH", "COMPLETED", "SET ASIDE", "DUPLICATES");
      lanes.forEach((lane, all) -> all.forEach(chain -> addChainRow(table, lane, chain)));
      output.print(table);
    }
    long gaps = missed.stream().filter(GapsCommand::isReportedAsLost).count();
    String line =
        "%s, %s, %s in %s"
            .formatted(
                Plural.of(gaps, "gap"),
                Plural.of(missed.size() - gaps, "suspect"),
                Plural.of(facts.chains().size(), "chain"),
                Plural.of(lanes.size(), "lane"));
    boolean certain = missed.isEmpty() && facts.lossDetectionCaveats().isEmpty();
    output.print(GroupGapSnapshot.COVERAGE_NOTICE);
    output.print(
        gaps > 0
            ? CommandOutput.Colour.RED
            : certain ? CommandOutput.Colour.GREEN : CommandOutput.Colour.YELLOW,
        line);
  }

  private void addGapRow(TextTable table, Gap gap) {
    boolean numbered = gap.cause() == Gap.Cause.UNKNOWN;
    String messages =
        gap.to() == 0 ? "(count unknown)" : "(up to " + Plural.of(gap.to(), "message") + ")";
    table.addRow(
        gap.state().name(),
        gap.lane(),
        gap.source(),
        numbered ? Long.toHexString(gap.epoch()) : "-",
        numbered ? formatRange(gap.from(), gap.to()) : messages,
        Spans.shown(Duration.between(gap.since(), clock.instant())),
        ReportedGaps.id(gap),
        gap.keys().isEmpty()
            ? "(unknown)"
            : gap.keys().stream().map(KeyNumbers::toString).collect(Collectors.joining(" ")));
  }

  private static void addChainRow(TextTable table, int lane, ChainState chain) {
    table.addRow(
        lane,
        chain.source(),
        Long.toHexString(chain.epoch()),
        formatRange(chain.extent().base(), chain.extent().watermark()),
        chain.counts().setAside().stream().mapToLong(range -> range.to() - range.from() + 1).sum(),
        chain.counts().duplicates());
  }

  private static String formatRange(long from, long to) {
    return from == to ? "" + from : from + ".." + to;
  }

  private Map<String, @Nullable Object> toJson(
      GroupGapSnapshot facts, boolean fine, List<RepairRequest> repairs) {
    List<Map<String, @Nullable Object>> all = new ArrayList<>();
    facts
        .chainsByLane()
        .forEach((lane, chains) -> chains.forEach(chain -> all.add(toJson(lane, chain))));
    return CommandOutput.fields(
        "topic",
        topic,
        "group",
        group,
        "fine",
        fine,
        "missing",
        facts.openGaps().stream().map(one -> toJson(one, facts)).toList(),
        "repairs",
        repairs.stream()
            .map(one -> CommandOutput.fields("source", one.source(), "command", one.command()))
            .toList(),
        "unchecked",
        output.uncheckedToJson(facts.lossDetectionCaveats()),
        "chains",
        all);
  }

  private static Map<String, @Nullable Object> toJson(int lane, ChainState chain) {
    return CommandOutput.fields(
        "lane",
        lane,
        "source",
        chain.source(),
        "epoch",
        Long.toHexString(chain.epoch()),
        "base",
        chain.extent().base(),
        "watermark",
        chain.extent().watermark(),
        "duplicates",
        chain.counts().duplicates());
  }

  private static Map<String, @Nullable Object> toJson(Gap gap, GroupGapSnapshot facts) {
    return CommandOutput.fields(
        "id",
        ReportedGaps.id(gap),
        "state",
        gap.state().name(),
        "lane",
        gap.lane(),
        "source",
        gap.source(),
        "epoch",
        Long.toHexString(gap.epoch()),
        "from",
        gap.from(),
        "to",
        gap.to(),
        "count",
        gap.to() - gap.from() + 1,
        "since",
        gap.since().toString(),
        "resentAt",
        facts.resentGaps().lastResentAt(gap).map(Instant::toString).orElse(null),
        "keys",
        gap.keys().stream()
            .map(key -> CommandOutput.fields("key", key.key(), "from", key.from(), "to", key.to()))
            .toList());
  }
}
