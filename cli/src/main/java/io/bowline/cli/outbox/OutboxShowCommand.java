// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CredentialsOption;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.MessageView;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline outbox show} shows the messages of a parked key, in their order. */
@Command(
    name = "show",
    description = "Shows the messages of a parked key, in their order. Changes nothing.",
    footer = {
      "",
      "Exit status 1 if nothing is parked under the token. JSON: outbox, token, reason, complete,",
      "messages[] with id, key, topic, number, headers, body, encoding, bytes, cut.",
      "",
      "  bowline outbox show jdbc:postgresql://db/beans --store-user me trades 9f0c…"
    })
public final class OutboxShowCommand extends OutboxCommand {
  /** No further message is read beyond 8 MiB of bodies. */
  private static final long MAX_TOTAL_BODY_BYTES = 8 << 20;

  @Parameters(index = "2", paramLabel = "TOKEN", description = "As list shows it.")
  private String parkedKeyToken = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "10",
      description = "Shows up to N messages or about 8 MiB, ${DEFAULT-VALUE} by default.")
  private int limit;

  @Option(
      names = "--bytes",
      paramLabel = "N",
      defaultValue = MessageView.DEFAULT_SHOWN_BODY_BYTES,
      description = "Prints up to N bytes of a body, ${DEFAULT-VALUE} by default.")
  private int maxBodyBytes;

  @Mixin private final CredentialsOption credentials = new CredentialsOption();

  public OutboxShowCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    WrongUsage.requireWithin("--limit", limit, 1, MAX_PARKED_KEYS_READ);
    Parked key = namedOutbox().parked(parseParkedKeyToken(parkedKeyToken));
    List<OutboxRow> rows = openOutbox().parkedRows(key.token(), limit + 1, MAX_TOTAL_BODY_BYTES);
    long size = rows.stream().mapToLong(row -> row.message().body().length).sum();
    boolean complete = rows.size() <= limit && size < MAX_TOTAL_BODY_BYTES;
    List<MessageView> shown =
        rows.stream()
            .limit(limit)
            .map(row -> new MessageView(row, maxBodyBytes, credentials))
            .toList();
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "token",
            key.token(),
            "reason",
            output.hideSecrets(key.reason()),
            "complete",
            complete,
            "messages",
            shown),
        () -> {
          output.print(
              "Parked since %s: %s".formatted(key.since(), output.hideSecrets(key.reason())));
          shown.forEach(message -> output.printVerbatim("\n" + message.formatMultiline()));
          output.print("");
          output.print(shown.size() + (complete ? " messages" : " messages; more may follow"));
        });
    return ExitStatus.OK;
  }
}
