// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.cli.access.CloseableStoreOptions;
import io.bowline.cli.command.CommandGroup;
import io.bowline.cli.console.ConsoleCommand;
import io.bowline.cli.find.FindCommand;
import io.bowline.cli.gaps.GapDismissCommand;
import io.bowline.cli.gaps.GapResendCommand;
import io.bowline.cli.gaps.GapsCommand;
import io.bowline.cli.gaps.MessageDismissCommand;
import io.bowline.cli.gaps.RepairCommand;
import io.bowline.cli.letters.DeadLetterCorrectCommand;
import io.bowline.cli.letters.DeadLetterDiscardCommand;
import io.bowline.cli.letters.DeadLetterListCommand;
import io.bowline.cli.letters.DeadLetterReplayCommand;
import io.bowline.cli.letters.DeadLetterShowCommand;
import io.bowline.cli.letters.DeadLetterSummaryCommand;
import io.bowline.cli.move.MoveCommand;
import io.bowline.cli.outbox.OutboxChangeCommand;
import io.bowline.cli.outbox.OutboxListCommand;
import io.bowline.cli.outbox.OutboxParkCommand;
import io.bowline.cli.outbox.OutboxResendCommand;
import io.bowline.cli.outbox.OutboxRetryCommand;
import io.bowline.cli.outbox.OutboxShowCommand;
import io.bowline.cli.outbox.ScheduledChangeCommand;
import io.bowline.cli.outbox.ScheduledListCommand;
import io.bowline.cli.pause.GroupPauseCommand;
import io.bowline.cli.prove.ProveCommand;
import io.bowline.cli.reconcile.ReconcileCommand;
import io.bowline.cli.retries.RetriesEditCommand;
import io.bowline.cli.retries.RetriesListCommand;
import io.bowline.cli.retries.RetriesRetryCommand;
import io.bowline.cli.retries.RetriesShowCommand;
import io.bowline.cli.retries.RetriesSkipCommand;
import io.bowline.cli.retries.RetriesSummaryCommand;
import io.bowline.cli.tables.RemoveGroupCommand;
import io.bowline.cli.tables.RemoveSentCommand;
import io.bowline.cli.tables.TablesGrantsCommand;
import io.bowline.cli.tables.TablesListCommand;
import io.bowline.cli.terminal.CliLogging;
import io.bowline.cli.terminal.CommandExceptionHandler;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.Spans;
import io.bowline.cli.text.TypedTime;
import io.bowline.cli.topics.AuditCommand;
import io.bowline.cli.topics.BacklogCommand;
import io.bowline.cli.topics.EnsureCommand;
import io.bowline.cli.topics.GrowCommand;
import io.bowline.cli.topics.SendCommand;
import io.bowline.cli.topics.TailCommand;
import io.bowline.cli.topics.TopicsCommand;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The program {@code bowline}, described in {@code docs/reference/command-line.md}. */
@Command(
    name = "bowline",
    description = "Inspects brokers and stores, and corrects what can be corrected from here.",
    mixinStandardHelpOptions = true,
    versionProvider = ManifestVersionProvider.class,
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Addresses: kafka://host:9092, rabbitmq://user@host:5672/vhost,"
          + " rocketmq://proxy:8081?namesrv=host:9876",
      "Passwords: BOWLINE_PASSWORD or --password-file; for stores BOWLINE_STORE_PASSWORD.",
      "Further transports and JDBC drivers: name their jars in BOWLINE_CLASSPATH.",
      "",
      "Exit status: 0 correct, 1 problems found, 2 wrong arguments, 3 broker or store not reached,",
      "             4 inconclusive.",
      "",
      "Example:       bowline audit kafka://localhost:9092 beans.deduct",
      "Help:          bowline help COMMAND"
    })
