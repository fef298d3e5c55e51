// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.Bowline;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.access.StoreLoginOptions;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.ResendReport;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.ResendToGroup;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.message.engine.LostNumbers;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.RepairRequest;
import io.bowline.repair.engine.RequestedCopies;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Sender;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline repair} resends what a group has lost, without that group's database. */
@Command(
    name = "repair",
    description = "Resends lost messages to one group with an inbox, from the sender's database.",
    footer = {
      "",
      "Copy this command from the receiver's log, from bowline gaps or from the console. A second",
      "run doubles no effect. The gaps close by themselves when the group has finished the copies.",
      "Exit status 1 if it is refused, or not all lost messages are resent.",
      "JSON: topic, group, resent, keysWithNewerMessages[], unavailable[], dryRun.",
      "",
      "  bowline repair kafka://localhost:9092 jdbc:postgresql://db/shop orders billing \\",
      "      --source=shop --lost=19aa3c5e8d01f2:7:3-5 \\",
      "      --inbox-since=2026-03-01T12:00:00Z --expires=2026-03-11T09:00:00Z --checksum=27e77532"
    })
public final class RepairCommand extends Subcommand.BrokerCommand {
  @Mixin private final StoreLoginOptions storeLogin = new StoreLoginOptions();

  @Parameters(
      index = "1",
      paramLabel = "STORE",
      description = "The SQL database with the sender's outbox.")
  private String storeAddress = "";

  @Parameters(index = "2", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(index = "3", paramLabel = "GROUP", description = "The group that lacks them.")
  private String group = "";

  @Option(
      names = "--source",
      required = true,
      paramLabel = "SOURCE",
      description = "The producer that has sent them.")
  private String source = "";

  @Option(
      names = "--lost",
      required = true,
      split = ",",
      paramLabel = "NUMBERS",
      description = "Lost numbers, as EPOCH:LANE:FROM-TO.")
  private List<String> lost = new ArrayList<>();

  @Option(
      names = "--inbox-since",
      required = true,
      paramLabel = "TIME",
      description = "Since when the group's inbox has every row. Older messages are refused.")
  private TypedTime inboxSince = TypedTime.parseArgument("now");

  @Option(
      names = "--expires",
      required = true,
      paramLabel = "TIME",
      description = "From when this command is refused, since the inbox forgets.")
  private TypedTime expires = TypedTime.parseArgument("now");

  @Option(
      names = "--checksum",
      required = true,
      paramLabel = "HEX",
      description = "Shows that the topic, the group and the source are as they were printed.")
  private String checksum = "";

  @Option(
      names = "--partial",
      description = "Resends the others if some messages are not kept, or are too old.")
  private boolean isPartial;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  private final Terminal terminal;

  public RepairCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    RepairRequest request =
        new RepairRequest(
            topic,
            group,
            source,
            lost.stream().map(RepairCommand::parseNumbers).toList(),
            WrongUsage.wrapIllegalArgument(inboxSince::requireZone),
            WrongUsage.wrapIllegalArgument(expires::requireZone));
    if (!request.checksum().equals(checksum)) {
      throw new RepairRefused(
          "This command was printed for another topic, group or source, so nothing is resent. Copy"
              + " it again unchanged. For another group, ask its team for the one that bowline gaps"
              + " prints");
    }
    try (StoreConnector store =
        storeLogin.createConnector(storeAddress, terminal, brokerOptions.timeout())) {
      return resend(
          request, JdbcRepair.findSenders(store.pooledDatabase("kept sent messages"), topic));
    }
  }

  private static LostNumbers parseNumbers(String text) {
    return LostNumbers.parse(text.strip())
        .orElseThrow(() ->
            new WrongUsage(
                "--lost has '%s', which is not EPOCH:LANE:FROM-TO. Copy the whole command again"
                    .formatted(text)));
  }

  private int resend(RepairRequest request, List<Sender> senders) {
    RequestedCopies copies = RequestedCopies.find(request, senders);
    ResendSelection selection = copies.toSelection();
    List<String> unavailable = copies.describeUnavailable();
    if (!unavailable.isEmpty() && (!isPartial || selection.size() == 0)) {
      throw new RepairRefused(
          String.join(" ", unavailable)
              + " Nothing is resent. "
              + (selection.size() == 0
                  ? "See \"Without sent copies\" in docs/operation/runbooks.md"
                  : "To resend the others, add --partial"));
    }
    try (Bowline bowline = brokerOptions.connect()) {
      ResendToGroup change = new ResendToGroup(bowline, topic, group);
      change.requireBroker(selection.senders(), null);
      boolean isSent =
          new ResendReport(output, changeOptions, change)
              .print(
                  change.apply(selection, changeOptions.operator()),
                  CommandOutput.fields("unavailable", unavailable));
      unavailable.forEach(output::printToStderr);
      return ExitStatus.of(isSent && unavailable.isEmpty());
    }
  }
}
