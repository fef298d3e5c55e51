// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.Terminal;
import io.bowline.engine.Plural;
import io.bowline.transport.Backlog;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline backlog}: shows how many messages of a topic its groups have not acknowledged. */
@Command(
    name = "backlog",
    description = {
      "Counts the messages of a topic that groups have not acknowledged.",
      "Changes nothing."
    },
    footer = {
      "",
      "QUALITY: EXACT is the number; AT_MOST and AT_LEAST are bounds; ESTIMATE is neither.",
      "Without GROUP, RabbitMQ needs management= in the address, and Kafka lists groups with"
          + " commits.",
      "JSON: at, topic, groups[] with group, messages, quality, lanes by number, ageSeconds",
      "or null, changePerSecond or null, heldBack or null; unchecked[] with what, why.",
      "With --most and --watch, a count that fails makes the exit status 3, unless one was too"
          + " high.",
      "",
      "  bowline backlog kafka://localhost:9092 beans.deduct",
      "  bowline backlog kafka://localhost:9092 beans.deduct bean-service audit-log --watch",
      "  bowline backlog kafka://localhost:9092 beans.deduct bean-service --most 1000 || page-me"
    })
public final class BacklogCommand extends Subcommand.BrokerCommand {
  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(
      index = "2..*",
      arity = "0..*",
      paramLabel = "GROUP",
      description = "The groups that read it; all that the broker lists by default.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--watch",
      arity = "0..1",
      fallbackValue = "2s",
      paramLabel = "SPAN",
      description = "Repeats every 2 s, or every SPAN, until Ctrl-C, and shows the change.")
  private @Nullable Duration watchInterval;

  @Option(names = "--lanes", description = "Also shows each lane, where the broker counts them.")
  private boolean showLanes;

  @Option(
      names = "--most",
      paramLabel = "N",
      description = "Exit status 1 if a group has more than N messages left.")
  private @Nullable Long maxAllowedBacklog;

  public BacklogCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    try (Bowline bowline = brokerOptions.connect()) {
      groups.forEach(group -> requireKnownGroup(bowline, group));
      if (groups.isEmpty()) {
        groups = listGroups(bowline);
      }
      BacklogTable table = new BacklogTable(output, showLanes);
      List<Backlog> first = readBacklogs(bowline);
      table.show(first, findUncertainCounts(first), Duration.ZERO, watchInterval != null);
      return watchInterval == null
          ? ExitStatus.of(isWithinLimit(first))
          : watchBacklogs(bowline, table, watchInterval, isWithinLimit(first));
    }
  }

  private List<String> listGroups(Bowline bowline) {
    List<String> all = bowline.admin().groups(topic);
    if (all.isEmpty()) {
      throw new TransportException(
          Verdict.REFUSED,
          "The broker lists no group of topic %s: check the name".formatted(topic));
    }
    return all;
  }

  private void requireKnownGroup(Bowline bowline, String group) {
    if (!bowline.admin().knowsGroup(topic, group)) {
      throw new TransportException(
          Verdict.REFUSED,
          "Group %s of topic %s has no members and no committed offsets: check the name. A new group starts with the oldest message"
              .formatted(group, topic));
    }
  }

  private int watchBacklogs(
      Bowline bowline, BacklogTable table, Duration interval, boolean wasFirstWithinLimit) {
    boolean within = wasFirstWithinLimit;
    boolean allCounted = true;
    long before = System.nanoTime();
    try (CommandStopSignal stop = CommandStopSignal.listenForCtrlC()) {
      while (!output.hasWriteFailed() && !stop.awaitRequest(interval)) {
        try {
          List<Backlog> next = readBacklogs(bowline);
          long now = System.nanoTime();
          table.show(next, findUncertainCounts(next), Duration.ofNanos(now - before), true);
          before = now;
          within &= isWithinLimit(next);
        } catch (TransportException passing) {
          output.printToStderr(String.valueOf(passing.getMessage()));
          table.onOtherOutput();
          allCounted = false;
        }
      }
    }
    return within && maxAllowedBacklog != null && !allCounted
        ? ExitStatus.UNREACHABLE
        : ExitStatus.of(within);
  }

  /**
   * Returns a caveat for each backlog whose count is too uncertain. A lower bound or an estimate
   * cannot show that a backlog is empty, or within a limit.
   */
  private List<SkippedCheck> findUncertainCounts(List<Backlog> all) {
    long bound = maxAllowedBacklog == null ? 0 : maxAllowedBacklog;
    List<SkippedCheck> open = new ArrayList<>();
    for (Backlog backlog : all) {
      String what =
          "whether group %s has more than %s"
              .formatted(backlog.group(), Plural.of(bound, "message"));
      if (backlog.messages() <= bound && backlog.quality() == Backlog.Quality.AT_LEAST) {
        open.add(new SkippedCheck(what, "the broker does not count those that members hold"));
      } else if (backlog.messages() <= bound && backlog.quality() == Backlog.Quality.ESTIMATE) {
        open.add(new SkippedCheck(what, "the broker only estimates their number"));
      }
    }
    return open;
  }

  private List<Backlog> readBacklogs(Bowline bowline) {
    return groups.stream().map(group -> bowline.admin().backlogWithAge(topic, group)).toList();
  }

  private boolean isWithinLimit(List<Backlog> all) {
    Long bound = maxAllowedBacklog;
    return bound == null || all.stream().allMatch(backlog -> backlog.messages() <= bound);
  }
}
