// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Bowline's tables, from the scripts that create them. */
final class TablesReference {
  private static final Pattern TABLE =
      Pattern.compile("create table if not exists (\\w+) \\(\n(.*?)\n\\)", Pattern.DOTALL);
  private static final Pattern COLUMN = Pattern.compile("(?m)^ +(?!primary key )(\\w+) (.*?),?$");

  private final List<SourceFile> scripts;

  TablesReference(List<SourceFile> files) {
    scripts =
        files.stream()
            .filter(file -> file.isMain() && file.module().equals("stores/jdbc"))
            .filter(file -> file.name().matches("(schema|retry|scheduled|resend)-postgresql\\.sql"))
            .toList();
  }

  /** The section on each table, by its name. */
  Map<String, String> sections() {
    Map<String, String> sections = new TreeMap<>();
    for (SourceFile script : scripts) {
      TABLE
          .matcher(script.text())
          .results()
          .forEach(
              table ->
                  sections.put(table.group(1), section(script, table.group(1), table.group(2))));
    }
    return sections;
  }

  private static String section(SourceFile script, String table, String definition) {
    String key = definition.replaceFirst("(?s).*primary key (\\([^)]*\\)).*", "$1");
    String indexes =
        Pattern.compile("index if not exists (\\w+) on " + table + " (\\([^)]*\\))")
            .matcher(script.text())
            .results()
            .map(index -> " The index `%s` is on `%s`.".formatted(index.group(1), index.group(2)))
            .collect(joining());
    String columns =
        Markdown.table(
            List.of("Column", "Type"),
            COLUMN
                .matcher(definition)
                .results()
                .map(one -> List.of(Markdown.code(one.group(1)), one.group(2))));
    return "### %s\n\n[`%s`](../../%s) creates this table. Its primary key is `%s`.%s\n\n%s"
        .formatted(table, script.name(), script.path(), key, indexes, columns);
  }
}
