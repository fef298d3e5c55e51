// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.Bowline;
import io.bowline.cli.access.MultiStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.ChangeLog;
import io.bowline.engine.Names;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code bowline console} serves a web page with backlogs, dead letters, keys, outboxes, gaps and
 * the audit.
 */
@Command(
    name = "console",
    description = {
      "Serves a web page with a search, backlogs, dead letters, keys, outboxes, gaps and the"
          + " audit.",
      "Prints its link, and runs until Ctrl-C. Changes nothing without --allow-changes."
    },
    footer = {
      "",
      "By default it listens on 127.0.0.1, and the link has a token: treat it as a password.",
      "From another machine, forward a port: ssh -L 9000:127.0.0.1:8080 HOST.",
      "For a team, put it behind an authenticating proxy; /health then needs no login.",
      "JSON: link.",
      "",
      "  bowline console kafka://localhost:9092 --store jdbc:postgresql://db/beans --allow-changes"
    })
public final class ConsoleCommand extends Subcommand.BrokerCommand {

  /** How long running changes may take to end after Ctrl-C: 1 min. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(1);

  @Parameters(
      index = "1..*",
      paramLabel = "TOPIC",
      description = "The topics to show; all that the broker lists by default.")
  private List<String> topics = new ArrayList<>();

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "A group that the broker does not list; may be repeated.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--dead-letters",
      paramLabel = "TOPIC",
      description = "A dead-letter topic that is not found otherwise; may be repeated.")
  private List<String> deadLetterTopics = new ArrayList<>();

  @Mixin private final MultiStoreOptions stores = new MultiStoreOptions();

  @Option(
      names = "--key-sequences",
      paramLabel = "SOURCE",
      description = "Proposed as the source of an outbox's key numbers.")
  private String proposedKeySequenceSource = "";

  @Option(
      names = "--allow-changes",
      description = "Offers changes, each with a dry run and a confirmation.")
  private boolean allowChanges;

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "Your name for the log of changes; the user of this process by default.")
  private @Nullable String operatorName;

  @Mixin private final ConsoleListenOptions listenOptions = new ConsoleListenOptions();

  @Option(
      names = "--every",
      paramLabel = "SPAN",
      defaultValue = "5s",
      description = "The pause between two counts of the backlogs, ${DEFAULT-VALUE} by default.")
  private Duration backlogCountInterval = Duration.ofSeconds(5);

  private final Terminal terminal;

  public ConsoleCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    Function<ConsoleSettings, Console> starter =
        listenOptions.consoleStarter(operatorName, terminal.secrets());
    ConsoleSettings settings = WrongUsage.wrapIllegalArgument(this::buildSettings);
    try (CommandStopSignal stop = CommandStopSignal.listenForCtrlC(SHUTDOWN_TIMEOUT);
        Console console = WrongUsage.wrapIllegalArgument(() -> starter.apply(settings))) {
      output.printToStderr(
          "The console is %s. Open this link, and end it with Ctrl-C."
              .formatted(allowChanges ? "allowed to make changes" : "read-only"));
      if (output.isJson()) {
        output.printJsonLine(CommandOutput.fields("link", console.link()));
      } else {
        // The link is printed without masking secrets: a password that equals a part of it
        // would make it unusable.
        terminal.out().println(console.link());
      }
      terminal.out().flush();
      while (!stop.awaitRequest(Duration.ofDays(1))) {
        // The console runs on its own threads.
      }
      Thread.interrupted(); // clears the flag, so that closing waits for running changes
    }
    return ExitStatus.OK;
  }

  private ConsoleSettings buildSettings() {
    if (backlogCountInterval.toMillis() < 100) {
      throw new WrongUsage("--every must be at least 100ms");
    }
    if (!allowChanges && (operatorName != null || !proposedKeySequenceSource.isEmpty())) {
      throw new WrongUsage("--by and --key-sequences need --allow-changes");
    }
    topics.forEach(topic -> Names.required("topic", topic));
    deadLetterTopics.forEach(topic -> Names.required("dead-letter topic", topic));
    groups.forEach(group -> Names.required("group", group));
    int port = listenOptions.port();
    String operator =
        operatorName == null
            ? ChangeLog.processUser()
            : Names.required("name of the operator", operatorName);
    List<StoreConnector> logins = stores.createConnectors(terminal, brokerOptions.timeout());
    return new ConsoleSettings(
        brokerOptions.address(),
        connectNowOrLater(),
        List.copyOf(logins),
        new ConsoleSettings.Named(topics, groups, deadLetterTopics, proposedKeySequenceSource),
        port,
        backlogCountInterval,
        Optional.of(operator).filter(_ -> allowChanges),
        terminal.secrets()::hideIn);
  }

  /**
   * Connects now, so that a wrong address ends the command. An unreachable broker does not end it:
   * the returned supplier then tries again.
   */
  private Supplier<Bowline> connectNowOrLater() {
    try {
      Bowline connected = brokerOptions.connect();
      return () -> connected;
    } catch (Unreachable away) {
      output.printToStderr(String.valueOf(away.getMessage()));
      output.printToStderr("The console keeps trying to connect.");
      return brokerOptions::connect;
    }
  }
}
