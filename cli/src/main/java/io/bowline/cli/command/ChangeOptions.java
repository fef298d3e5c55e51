// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.repair.ChangeResult;
import io.bowline.cli.repair.Operator;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.engine.ChangeLog;
import io.bowline.engine.Plural;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a command that changes a store or dead letters. */
public final class ChangeOptions {
  @Option(names = "--dry-run", description = "Changes nothing, and shows what would be changed.")
  private boolean dryRun;

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "Your name for the log of changes; the user of this process by default.")
  private @Nullable String operatorName;

  public boolean isDryRun() {
    return dryRun;
  }

  public String operatorName() {
    return operatorName == null ? ChangeLog.processUser() : operatorName;
  }

  /** Returns "is", or "would be" in a dry run, for a sentence such as "Key 7 is parked". */
  public String verbIsOrWouldBe() {
    return dryRun ? "would be" : "is";
  }

  /** Returns a phrase such as "2 messages are resent", or "would be resent" in a dry run. */
  public String describeMessages(long messages, String participle) {
    return "%s %s %s"
        .formatted(
            Plural.of(messages, "message"),
            dryRun ? "would be" : messages == 1 ? "is" : "are",
            participle);
  }

  /**
   * Shows a person at a terminal what a service does with a real change. A script is not delayed.
   */
  public void printOutcome(CommandOutput output, Supplier<ChangeResult> awaitOutcome) {
    if (!dryRun && output.isInteractiveText()) {
      ChangeResult outcome = awaitOutcome.get();
      Stream.concat(Stream.of(outcome.summary()), outcome.warnings().stream())
          .filter(line -> !line.isEmpty())
          .forEach(output::printToStderr);
    }
  }

  public Operator operator() {
    return new Operator(operatorName(), dryRun);
  }
}
