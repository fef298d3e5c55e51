// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** A command of {@code bowline retries}: on the stored keys of one topic. */
abstract class RetriesCommand extends Subcommand.StoreCommand {
  /** The highest {@code --limit}, and the most keys that one command changes. */
  static final int MAX_LIMIT_OPTION = 10_000;

  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  RetriesCommand(Terminal terminal) {
    super(terminal);
  }

  /** A command on the stored keys of one group. */
  abstract static class SingleGroupCommand extends RetriesCommand {
    @Parameters(index = "2", paramLabel = "GROUP", description = "The group that reads it.")
    String group = "";

    SingleGroupCommand(Terminal terminal) {
      super(terminal);
    }

    /** Opens the stored keys of the group, and fails if the store does not know the group. */
    StoredKeys openStoredKeys() {
      RetryStore retries = store.openRetryStore();
      requireKnownGroups(retries, List.of(group));
      return retries.keys(topic, group);
    }
  }

  /**
   * The groups of the topic, sorted.
   *
   * @throws IllegalStateException if there is none, or one of those asked for is not among them
   */
  List<String> requireKnownGroups(RetryStore retries, List<String> requestedGroups) {
    List<String> known = retries.groups(topic).stream().sorted().toList();
    List<String> unknown =
        requestedGroups.stream().filter(group -> !known.contains(group)).toList();
    if (known.isEmpty() || !unknown.isEmpty()) {
      String seen =
          known.isEmpty()
              ? "The retry store knows no group of topic %s: check the topic and the database"
                  .formatted(topic)
              : "The retry store knows no group %s of topic %s, only %s"
                  .formatted(String.join(", ", unknown), topic, String.join(", ", known));
      throw new IllegalStateException(
          CommandOutput.escapeControls(
              seen + ". A group is known once it has received a message with this store"));
    }
    return known;
  }

  static void requireValidLimit(int limit) {
    WrongUsage.requireWithin("--limit", limit, 1, MAX_LIMIT_OPTION);
  }

  static String formatState(StoredKey key) {
    return key.isParked() ? "PARKED" : key.running() ? "RUNNING" : "WAITING";
  }

  /** Formats the time of a waiting key's next attempt; null for a parked or running key. */
  static @Nullable String formatDueTime(StoredKey key) {
    return key.due()
        .filter(_ -> !key.running())
        .map(at -> at.truncatedTo(ChronoUnit.SECONDS).toString())
        .orElse(null);
  }

  TextTable toTable(List<StoredKey> keys) {
    TextTable table =
        new TextTable("STATE", "KEY", "MESSAGES", "FIRST", "ATTEMPTS", "SINCE", "DUE", "REASON");
    for (StoredKey key : keys) {
      String due = formatDueTime(key);
      table.addRow(
          formatState(key),
          key.key(),
          key.messages(),
          key.messageId(),
          key.attempts(),
          key.since().truncatedTo(ChronoUnit.SECONDS),
          due == null ? "-" : due,
          String.valueOf(output.hideSecrets(key.reason())));
    }
    return table;
  }

  Map<String, @Nullable Object> keyToJson(StoredKey key) {
    return CommandOutput.fields(
        "state", formatState(key),
        "key", key.key().orElse(null),
        "lane", key.lane(),
        "messages", key.messages(),
        "messageId", key.messageId(),
        "attempts", key.attempts(),
        "since", key.since().toString(),
        "due", formatDueTime(key),
        "reason", output.hideSecrets(key.reason()));
  }
}
