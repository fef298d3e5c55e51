// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import io.bowline.audit.Finding;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of a check as text and as JSON, alike in every command. */
public final class FindingFormatter {
  private FindingFormatter() {}

  public static void print(CommandOutput output, Finding finding) {
    CommandOutput.Colour colour =
        switch (finding.status()) {
          case PASS -> CommandOutput.Colour.GREEN;
          case FAIL -> CommandOutput.Colour.RED;
          case UNVERIFIABLE -> CommandOutput.Colour.YELLOW;
        };
    Finding alone =
        new Finding(finding.check(), finding.status(), finding.read(), finding.meaning(), "");
    output.printWithColouredFirstWord(colour, "  " + alone);
    if (!finding.remedy().isEmpty()) {
      output.print("      Remedy: " + finding.remedy());
    }
  }

  public static Map<String, @Nullable Object> toJson(Finding finding) {
    return CommandOutput.fields(
        "check",
        finding.check().name(),
        "severity",
        finding.check().severity().name(),
        "status",
        finding.status().name(),
        "where",
        finding.check().where(),
        "read",
        finding.read(),
        "meaning",
        finding.meaning(),
        "remedy",
        finding.remedy());
  }
}
