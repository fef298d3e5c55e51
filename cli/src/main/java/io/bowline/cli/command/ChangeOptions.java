// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.repair.Operator;
import io.bowline.engine.ChangeLog;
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

  public Operator operator() {
    return new Operator(operatorName(), dryRun);
  }
}
