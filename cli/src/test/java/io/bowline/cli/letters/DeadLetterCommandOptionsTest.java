// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.gap.Gap;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.Loss;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class DeadLetterCommandOptionsTest {
  private final StringWriter printed = new StringWriter();
  private final Terminal terminal =
      Terminal.of(
          new PrintWriter(printed),
          new PrintWriter(printed),
          InputStream.nullInputStream(),
          false,
          Map.of());
  private final DeadLetterCommandOptions letters =
      new DeadLetterCommandOptions(terminal, new CommandOutput(terminal));

  private static ReplayReport report(List<Loss> losses, long outOfOrder) {
    return new ReplayReport(
        false, Map.of(), List.of(), 0, End.DONE, null, losses, outOfOrder, true, List.of());
  }

  @Test
  void lostDeadLettersAreAFinding() {
    ReplayReport report = report(List.of(new Loss(2, Gap.Cause.RETENTION, 7, 50, "why")), 0);
    assertFalse(letters.checkNoLossOrReordering(report));
    assertEquals(
        "LOST: up to 50 dead letters in lane 2, by RETENTION: why", printed.toString().strip());
    assertEquals(
        List.of(Map.of("lane", 2, "cause", "RETENTION", "messages", 50L, "detail", "why")),
        DeadLetterCommandOptions.lossesToJson(report.losses()));
  }

  @Test
  void deadLettersOutOfOrderAreAFinding() {
    assertTrue(letters.checkNoLossOrReordering(report(List.of(), 0)));
    assertFalse(letters.checkNoLossOrReordering(report(List.of(), 3)));
    assertTrue(printed.toString().startsWith("3 dead letters came after newer"), printed::toString);
  }
}
