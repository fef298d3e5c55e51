// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.cli.command.ReasonOption;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.jdbc.engine.repair.MessageDismissals;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * {@code bowline gap dismiss-messages} accepts the loss of messages, which need not be in a gap.
 */
@Command(
    name = "dismiss-messages",
    description = "Accepts the loss of messages that a reconciliation has reported.",
    footer = {
      "",
      "--all takes those that the service has found lost, except dead letters.",
      "No reconciliation reports or resends them again. The gauge of missing messages follows",
      "at the service's next check.",
      "JSON: topic, group, dryRun, ids[].",
      "",
      "  bowline gap dismiss-messages jdbc:postgresql://db/shop orders billing \\",
      "      --id order-17 --reason 'billed by hand'"
    })
public final class MessageDismissCommand extends GapCommand {
  @Mixin private final ReasonOption reasonOption = new ReasonOption();

  public MessageDismissCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    String reason = reasonOption.require();
    MessageDismissals dismissals =
        new MessageDismissals(store.database("reconciliation"), topic, group);
    List<String> ids = selectedIds().isEmpty() ? dismissals.findLostIds() : selectedIds();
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
