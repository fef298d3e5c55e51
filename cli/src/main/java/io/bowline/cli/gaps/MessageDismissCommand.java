// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.jdbc.engine.repair.MessageDismissals;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code bowline gap dismiss-messages} accepts the loss of messages, which need not be in a gap.
 */
@Command(
    name = "dismiss-messages",
    description = "Accepts the loss of messages that a reconciliation has reported.",
    footer = {
      "",
      "No reconciliation reports or resends them again. The gauge of missing messages follows at"
          + " the",
      "service's next check.",
      "JSON: topic, group, dryRun, ids[].",
      "",
      "  bowline gap dismiss-messages jdbc:postgresql://db/shop orders billing \\",
      "      --id order-17 --reason 'billed by hand'"
    })
public final class MessageDismissCommand extends Subcommand.StoreCommand {
  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(index = "2", paramLabel = "GROUP", description = "The group that reads it.")
  private String group = "";

  @ArgGroup(multiplicity = "1")
  private MessageSelection selection = new MessageSelection();

  @Option(
      names = "--reason",
      required = true,
      paramLabel = "TEXT",
      description = "Why, for the log.")
  private String reason = "";

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  /** The options that select messages, of which exactly one must be given. */
  private static final class MessageSelection {
    @Option(
        names = "--all",
        required = true,
        description = "All that the service has found lost, except dead letters.")
    private boolean all;

    @Option(
        names = "--id",
        required = true,
        paramLabel = "ID",
        description = "The message with this id; may be repeated.")
    private List<String> ids = new ArrayList<>();
  }

  public MessageDismissCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    if (reason.isBlank()) {
      throw new WrongUsage("--reason must not be empty");
    }
    MessageDismissals dismissals =
        new MessageDismissals(store.database("reconciliation"), topic, group);
    List<String> ids = selection.all ? dismissals.findLostIds() : selection.ids;
    if (!changeOptions.isDryRun() && !ids.isEmpty()) {
      dismissals.dismissMessages(ids);
      changeOptions
          .operator()
          .log(
              "dismissed the messages %s of group %s of topic %s: %s"
                  .formatted(
                      LogSafeText.formatList(ids), group, topic, LogSafeText.formatText(reason)));
    }
    output.printResult(
        CommandOutput.fields(
            "topic", topic, "group", group, "dryRun", changeOptions.isDryRun(), "ids", ids),
        () -> {
          ids.forEach(id ->
              output.print(
                  "Message %s %s dismissed".formatted(id, changeOptions.verbIsOrWouldBe())));
          output.print(Plural.of(ids.size(), "message"));
        });
    return ExitStatus.OK;
  }
}
