// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.repair.ReleaseOutboxKey;
import io.bowline.cli.repair.ReleaseOutboxKey.Action;
import io.bowline.cli.repair.ReleaseOutboxKey.Correct;
import io.bowline.cli.repair.ReleaseOutboxKey.Drop;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.MessageBodyInput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Plural;
import io.bowline.message.Message;
import io.bowline.outbox.Parked;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that changes the refused message of a parked key, and releases the key. */
public abstract class OutboxChangeCommand extends OutboxCommand {
  private static final String RESULT_HELP =
      "Exit status 1 unless the key is parked for this message. JSON: outbox, messageId, dryRun.";

  @Parameters(index = "2", paramLabel = "TOKEN", description = "The parked key, as list shows it.")
  private String parkedKeyToken = "";

  @Parameters(
      index = "3",
      paramLabel = "ID",
      description = "The id of its refused message, so that a repeated command changes no other.")
  String refusedMessageId = "";

  @Option(
      names = "--key-sequences",
      paramLabel = "SOURCE",
      description = "The source of the key numbers; by default the one that counts the key.")
  private @Nullable String keySequenceSource;

  @Mixin final ChangeOptions changeOptions = new ChangeOptions();

  OutboxChangeCommand(Terminal terminal) {
    super(terminal);
  }

  /** Makes the change unless this is a dry run, and returns the exit status. */
  int release(Action action) {
    String token = parseParkedKeyToken(parkedKeyToken);
    ReleaseOutboxKey change = openRelease();
    Parked key = namedOutbox().parked(token);
    ReleaseOutboxKey.Plan plan =
        WrongUsage.wrapIllegalArgument(() -> change.plan(key, action, keySequenceSource));
    if (!changeOptions.isDryRun()) {
      change.apply(plan, changeOptions.operatorName());
    }
    Message corrected = plan.corrected();
    String effect =
        corrected == null
            ? "dropped"
            : "corrected to %s and the headers %s"
                .formatted(
                    Plural.of(corrected.body().length, "byte"), corrected.headers().keySet());
    output.printResult(
        CommandOutput.fields(
            "outbox", outboxName,
            "messageId", refusedMessageId,
            "dryRun", changeOptions.isDryRun()),
        () ->
            output.print(
                "Message %s to %s %s %s, and its key released"
                    .formatted(
                        refusedMessageId, key.topic(), changeOptions.verbIsOrWouldBe(), effect)));
    changeOptions.printOutcome(output, () -> change.awaitOutcome(List.of(token)));
    return ExitStatus.OK;
  }

  /**
   * {@code bowline outbox drop} deletes the refused message of a parked key, so that the later ones
   * are sent.
   */
  @Command(
      name = "drop",
      description = "Deletes the refused message of a parked key, and sends the later ones.",
      footer = {
        "",
        "No group receives it, although its change is committed. The next message takes its key"
            + " number.",
        RESULT_HELP,
        "",
        "  bowline outbox drop jdbc:postgresql://db/beans trades 9f0c… 019a… --dry-run"
      })
  public static final class DropCommand extends OutboxChangeCommand {
    public DropCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      return release(new Drop(refusedMessageId));
    }
  }

  /**
   * {@code bowline outbox correct} changes the body or headers of a parked key's refused message,
   * and releases the key.
   */
  @Command(
      name = "correct",
      description = "Changes body or headers of the refused message of a parked key, and sends it.",
      footer = {
        "",
        "Its id, key and place among the messages of the key stay.",
        RESULT_HELP,
        "",
        "  bowline outbox correct jdbc:postgresql://db/beans trades 9f0c… 019a… --file body.json"
      })
  public static final class CorrectCommand extends OutboxChangeCommand {
    @Option(
        names = "--file",
        paramLabel = "FILE",
        description = "The new body, byte for byte and up to 16 MiB; - for standard input.")
    private @Nullable Path bodyFile;

    @Option(
        names = "--header",
        paramLabel = "NAME=VALUE",
        description = "Sets a header; may be repeated.")
    private Map<String, String> headers = new LinkedHashMap<>();

    @Option(
        names = "--without-header",
        paramLabel = "NAME",
        description = "Removes a header; may be repeated.")
    private List<String> headersToRemove = new ArrayList<>();

    private final MessageBodyInput input;

    public CorrectCommand(Terminal terminal) {
      super(terminal);
      input = new MessageBodyInput(terminal);
    }

    @Override
    public Integer call() {
      if (bodyFile == null && headers.isEmpty() && headersToRemove.isEmpty()) {
        throw new WrongUsage("Say what to change: --file, --header or --without-header");
      }
      byte[] body =
          bodyFile == null
              ? null
              : input.readReplacement(bodyFile.toString().equals("-") ? null : bodyFile);
      return release(new Correct(refusedMessageId, body, headers, headersToRemove));
    }
  }
}
