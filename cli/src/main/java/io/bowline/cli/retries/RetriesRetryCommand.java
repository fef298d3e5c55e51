// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.repair.ChangeStoredKeys.Retry;
import io.bowline.cli.terminal.EscapedArgumentOption;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Plural;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bowline retries retry} makes keys due now. */
@Command(
    name = "retry",
    description = "Makes keys due now. The first message of each gets all its attempts again.",
    footer = {
      "",
      "Exit status 1 if a key has no stored message, if a member is handling it, or if more keys"
          + " are",
      "parked than one run retries.",
      RetriesChangeCommand.JSON_HELP,
      "",
      "  bowline retries retry jdbc:postgresql://db/beans beans.deduct bean-service --key=user-7",
      "  bowline retries retry jdbc:postgresql://db/beans beans.deduct bean-service --all --dry-run"
    })
public final class RetriesRetryCommand extends RetriesChangeCommand {
  @ArgGroup(multiplicity = "1")
  private KeySelection keySelection = new KeySelection();

  @Option(
      names = "--limit",
      paramLabel = "N",
      description =
          "With --all: the N oldest keys; " + MAX_LIMIT_OPTION + " by default, and at most.")
  private @Nullable Integer limit;

  @Mixin private final EscapedArgumentOption escapes = new EscapedArgumentOption();

  /** The options that select keys, of which exactly one must be given. */
  private static final class KeySelection {
    @Option(names = "--all", required = true, description = "All parked keys.")
    private boolean all;

    @Option(
        names = "--key",
        required = true,
        paramLabel = "KEY",
        description = "This parked or waiting key; may be repeated.")
    private List<String> keys = new ArrayList<>();
  }

  public RetriesRetryCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    if (limit != null && !keySelection.all) {
      throw new WrongUsage("--limit needs --all");
    }
    if (escapes.isEnabled() && keySelection.all) {
      throw new WrongUsage("--escaped needs --key");
    }
    int most = limit == null ? MAX_LIMIT_OPTION : limit;
    requireValidLimit(most);
    StoredKeys keys = openStoredKeys();
    if (!keySelection.all) {
      return changeKeys(
          keys, new Retry(), keySelection.keys.stream().map(escapes::unescape).toList(), true);
    }
    List<StoredKey> parked = keys.parked(most + 1);
    if (parked.size() > most) {
      output.printToStderr(
          "More than %s parked: repeat the command for the others"
              .formatted(Plural.of(most, "key was", "keys were")));
    } else if (parked.isEmpty()) {
      output.printToStderr("No key is parked. A waiting key is retried by its --key");
    }
    List<String> names = parked.stream().limit(most).flatMap(one -> one.key().stream()).toList();
    return changeKeys(keys, new Retry(), names, parked.size() <= most);
  }
}
