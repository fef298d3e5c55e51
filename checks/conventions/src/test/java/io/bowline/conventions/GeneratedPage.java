// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A page whose prose is written by hand, around parts that are generated from the code. */
record GeneratedPage(SourceFile file) {
  private static final Pattern PART =
      Pattern.compile("(<!-- generated: ([^\n]+) -->\n).*?(<!-- end -->)", Pattern.DOTALL);

  /** The names of the generated parts. */
  List<String> parts() {
    return PART.matcher(file.text()).results().map(part -> part.group(2)).toList();
  }

  /** The text of the page, with each part generated from its name. */
  String text(Function<String, String> generator) {
    return PART.matcher(file.text())
        .replaceAll(
            part -> "$1\n" + Matcher.quoteReplacement(generator.apply(part.group(2))) + "\n$3");
  }
}
