// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.joining;

import com.github.javaparser.javadoc.description.JavadocDescription;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The pieces of Markdown that generated pages consist of. */
final class Markdown {
  private static final Pattern INLINE_TAG = Pattern.compile("\\{@(\\w+) ((?:[^{}]|\\{[^{}]*})*)}");
  private static final Pattern LINK = Pattern.compile("([^ (]+)(?:\\([^)]*\\))? ?(.*)");

  private Markdown() {}

  static String table(List<String> head, Stream<List<String>> rows) {
    return row(head)
        + "|---".repeat(head.size())
        + "|\n"
        + rows.map(Markdown::row).collect(joining());
  }

  private static String row(List<String> cells) {
    return cells.stream()
        .map(cell -> cell.replace("|", "\\|"))
        .collect(joining(" | ", "| ", " |\n"));
  }

  static String code(Object text) {
    return "`" + text + "`";
  }

  /** Javadoc as one line, for a cell on a page in {@code docs/reference}. */
  static String of(JavadocDescription javadoc) {
    return INLINE_TAG
        .matcher(javadoc.toText().replaceAll("\\s+", " ").replaceAll("</?pre>", ""))
        .replaceAll(tag -> Matcher.quoteReplacement(inline(tag.group(1), tag.group(2).strip())))
        .replaceAll("`docs/([\\w/-]+\\.md)`", "[$1](../$1)")
        .replace(" <p>", "<br><br>")
        .strip();
  }

  private static String inline(String tag, String content) {
    Matcher link = LINK.matcher(content);
    if (tag.equals("code") || !link.matches()) {
      return code(content);
    }
    return link.group(2).isEmpty()
        ? code(link.group(1).replaceFirst("^#|^([a-z]+\\.)+", "").replace('#', '.'))
        : link.group(2);
  }
}
