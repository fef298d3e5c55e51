// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline outbox park}. */
@Command(
    name = "park",
    description = "Stops sending the messages of a key, until it is retried.",
    footer = {
      "",
      "Messages that a relay has already read are still sent. Exit status 1 if it was parked"
          + " before.",
      "",
      "  bowline outbox park jdbc:postgresql://db/beans --store-user me trades beans user-7 \\",
      "      --reason 'the account is under repair'"
    })
final class OutboxParkCommand extends Subcommand.OnStore {
  @Parameters(index = "1", paramLabel = "NAME", description = "The name of the outbox.")
  private String name = "";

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

  OutboxParkCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    boolean parked = store.outboxKeys(name).park(topic, key, reason);
    if (output.isJson()) {
      output.document(Output.fields("outbox", name, "topic", topic, "key", key, "parked", parked));
    } else {
      String how = parked ? "is parked" : "was parked before";
      output.print("Key %s of %s %s".formatted(Output.harmless(key), topic, how));
    }
    return Exit.of(parked);
  }
}
