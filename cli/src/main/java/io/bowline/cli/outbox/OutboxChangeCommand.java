// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.repair.OutboxRepair;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.MessageBodyInput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Plural;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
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
  @Nullable String keySequenceSource;

  @Mixin final ChangeOptions changeOptions = new ChangeOptions();

  OutboxChangeCommand(Terminal terminal) {
    super(terminal);
  }

  /**
   * Returns the parked key, and fails unless it is parked because of the message that the operator
   * has named.
   */
  Parked requireParkedKey() {
    return openRepair().refused(parseParkedKeyToken(parkedKeyToken), refusedMessageId);
  }

  OutboxStore openOutboxWithKeySequences(Parked key) {
    return WrongUsage.wrapIllegalArgument(() -> openRepair().numberedStore(key, keySequenceSource));
  }

  /** Makes the change unless this is a dry run, and returns the exit status. */
  int applyAndPrint(Parked key, String effect, BooleanSupplier action) {
    if (!changeOptions.isDryRun() && !action.getAsBoolean()) {
      throw OutboxRepair.gone(refusedMessageId);
    }
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "messageId",
            refusedMessageId,
            "dryRun",
            changeOptions.isDryRun()),
        () ->
            output.print(
                "Message %s to %s %s %s, and its key released"
                    .formatted(
                        refusedMessageId, key.topic(), changeOptions.verbIsOrWouldBe(), effect)));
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
      Parked key = requireParkedKey();
      OutboxStore outbox = openOutboxWithKeySequences(key);
      return applyAndPrint(
          key,
          "dropped",
          () -> outbox.drop(key.token(), refusedMessageId, changeOptions.operatorName()));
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
      Parked key = requireParkedKey();
      OutboxStore outbox = openOutboxWithKeySequences(key);
      Message corrected = applyCorrections(openRepair().messages(key).withId(refusedMessageId));
      String effect =
          "corrected to %s and the headers %s"
              .formatted(Plural.of(corrected.body().length, "byte"), corrected.headers().keySet());
      return applyAndPrint(
          key, effect, () -> outbox.correct(key.token(), corrected, changeOptions.operatorName()));
    }

    private Message applyCorrections(Message old) {
      if (!old.headers().keySet().containsAll(headersToRemove)) {
        throw new WrongUsage("--without-header must be among " + old.headers().keySet());
      }
      Message next =
          WrongUsage.wrapIllegalArgument(
              () -> old.withoutHeaders(headersToRemove::contains).headers(headers));
      return bodyFile == null
          ? next
          : next.body(input.readReplacement(bodyFile.toString().equals("-") ? null : bodyFile));
    }
  }
}
