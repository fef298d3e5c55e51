// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.outbox;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.repair.ReleaseOutboxKey;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import io.bowline.repair.engine.RepairRefused;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bowline outbox retry} sends parked messages of an outbox again, in their order. */
@Command(
    name = "retry",
    description = "Sends parked messages of an outbox again, in their order.",
    footer = {
      "",
      "Exit status 1 if nothing is parked under one of the tokens, or --all meets more than"
          + " 10,000.",
      "JSON: outbox, complete, tokens with true if released; dryRun.",
      "",
      "  bowline outbox retry jdbc:postgresql://db/beans --store-user me trades --token 9f0c…",
      "  bowline outbox retry jdbc:postgresql://db/beans --store-user me trades --all"
    })
public final class OutboxRetryCommand extends OutboxCommand {
  @ArgGroup(multiplicity = "1")
  private KeySelection keySelection = new KeySelection();

  @Option(
      names = "--key-sequences",
      paramLabel = "SOURCE",
      description = "The source of the key numbers; by default the one that counts the key.")
  private @Nullable String keySequenceSource;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  /** The options that select parked keys, of which exactly one must be given. */
  private static final class KeySelection {
    @Option(
        names = "--all",
        required = true,
        description = "All but the keys that were parked by hand.")
    private boolean all;

    @Option(
        names = "--token",
        required = true,
        paramLabel = "TOKEN",
        description = "The entry that list shows with this token; may be repeated.")
    private @Nullable List<String> tokens;
  }

  public OutboxRetryCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    List<String> named =
        keySelection.tokens == null
            ? List.of()
            : keySelection.tokens.stream().map(OutboxCommand::parseParkedKeyToken).toList();
    OutboxStore outbox = namedOutbox().store();
    List<Parked> all = keySelection.all ? outbox.parked(MAX_PARKED_KEYS_READ + 1) : List.of();
    Map<String, Boolean> done = new LinkedHashMap<>();
    for (String token : named) {
      done.computeIfAbsent(token, _ -> outbox.findParked(token).filter(this::retryKey).isPresent());
    }
    boolean complete = all.size() <= MAX_PARKED_KEYS_READ;
    boolean fine = complete && !done.containsValue(false);
    List<Parked> listed = complete ? all : all.subList(0, MAX_PARKED_KEYS_READ);
    Set<String> released =
        keySequenceSource != null
            ? Set.of()
            : openRelease()
                .retryUnnumbered(
                    listed.stream().filter(one -> !one.held()).toList(), changeOptions.operator());
    for (Parked one : listed) {
      if (one.held()) {
        output.printToStderr(
            "Key %s stays parked, since it was parked by hand (%s). Release it with --token %s"
                .formatted(one.key(), one.reason(), one.token()));
        done.put(one.token(), false);
      } else {
        done.put(one.token(), released.contains(one.token()) || retryKey(one));
      }
    }
    if (!complete) {
      output.printToStderr(
          "More than %d keys were parked: repeat the command for the others"
              .formatted(MAX_PARKED_KEYS_READ));
    }
    output.printResult(
        CommandOutput.fields(
            "outbox",
            outboxName,
            "dryRun",
            changeOptions.isDryRun(),
            "complete",
            complete,
            "tokens",
            done),
        () -> printResults(done));
    List<String> retried = done.keySet().stream().filter(done::get).toList();
    if (!retried.isEmpty()) {
      changeOptions.printOutcome(output, () -> openRelease().awaitOutcome(retried));
    }
    return ExitStatus.of(fine);
  }

  private void printResults(Map<String, Boolean> releasedByToken) {
    String not = keySelection.all ? " is not retried" : ": nothing is parked under it";
    releasedByToken.forEach((token, was) ->
        output.print(token + (was ? " " + changeOptions.verbIsOrWouldBe() + " sent again" : not)));
    output.print(
        releasedByToken.values().stream().filter(was -> was).count()
            + " of "
            + releasedByToken.size());
  }

  private boolean retryKey(Parked key) {
    ReleaseOutboxKey change = openRelease();
    ReleaseOutboxKey.Plan plan =
        WrongUsage.wrapIllegalArgument(
            () -> change.plan(key, new ReleaseOutboxKey.Retry(), keySequenceSource));
    try {
      if (!changeOptions.isDryRun()) {
        change.apply(plan, changeOptions.operatorName());
      }
      return true;
    } catch (RepairRefused _) {
      return false;
    }
  }
}
