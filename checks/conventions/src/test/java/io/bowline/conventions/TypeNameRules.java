// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The types that a page names are declared or imported somewhere in the sources. */
final class TypeNameRules {
  private static final Pattern NAMED_IN_PAGE =
      Pattern.compile("`(\\p{Lu}\\p{Ll}\\p{Alnum}*)[`.#<]");
  private static final Pattern KNOWN_IN_SOURCE =
      Pattern.compile("(?:\\b(?:class|interface|record|enum) |\\nimport [\\w.]+\\.)(\\p{Lu}\\w*)");

  private final Set<String> knownTypes;

  TypeNameRules(List<SourceFile> files) {
    knownTypes =
        files.stream()
            .filter(SourceFile::isJava)
            .flatMap(file -> findNames(KNOWN_IN_SOURCE, file.text()))
            .collect(Collectors.toSet());
  }

  Stream<Finding> missingTypes(SourceFile page) {
    List<String> lines = page.lines();
    return IntStream.range(0, lines.size())
        .boxed()
        .flatMap(at ->
            findNames(NAMED_IN_PAGE, lines.get(at))
                .filter(name -> !knownTypes.contains(name))
                .map(name ->
                    page.finding(
                        at + 1,
                        "the type " + name + ", which is not in the sources",
                        "Name the type that has this job")));
  }

  private static Stream<String> findNames(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1));
  }
}
