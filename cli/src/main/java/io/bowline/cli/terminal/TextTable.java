// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Formats rows with aligned columns. In the column KEY, quotes show spaces at the ends. */
public final class TextTable {
  /**
   * The greatest width of a column, in characters. A longer cell shifts the rest of its own row,
   * and does not widen its column.
   */
  private static final int MAX_COLUMN_WIDTH = 100;

  /**
   * Matches keys that are printed in quotes: those that are empty, are a hyphen, begin with a
   * quote, or begin or end with a space.
   */
  private static final Pattern NEEDS_QUOTES = Pattern.compile("^-?$|^[\\p{Z}\"]|\\p{Z}$");

  private final List<List<String>> rows = new ArrayList<>();

  public TextTable(String... columnHeadings) {
    rows.add(List.of(columnHeadings));
  }

  /** A key as it is printed; a hyphen stands for none. */
  static String formatKey(Optional<?> key) {
    return key.map(text -> CommandOutput.escapeControls(text.toString()))
        .map(text -> NEEDS_QUOTES.matcher(text).find() ? '"' + text + '"' : text)
        .orElse("-");
  }

  /** Adds a row. An empty Optional in the column KEY stands for a message without a key. */
  public TextTable addRow(Object... cells) {
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      boolean isKey = rows.getFirst().get(row.size()).equals("KEY");
      row.add(
          isKey
              ? formatKey(cell instanceof Optional<?> key ? key : Optional.of(cell))
              : CommandOutput.escapeControls(String.valueOf(cell)));
    }
    rows.add(row);
    return this;
  }

  /** The number of lines of the table, including its heading. */
  public int lineCount() {
    return rows.size();
  }

  /** The rows without the heading. */
  public String formatWithoutHeading() {
    String all = toString();
    return all.substring(all.indexOf('\n') + 1);
  }

  @Override
  public String toString() {
    int[] widths = new int[rows.getFirst().size()];
    for (List<String> row : rows) {
      for (int i = 0; i < row.size(); i++) {
        int length = row.get(i).length();
        widths[i] = Math.max(widths[i], length > MAX_COLUMN_WIDTH ? 0 : length);
      }
    }
    return rows.stream().map(row -> formatRow(row, widths)).collect(Collectors.joining("\n"));
  }

  private static String formatRow(List<String> row, int[] widths) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < row.size(); i++) {
      line.append(row.get(i)).append(" ".repeat(Math.max(0, widths[i] - row.get(i).length()) + 2));
    }
    return line.toString().stripTrailing();
  }
}