public final class Main implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  private Main() {}

  /** Runs the command, and ends this process with its exit status. */
  public static void main(String[] args) {
    Terminal terminal = Terminal.system();
    CliLogging.redirect(terminal);
    System.exit(run(terminal, args));
  }

  /** Runs the command, and returns its exit status. */
  static int run(Terminal terminal, String... args) {
    terminal.secrets().addSecretsInArguments(List.of(args));
    CommandLine program = commandLine(terminal, args);
    List<String> words;
    try {
      words = ArgumentPreprocessor.expandAtFiles(program, args);
    } catch (CommandLine.ParameterException unreadable) {
      int status =
          new CommandExceptionHandler(terminal.secrets()).handleParseException(unreadable, args);
      terminal.err().flush();
      return status;
    }
    terminal.secrets().addSecretsInArguments(words);
    int status = program.execute(words.toArray(String[]::new));
    if (terminal.out().checkError()) {
      terminal
          .err()
          .println("bowline: the output is incomplete: its pipe is closed, or its disk is full");
      status = status == ExitStatus.OK ? ExitStatus.PROBLEMS_FOUND : status;
    }
    terminal.err().flush();
    return status;
  }

  /**
   * Builds the parser with the commands that these arguments can reach. Picocli reads the options
   * of a command by reflection, which for all commands would take most of a short run.
   */
  static CommandLine commandLine(Terminal terminal, String... args) {
    CommandLine all = new CommandLine(new Main());
    Map<String, Supplier<Object>> commands = commands(terminal);
    if (args.length > 0 && commands.containsKey(args[0])) {
      all.addSubcommand(commands.get(args[0]).get());
    } else if (args.length != 1 || !List.of("--version", "-V").contains(args[0])) {
      commands.values().forEach(command -> all.addSubcommand(command.get()));
      all.addSubcommand(new AutoComplete.GenerateCompletion());
      all.addSubcommand(new CommandLine.HelpCommand());
    }
    CommandExceptionHandler failures = new CommandExceptionHandler(terminal.secrets());
    return all.setOut(terminal.out())
        .setErr(terminal.err())
        .registerConverter(Duration.class, Spans::parse)
        .registerConverter(TypedTime.class, TypedTime::parseArgument)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setUsageHelpWidth(100)
        .setExpandAtFiles(false)
        .setExecutionStrategy(parsed -> {
          ArgumentPreprocessor.requireValidEncoding(parsed);
          return ExtraJarLoader.runWithExtraJars(
              terminal, all, () -> executeAndCloseStores(parsed));
        })
        .setParameterExceptionHandler(failures)
        .setExecutionExceptionHandler(failures);
  }

  /** The commands by name, in the order of the help. */
  private static Map<String, Supplier<Object>> commands(Terminal terminal) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("audit", () -> new AuditCommand(terminal));
    commands.put(
        "prove",
        () ->
            new ProveCommand(
                terminal, ChildMain.class, status -> Runtime.getRuntime().halt(status)));
    commands.put("ensure", () -> new EnsureCommand(terminal));
    commands.put("grow", () -> new GrowCommand(terminal));
    commands.put("move", () -> new MoveCommand(terminal));
    commands.put("pause", () -> new GroupPauseCommand.PauseCommand(terminal));
    commands.put("resume", () -> new GroupPauseCommand.ResumeCommand(terminal));
    commands.put("topics", () -> new TopicsCommand(terminal));
    commands.put("backlog", () -> new BacklogCommand(terminal));
    commands.put("find", () -> new FindCommand(terminal));
    commands.put("console", () -> new ConsoleCommand(terminal));
    commands.put("reconcile", () -> new ReconcileCommand(terminal));
    commands.put("repair", () -> new RepairCommand(terminal));
    commands.put("gaps", () -> new GapsCommand(terminal));
    commands.put("gap", () -> gapCommands(terminal));
    commands.put("dead-letters", () -> deadLetterCommands(terminal));
    commands.put("outbox", () -> outboxCommands(terminal));
    commands.put("retries", () -> retriesCommands(terminal));
    commands.put("tables", () -> tablesCommands(terminal));
    commands.put("send", () -> new SendCommand(terminal));
    commands.put("tail", () -> new TailCommand(terminal));
    return commands;
  }

  /** Runs a command, and closes the stores that it has opened. */
  private static int executeAndCloseStores(CommandLine.ParseResult parsed) {
    try {
      return new CommandLine.RunLast().execute(parsed);
    } finally {
      for (CommandLine command : parsed.asCommandLineList()) {
        for (Object mixin : command.getMixins().values()) {
          if (mixin instanceof CloseableStoreOptions stores) {
            stores.close();
          }
        }
      }
    }
  }

  private static CommandLine gapCommands(Terminal terminal) {
    return CommandGroup.of(
        "gap",
        "Resends or dismisses the lost messages that gaps lists.",
        List.of(
            new GapResendCommand(terminal),
            new GapDismissCommand(terminal),
            new MessageDismissCommand(terminal)));
  }

  private static CommandLine deadLetterCommands(Terminal terminal) {
    return CommandGroup.of(
        "dead-letters",
        "Summarises, lists and shows the dead letters of a group; replays, corrects or discards"
            + " them.",
        List.of(
            new DeadLetterSummaryCommand(terminal),
            new DeadLetterListCommand(terminal),
            new DeadLetterShowCommand(terminal),
            new DeadLetterReplayCommand(terminal),
            new DeadLetterCorrectCommand(terminal),
            new DeadLetterDiscardCommand(terminal)),
        "",
        "All read from the position of group GROUP.replay. On RabbitMQ and RocketMQ that group"
            + " must",
        "exist: create it together with the dead-letter topic (bowline ensure).",
        "On RabbitMQ without management in the address, a look writes the letters back.");
  }

  private static CommandLine retriesCommands(Terminal terminal) {
    return CommandGroup.of(
        "retries",
        "Shows what waits in a retry store; retries keys, and skips or edits their messages.",
        List.of(
            new RetriesSummaryCommand(terminal),
            new RetriesListCommand(terminal),
            new RetriesShowCommand(terminal),
            new RetriesRetryCommand(terminal),
            new RetriesSkipCommand(terminal),
            new RetriesEditCommand(terminal)),
        "",
        "Changes affect one group; a running member takes them up within about a second.");
  }

  private static CommandLine tablesCommands(Terminal terminal) {
    return CommandGroup.of(
        "tables",
        "Shows the sizes and grants of the tables, and removes rows that no store purges.",
        List.of(
            new TablesListCommand(terminal),
            new TablesGrantsCommand(terminal),
            new RemoveGroupCommand(terminal),
            new RemoveSentCommand(terminal)));
  }

  private static CommandLine outboxCommands(Terminal terminal) {
    return CommandGroup.of(
        "outbox",
        "Lists what waits in an outbox, parks and retries keys, and changes or resends messages.",
        List.of(
            new OutboxListCommand(terminal),
            new OutboxShowCommand(terminal),
            new OutboxRetryCommand(terminal),
            new OutboxChangeCommand.CorrectCommand(terminal),
            new OutboxChangeCommand.DropCommand(terminal),
            new OutboxParkCommand(terminal),
            new OutboxResendCommand(terminal),
            new ScheduledListCommand(terminal),
            new ScheduledChangeCommand.RescheduleCommand(terminal),
            new ScheduledChangeCommand.CancelCommand(terminal)));
  }

  @Override
  public void run() {
    throw new WrongUsage("Name a command: " + CommandGroup.describeSubcommands(spec));
  }
}
