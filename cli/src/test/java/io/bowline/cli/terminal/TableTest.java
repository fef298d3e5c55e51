// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tables with unusual cells. */
final class TableTest {
  @Test
  void keysThatDifferInSpacesAtTheirEndsLookDifferent() {
    Table table = new Table("KEY");
    List.of("", " ", "a", "a ", " a", "a\u00a0", "\"a \"", "a b").forEach(table::row);
    assertEquals(
        List.of("\"\"", "\" \"", "a", "\"a \"", "\" a\"", "\"a\u00a0\"", "\"\"a \"\"", "a b"),
        table.rows().lines().toList());
  }

  @Test
  void aHyphenAsAKeyDiffersFromNoKey() {
    Table table = new Table("KEY").row("-").row(Optional.of("-")).row(Optional.empty());
    assertEquals(List.of("\"-\"", "\"-\"", "-"), table.rows().lines().toList());
  }

  @Test
  void otherColumnsKeepIndentsAndEmptyCells() {
    assertEquals("  lane 0", new Table("GROUP", "OLDEST").row("  lane 0", "").rows());
  }

  @Test
  void aLongCellIsCompleteAndWidensOnlyItsOwnRow() {
    String key = "k".repeat(5000);
    Table table = new Table("KEY", "N").row(key, 1).row("anna", 2);
    assertEquals("KEY   N\n" + key + "  1\nanna  2", table.toString());
  }
}
