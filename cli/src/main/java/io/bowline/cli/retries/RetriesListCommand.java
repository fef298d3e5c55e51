// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Plural;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code bowline retries list} lists the parked keys, the oldest first, and then the waiting ones,
 * the next due first.
 */
@Command(
    name = "list",
    description = {
      "Lists the parked keys, the oldest first, and then the waiting ones, the next due first.",
      "Changes nothing."
    },
    footer = {
      "",
      "FIRST is the id of the first message of a key; ATTEMPTS and REASON are its failures. Exit"
          + " status",
      "1 if a parked key is listed. JSON: topic, group, complete, keys[] with state (PARKED,"
          + " WAITING,",
      "RUNNING), key, lane, messages, messageId, attempts, since, due, reason.",
      "",
      "  bowline retries list jdbc:postgresql://db/beans --store-user me beans.deduct bean-service"
    })
public final class RetriesListCommand extends RetriesCommand.SingleGroupCommand {
  @Option(names = "--parked", description = "Only the parked keys.")
  private boolean onlyParked;

  @Option(names = "--waiting", description = "Only the keys that are not parked.")
  private boolean onlyWaiting;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description =
          "Lists up to N keys, ${DEFAULT-VALUE} by default, at most " + MAX_LIMIT_OPTION + ".")
  private int limit;

  public RetriesListCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    requireValidLimit(limit);
    if (onlyParked && onlyWaiting) {
      throw new WrongUsage("--parked and --waiting exclude each other: omit both to list all keys");
    }
    StoredKeys keys = openStoredKeys();
    List<StoredKey> found = new ArrayList<>(onlyWaiting ? List.of() : keys.parked(limit + 1));
    if (!onlyParked && found.size() <= limit) {
      found.addAll(keys.waiting(limit + 1 - found.size()));
    }
    boolean complete = found.size() <= limit;
    List<StoredKey> listed = complete ? found : found.subList(0, limit);
    output.printResult(
        CommandOutput.fields(
            "topic",
            topic,
            "group",
            group,
            "complete",
            complete,
            "keys",
            listed.stream().map(this::keyToJson).toList()),
        () -> printKeys(listed, complete));
    return ExitStatus.of(listed.stream().noneMatch(StoredKey::isParked));
  }

  private void printKeys(List<StoredKey> listed, boolean complete) {
    if (!listed.isEmpty()) {
      output.print(toTable(listed));
    }
    String kind = onlyParked ? "parked key" : onlyWaiting ? "waiting key" : "key";
    output.print(
        (complete
                ? "%s"
                : "Only the first %s: bowline retries summary counts all, and --limit lists"
                    + " more")
            .formatted(Plural.of(listed.size(), kind)));
  }
}
