// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tables with unusual cells. */
final class TextTableTest {
  @Test
  void keysThatDifferInSpacesAtTheirEndsLookDifferent() {
    TextTable table = new TextTable("KEY");
    List.of("", " ", "a", "a ", " a", "a\u00a0", "\"a \"", "a b").forEach(table::addRow);
    assertEquals(
        List.of("\"\"", "\" \"", "a", "\"a \"", "\" a\"", "\"a\u00a0\"", "\"\"a \"\"", "a b"),
        table.formatWithoutHeading().lines().toList());
  }

  @Test
  void aHyphenAsAKeyDiffersFromNoKey() {
    TextTable table =
        new TextTable("KEY").addRow("-").addRow(Optional.of("-")).addRow(Optional.empty());
    assertEquals(List.of("\"-\"", "\"-\"", "-"), table.formatWithoutHeading().lines().toList());
  }

  @Test
  void otherColumnsKeepIndentsAndEmptyCells() {
    assertEquals(
        "  lane 0", new TextTable("GROUP", "OLDEST").addRow("  lane 0", "").formatWithoutHeading());
  }

  @Test
  void aLongCellIsCompleteAndWidensOnlyItsOwnRow() {
    String key = "k".repeat(5000);
    TextTable table = new TextTable("KEY", "N").addRow(key, 1).addRow("anna", 2);
    assertEquals("KEY   N\n" + key + "  1\nanna  2", table.toString());
  }
}
