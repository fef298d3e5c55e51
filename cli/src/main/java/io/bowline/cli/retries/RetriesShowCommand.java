// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.repair.ChangeStoredKeys;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CredentialsOption;
import io.bowline.cli.terminal.EscapedArgumentOption;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.MessageView;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Plural;
import io.bowline.message.Received;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredMessage;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bowline retries show} shows the stored messages of a key, in their order. */
@Command(
    name = "show",
    description = "Shows the stored messages of a key, in their order. Changes nothing.",
    footer = {
      "",
      "Exit status 1 if the key has none. JSON: topic, group, key (as in list), complete,"
          + " messages[]",
      "with id, storedAt, attempts, bytes, skipped, edited; with --bodies also original (as in"
          + " tail),",
      "and replacement if it was edited.",
      "",
      "  bowline retries show jdbc:postgresql://db/beans beans.deduct bean-service --key=user-7"
          + " --bodies"
    })
public final class RetriesShowCommand extends RetriesCommand.SingleGroupCommand {
  @Option(names = "--key", required = true, paramLabel = "KEY", description = "The key.")
  private String keyArgument = "";

  @Mixin private final EscapedArgumentOption escapes = new EscapedArgumentOption();

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "10",
      description =
          "Shows up to N messages, ${DEFAULT-VALUE} by default, at most " + MAX_LIMIT_OPTION + ".")
  private int limit;

  @Option(names = "--bodies", description = "Also shows headers and bodies.")
  private boolean showBodies;

  @Option(
      names = "--bytes",
      paramLabel = "N",
      description =
          "With --bodies: up to N bytes of each, "
              + MessageView.DEFAULT_SHOWN_BODY_BYTES
              + " by default.")
  private @Nullable Integer maxBodyBytes;

  @Mixin private final CredentialsOption credentials = new CredentialsOption();

  public RetriesShowCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    requireValidLimit(limit);
    if (maxBodyBytes != null && (!showBodies || maxBodyBytes < 0)) {
      throw new WrongUsage("--bytes needs --bodies, and must not be negative");
    }
    String key = escapes.unescape(keyArgument);
    StoredKeys keys = openStoredKeys();
    Optional<StoredKey> state = keys.find(key);
    List<StoredMessage> found = keys.messages(key, limit + 1);
    if (state.isEmpty() || found.isEmpty()) {
      throw new IllegalStateException(
          CommandOutput.escapeControls(
              ChangeStoredKeys.describeAbsentKey(key, topic, group)
                  + EscapedArgumentOption.ESCAPED_OPTION_HINT));
    }
    boolean complete = found.size() <= limit;
    List<StoredMessage> shown = complete ? found : found.subList(0, limit);
    if (output.isJson()) {
      output.printJsonDocument(
          CommandOutput.fields(
              "topic",
              topic,
              "group",
              group,
              "key",
              keyToJson(state.get()),
              "complete",
              complete,
              "messages",
              shown.stream().map(this::toJson).toList()));
    } else {
      output.print(toTable(List.of(state.get())));
      output.print("");
      printMessages(shown, complete);
    }
    return ExitStatus.OK;
  }

  private void printMessages(List<StoredMessage> shown, boolean complete) {
    TextTable table = new TextTable("ID", "STORED", "ATTEMPTS", "BYTES", "CHANGE");
    for (StoredMessage one : shown) {
      table.addRow(
          one.content().id(),
          one.storedAt().truncatedTo(ChronoUnit.SECONDS),
          one.content().attempts(),
          one.content().body().length,
          one.skipped() ? "skipped" : one.editedBody().isPresent() ? "edited" : "-");
    }
    output.print(table);
    output.print(
        (complete ? "%s" : "Only the first %s: --limit shows more")
            .formatted(Plural.of(shown.size(), "message")));
    for (StoredMessage one : showBodies ? shown : List.<StoredMessage>of()) {
      output.printVerbatim("\n" + toView(one.message()).formatMultiline());
      editedView(one).ifPresent(edited -> output.printVerbatim("edited " + edited.formatBody()));
    }
  }

  private MessageView toView(Received message) {
    return new MessageView(
        message,
        maxBodyBytes == null
            ? Integer.parseInt(MessageView.DEFAULT_SHOWN_BODY_BYTES)
            : maxBodyBytes,
        credentials);
  }

  private Optional<MessageView> editedView(StoredMessage stored) {
    return stored.editedBody().map(body -> toView(stored.message().withBody(body)));
  }

  private Map<String, @Nullable Object> toJson(StoredMessage stored) {
    Map<String, @Nullable Object> fields =
        CommandOutput.fields(
            "id", stored.content().id(),
            "storedAt", stored.storedAt().toString(),
            "attempts", stored.content().attempts(),
            "bytes", stored.content().body().length,
            "skipped", stored.skipped(),
            "edited", stored.editedBody().isPresent());
    if (showBodies) {
      fields.put("original", toView(stored.message()));
      editedView(stored).ifPresent(edited -> fields.put("replacement", edited));
    }
    return fields;
  }
}
