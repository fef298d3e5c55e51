// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.command.DeadLetterFilterOptions;
import io.bowline.cli.repair.ChangeDeadLetters;
import io.bowline.cli.terminal.Terminal;
import io.bowline.replay.ReplayBuilder;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bowline dead-letters replay} sends dead letters back to their topics, in order. */
@Command(
    name = "replay",
    description = "Sends dead letters back to their topics, in order.",
    footer = {
      "",
      "Only the group that failed handles them, unless you pass --all-groups.",
      "It names the keys with newer messages, if --store or --outbox-store has the sent copies.",
      "Exit status 1 if a selected message was not replayed. It can be run again.",
      "",
      "  bowline dead-letters replay kafka://localhost:9092 beans.dead bean-service --all"
          + " --dry-run",
      "  bowline dead-letters replay kafka://localhost:9092 beans.dead bean-service --key u7"
    })
public final class DeadLetterReplayCommand extends DeadLetterResendCommand {
  @Mixin private final DeadLetterFilterOptions letterFilter = new DeadLetterFilterOptions();

  @Option(names = "--all", description = "Replays all dead letters of the group.")
  private boolean all;

  @Option(names = "--limit", paramLabel = "N", description = "Stops after N were replayed.")
  private int limit = Integer.MAX_VALUE;

  @Option(
      names = "--max-replays",
      paramLabel = "N",
      defaultValue = "" + ReplayBuilder.DEFAULT_MAX_REPLAYS,
      description = "Skips those that were replayed N times before, ${DEFAULT-VALUE} by default.")
  private int maxReplays;

  public DeadLetterReplayCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    letterFilter.validateForChange(all);
    return runReplay(
        new ChangeDeadLetters.Replay(),
        letterFilter.ids(),
        letters ->
            letterFilter
                .applyTo(all ? letters.all() : letters)
                .limit(limit)
                .maxReplays(maxReplays));
  }
}
