// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.Bowline;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline ensure}: creates a topic with its groups and dead-letter topic. */
@Command(
    name = "ensure",
    description = {
      "Creates a topic with its groups and its dead-letter topic, unless they exist.",
      "What exists is never changed or deleted. Differences are reported with both values."
    },
    footer = {
      "",
      "Exit status 1 if something differs; with --dry-run also if something is missing.",
      "",
      "  bowline ensure kafka://localhost:9092 beans.deduct --lanes 8 --dry-run",
      "  bowline ensure rabbitmq://localhost beans.deduct --lanes 8 --group bean-service \\",
      "      --dead-letters beans.dead"
    })
public final class EnsureCommand extends Subcommand.BrokerCommand {
  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Option(
      names = "--lanes",
      paramLabel = "N",
      defaultValue = "" + TopicSpec.DEFAULT_LANES,
      description = "The number of lanes, ${DEFAULT-VALUE} by default.")
  private int lanes;

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "A group that receives everything sent from now on; may be repeated.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--dead-letters",
      paramLabel = "TOPIC",
      description = "The dead-letter topic, created with a group GROUP.replay for each group.")
  private @Nullable String deadLetterTopic;

  @Option(names = "--dry-run", description = "Creates nothing, and shows what would be created.")
  private boolean dryRun;

  public EnsureCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    TopicSpec wanted = WrongUsage.wrapIllegalArgument(this::requestedSpec);
    try (Bowline bowline = brokerOptions.connect()) {
      BrokerAdmin admin = bowline.admin();
      Provisioning provisioning = dryRun ? admin.plan(wanted) : admin.ensure(wanted);
      if (output.isJson()) {
        output.printJsonDocument(toJson(provisioning));
      } else {
        provisioning.parts().forEach(this::printPart);
        output.print(describeCounts(provisioning));
      }
      return ExitStatus.of(provisioning.isAsAsked());
    }
  }

  private TopicSpec requestedSpec() {
    TopicSpec wanted = TopicSpec.of(topic).lanes(lanes).groups(groups.toArray(String[]::new));
    return deadLetterTopic == null ? wanted : wanted.deadLetters(deadLetterTopic);
  }

  private void printPart(Part part) {
    CommandOutput.Colour colour =
        switch (part.state()) {
          case MADE, PRESENT -> CommandOutput.Colour.GREEN;
          case MISSING, UNREAD -> CommandOutput.Colour.YELLOW;
          case DIFFERENT -> CommandOutput.Colour.RED;
        };
    output.printWithColouredFirstWord(colour, part.toString());
  }

  private static String describeCounts(Provisioning provisioning) {
    String counted =
        List.of(State.values()).stream()
            .filter(state -> !provisioning.parts(state).isEmpty())
            .map(state -> provisioning.parts(state).size() + " " + describeState(state))
            .collect(Collectors.joining(", "));
    return provisioning.topic() + ": " + counted;
  }

  private static String describeState(State state) {
    return switch (state) {
      case MISSING -> "missing";
      case MADE -> "made";
      case PRESENT -> "as it should be";
      case DIFFERENT -> "different, not changed";
      case UNREAD -> "not readable";
    };
  }

  private Map<String, @Nullable Object> toJson(Provisioning provisioning) {
    return CommandOutput.fields(
        "topic",
        provisioning.topic(),
        "lanes",
        provisioning.lanes(),
        "dryRun",
        dryRun,
        "asAsked",
        provisioning.isAsAsked(),
        "parts",
        provisioning.parts().stream()
            .map(part ->
                CommandOutput.fields(
                    "what", part.what(),
                    "state", part.state().name(),
                    "wanted", part.wanted(),
                    "found", part.found()))
            .toList());
  }
}
