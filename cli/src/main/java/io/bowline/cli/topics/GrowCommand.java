// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.engine.ChangeLog;
import io.bowline.engine.Durations;
import io.bowline.engine.Plural;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline grow}: gives a topic more lanes while it is in use. */
@Command(
    name = "grow",
    description = {
      "Gives a Kafka topic more lanes while it is in use, and keeps the order of each key.",
      "New lanes do not drain what is stored: they wait until the old ones have caught up."
    },
    footer = {
      "",
      "Upgrade all consumers and relays of the topic first. If it is interrupted, repeat it.",
      "",
      "  bowline grow kafka://localhost:9092 beans.deduct --lanes 16 --dry-run"
    })
public final class GrowCommand extends Subcommand.BrokerCommand {
  /** The plan warns of a group with at least this many unhandled messages. */
  private static final long LARGE_BACKLOG_MESSAGES = 1_000;

  private final Terminal terminal;

  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Option(
      names = "--lanes",
      paramLabel = "N",
      required = true,
      description = "The new number of lanes: a multiple of the present one.")
  private int newLaneCount;

  @Option(
      names = "--settle",
      paramLabel = "TIME",
      description = "How long producers get to move; 2m by default. They check every 30s.")
  private @Nullable Duration producerSwitchTime;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  private Growth.@Nullable State lastShownState;

  public GrowCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    try (Bowline bowline = brokerOptions.connect()) {
      BrokerAdmin admin = bowline.admin();
      Growth planned = admin.planGrowth(topic, newLaneCount);
      Growable broker = admin.growable().orElseThrow();
      Duration wait = producerSwitchTime == null ? broker.settleTime() : producerSwitchTime;
      boolean needed = planned.state() != Growth.State.DONE;
      if (needed && wait.compareTo(broker.settleTime()) < 0) {
        output.printToStderr(
            "A producer that does not move within %s can be overtaken by its successor."
                .formatted(Durations.format(wait)));
      }
      if (planned.state() == Growth.State.PLANNED) {
        warnOfLargeBacklogs(admin, planned);
      }
      Growth result =
          needed && !changeOptions.isDryRun() ? growTopic(admin, planned, wait) : planned;
      output.printResult(toJson(result, needed), () -> output.print(describeResult(planned, wait)));
      return ExitStatus.OK;
    }
  }

  private void warnOfLargeBacklogs(BrokerAdmin admin, Growth planned) {
    try {
      for (String group : admin.groups(topic)) {
        long messages = admin.backlog(topic, group).messages();
        if (messages >= LARGE_BACKLOG_MESSAGES) {
          output.printToStderr(
              "Group %s has a backlog of %s messages. Members that get the new lanes idle until it is handled. Add members now, up to %s in all, and grow after the backlog."
                  .formatted(group, messages, planned.from()));
        }
      }
    } catch (TransportException unknown) {
      output.printToStderr(
          "New lanes wait for a group's backlog, which could not be checked: "
              + unknown.getMessage());
    }
  }

  private Growth growTopic(BrokerAdmin admin, Growth planned, Duration wait) {
    ChangeLog.logOperatorAction(
        changeOptions.operatorName(),
        Instant.now(),
        "grows topic %s from %s to %s lanes".formatted(topic, planned.from(), planned.to()));
    CommandStopSignal stop =
        CommandStopSignal.interruptOnCtrlC(Thread.currentThread(), Duration.ZERO);
    try (stop;
        ProgressLine line = new ProgressLine(terminal, output)) {
      return admin.grow(
          topic, newLaneCount, wait, (growth, left) -> showProgress(line, growth, wait, left));
    }
  }

  private void showProgress(ProgressLine line, Growth growth, Duration wait, Duration timeLeft) {
    if (growth.state() != lastShownState && !output.isJson()) {
      lastShownState = growth.state();
      line.erase();
      if (lastShownState == Growth.State.PLANNED) {
        output.print("Creating lanes %s to %s".formatted(growth.from(), growth.to() - 1));
      } else if (lastShownState == Growth.State.MOVING) {
        output.print(
            "Waiting %s for producers to move. If this is interrupted, repeat the command"
                .formatted(Durations.format(wait)));
      }
    }
    if (growth.state() == Growth.State.MOVING) {
      line.show("Seconds waited:", wait.minus(timeLeft).toSeconds(), wait.toSeconds());
    }
  }

  private String describeResult(Growth planned, Duration wait) {
    if (planned.state() == Growth.State.DONE) {
      return "Topic %s has %s already".formatted(topic, Plural.of(newLaneCount, "lane"));
    }
    String what = "from %s to %s lanes".formatted(planned.from(), planned.to());
    String would =
        planned.state() == Growth.State.MOVING ? "would finish its growth" : "would grow";
    return changeOptions.isDryRun()
        ? "Topic %s %s %s in about %s; nothing was changed"
            .formatted(topic, would, what, Durations.format(wait))
        : "Topic %s has grown %s. In each group, a new lane starts when the older messages of its"
                .formatted(topic, what)
            + " keys are finished";
  }

  private Map<String, @Nullable Object> toJson(Growth growth, boolean wasGrowthNeeded) {
    return CommandOutput.fields(
        "topic", topic,
        "from", growth.from(),
        "to", growth.to(),
        "state", growth.state().name(),
        "dryRun", changeOptions.isDryRun(),
        "changed", wasGrowthNeeded && !changeOptions.isDryRun());
  }
}
