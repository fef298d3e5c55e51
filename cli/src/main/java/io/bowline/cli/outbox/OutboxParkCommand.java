// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.outbox.OutboxStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code bowline outbox park} stops sending the messages of a key, until it is retried by its
 * token.
 */
@Command(
    name = "park",
    description = "Stops sending the messages of a key, until it is retried by its token.",
    footer = {
      "",
      "Messages that a relay has already read are still sent. Exit status 1 if it was parked"
          + " before.",
      "JSON: outbox, topic, key, parked, token; dryRun.",
      "",
      "  bowline outbox park jdbc:postgresql://db/beans --store-user me trades beans user-7 \\",
      "      --reason 'the account is under repair'"
    })
public final class OutboxParkCommand extends OutboxCommand {
  @Parameters(index = "2", paramLabel = "TOPIC", description = "The topic of its messages.")
  private String topic = "";

  @Parameters(index = "3", paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Option(
      names = "--reason",
      required = true,
      paramLabel = "TEXT",
      description = "Who parks it and why; shown by list.")
  private String reason = "";

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  public OutboxParkCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    if (topic.isBlank() || reason.isBlank()) {
      throw new WrongUsage("The topic and the reason must not be empty");
    }
    OutboxStore outbox = namedOutbox().store();
    Outboxes outboxes = store.outboxes();
    String token = outboxes.parkedKeyToken(storedName(), topic, key);
    boolean parked =
        changeOptions.isDryRun()
            ? outbox.findParked(token).isEmpty()
            : outboxes.park(storedName(), topic, key, reason);
    if (parked) {
      changeOptions
          .operator()
          .log(
              "parked key %s of topic %s in outbox %s: %s"
                  .formatted(key, topic, outboxName, reason));
      if (!changeOptions.isDryRun() && outbox.parkedRows(token, 1, 1).isEmpty()) {
        output.printToStderr(
            "No message of this key waits now: check topic and key if you expected one");
      }
    }
    String how = parked ? changeOptions.verbIsOrWouldBe() + " parked" : "was parked before";
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "topic",
            topic,
            "key",
            key,
            "parked",
            parked,
            "token",
            token,
            "dryRun",
            changeOptions.isDryRun()),
        () -> output.print("Key %s of %s %s, with the token %s".formatted(key, topic, how, token)));
    return ExitStatus.of(parked);
  }
}
