// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Code on a Markdown page: a fenced block, or the declarations in a comment {@code given:}.
 *
 * @param line the line of the page on which the code begins, from 1
 * @param language the word after the fence, or {@link #GIVEN}
 * @param remark the text of the comment before the block; empty without one
 */
record CodeBlock(SourceFile page, int line, String language, String remark, String code) {
  static final String GIVEN = "given";

  private static final Pattern BLOCK =
      Pattern.compile(
          "^ *<!-- given:(.*?)-->|^(?: *<!-- ([^\n]*) -->\n+)? *(`{3,})(\\w*)[^\n]*\n(.*?)^ *\\3$",
          Pattern.MULTILINE | Pattern.DOTALL);

  /** The blocks of a page, from top to bottom. */
  static List<CodeBlock> of(SourceFile page) {
    return BLOCK
        .matcher(page.text())
        .results()
        .map(found ->
            found.group(1) != null
                ? new CodeBlock(page, line(page, found.start(1)), GIVEN, "", found.group(1))
                : new CodeBlock(
                    page,
                    line(page, found.start(5)),
                    found.group(4),
                    Objects.requireNonNullElse(found.group(2), ""),
                    found.group(5)))
        .toList();
  }

  private static int line(SourceFile page, int offset) {
    return 1 + (int) page.text().chars().limit(offset).filter(c -> c == '\n').count();
  }
}
