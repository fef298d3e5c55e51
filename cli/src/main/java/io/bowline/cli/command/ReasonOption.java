// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.terminal.WrongUsage;
import picocli.CommandLine.Option;

/** The option by which an operator says why a change is made. */
public final class ReasonOption {
  @Option(
      names = "--reason",
      required = true,
      paramLabel = "TEXT",
      description = "Why, for the log.")
  private String reason = "";

  /** Returns the reason, and fails if it is blank. */
  public String require() {
    if (reason.isBlank()) {
      throw new WrongUsage("--reason must not be empty");
    }
    return reason;
  }
}
