// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.observation.Observation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The tables of {@code docs/reference/metrics.md}, and what a program shows in the same words. */
final class ObservabilityPage {
  private static final Pattern NAME = Pattern.compile("`([^`]+)`");

  private final List<String> lines;

  ObservabilityPage() throws IOException {
    String root = System.getProperty("bowline.root", "..");
    lines = Files.readAllLines(Path.of(root, "docs", "reference", "metrics.md"));
  }

  /** Each meter of the page: its name, type, unit and tags. A row can have several meters. */
  Set<String> meters() {
    Set<String> meters = new TreeSet<>();
    for (String[] cells : table("metric").toList()) {
      List<String> names = names(cells[1]);
      List<String> type = List.of(cells[2].split(" \\(|, |\\)"));
      String usualUnit = cells[2].endsWith("timer") ? "seconds" : "";
      for (int i = 0; i < names.size(); i++) {
        String unit = type.size() > 1 ? type.get(i + 1) : usualUnit;
        meters.add(names.get(i) + " " + type.getFirst() + " " + unit + " " + tags(names.get(i)));
      }
    }
    return meters;
  }

  private Set<String> tags(String meter) {
    return table("tag")
        .filter(cells -> names(cells[2]).stream().anyMatch(on -> covers(on, meter)))
        .flatMap(cells -> names(cells[1]).stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static boolean covers(String pattern, String meter) {
    return pattern.endsWith("*")
        ? meter.startsWith(pattern.replace("*", ""))
        : meter.equals(pattern);
  }

  /** The name, type, unit and tags of a registered meter, as {@link #meters} writes them. */
  static String reported(Meter meter) {
    Meter.Id id = meter.getId();
    Set<String> tags = id.getTags().stream().map(Tag::getKey).collect(Collectors.toSet());
    String type = id.getType().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    String unit = id.getBaseUnit() == null ? "" : id.getBaseUnit();
    return id.getName() + " " + type + " " + unit + " " + new TreeSet<>(tags);
  }

  /** The names of observations. */
  Set<String> observations() {
    return table("name")
        .flatMap(cells -> names(cells[1]).stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The keys of the observation with this name. */
  Set<String> keys(String observation) {
    return table("key")
        .filter(cells -> cells[2].equals("all") || names(cells[2]).contains(observation))
        .flatMap(cells -> names(cells[1]).stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The keys that this one reported. */
  static Set<String> reported(Observation.Context observation) {
    return StreamSupport.stream(observation.getAllKeyValues().spliterator(), false)
        .map(KeyValue::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The rows of the tables whose first column has this heading; cells count from 1. */
  private Stream<String[]> table(String heading) {
    return IntStream.range(0, lines.size())
        .filter(i -> lines.get(i).startsWith("| " + heading + " |"))
        .boxed()
        .flatMap(i -> lines.stream().skip(i + 2L).takeWhile(line -> line.startsWith("|")))
        .map(line -> Arrays.stream(line.split("\\|")).map(String::trim).toArray(String[]::new));
  }

  private static List<String> names(String cell) {
    return NAME.matcher(cell).results().map((MatchResult found) -> found.group(1)).toList();
  }
}
