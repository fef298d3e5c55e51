// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.LongTaskTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The metrics of a page, and what Prometheus makes of them: each is registered, and then scraped.
 */
final class DocumentedMetrics {
  private static final Pattern SAMPLE = Pattern.compile("(bowline_\\w+)(?:\\{([^}]*)})? .*");
  private static final Pattern USE = Pattern.compile("\\b(bowline_[a-z_]+)\\b(?:\\{([^}]*)})?");
  private static final Pattern MATCHER =
      Pattern.compile("(\\w+)\\s*(?:=~|!~|!=|=)\\s*\\\\?\"([^\"\\\\]*)\\\\?\"");

  /** Labels that Prometheus itself gives. */
  private static final Set<String> FOREIGN = Set.of("instance", "job");

  private final List<PageRow> rows;
  private final List<PageRow> tagRows;
  private final Map<String, Set<String>> labels;

  DocumentedMetrics(SourceFile page) {
    List<PageRow> all = PageRow.of(page);
    rows = all.stream().filter(row -> row.head().equals("metric")).toList();
    tagRows = all.stream().filter(row -> row.head().equals("tag")).toList();
    labels = scraped();
  }

  private Map<String, Set<String>> scraped() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    rows.forEach(row -> register(registry, row));
    return registry
        .scrape()
        .lines()
        .map(SAMPLE::matcher)
        .filter(Matcher::matches)
        .collect(toMap(sample -> sample.group(1), DocumentedMetrics::labels, (one, _) -> one));
  }

  private static Set<String> labels(Matcher sample) {
    return Arrays.stream(Objects.requireNonNullElse(sample.group(2), "").split(","))
        .map(label -> label.replaceFirst("=.*", ""))
        .collect(toSet());
  }

  /** A row has one or more metrics, and a type such as "gauge (messages, bytes)". */
  private void register(MeterRegistry registry, PageRow row) {
    List<String> names = row.names(0).toList();
    List<String> type = List.of(row.cells().get(1).split(" \\(|, |\\)"));
    for (int i = 0; i < names.size(); i++) {
      register(registry, names.get(i), type.getFirst(), type.size() > 1 ? type.get(i + 1) : "");
    }
  }

  private void register(MeterRegistry registry, String name, String type, String unit) {
    Tags tags =
        Tags.of(
            tagRows.stream()
                .filter(row -> row.names(1).anyMatch(on -> covers(on, name)))
                .flatMap(row -> row.names(0))
                .map(tag -> Tag.of(tag, "any"))
                .toList());
    switch (type) {
      case "counter" -> Counter.builder(name).tags(tags).register(registry);
      case "timer" -> Timer.builder(name).tags(tags).register(registry);
      case "long task timer" -> LongTaskTimer.builder(name).tags(tags).register(registry);
      case "gauge" -> {
        Gauge.Builder<?> gauge = Gauge.builder(name, () -> 1).tags(tags);
        (unit.isEmpty() ? gauge : gauge.baseUnit(unit)).register(registry);
      }
      default -> throw new IllegalArgumentException("A metric of no known type: " + name);
    }
  }

  private static boolean covers(String pattern, String name) {
    return pattern.endsWith("*") ? name.startsWith(pattern.replace("*", "")) : name.equals(pattern);
  }

  /** Their names in Micrometer. */
  Stream<String> names() {
    return rows.stream().flatMap(row -> row.names(0));
  }

  /** Their names in Prometheus, with the labels of each. */
  Map<String, Set<String>> onPrometheus() {
    return Map.copyOf(labels);
  }

  /** Metrics, tags and values of tags that a file uses, and that are not on the page. */
  Stream<Finding> unknown(SourceFile file) {
    return file.linesWith(USE).boxed().flatMap(line -> unknown(file, line));
  }

  private Stream<Finding> unknown(SourceFile file, int line) {
    return USE.matcher(file.lines().get(line - 1))
        .results()
        .flatMap(use -> wrong(use.group(1), Objects.requireNonNullElse(use.group(2), "")))
        .map(what -> file.finding(line, what, "Name it as docs/reference/metrics.md does"));
  }

  private Stream<String> wrong(String metric, String selector) {
    Set<String> known = labels.get(metric);
    if (known == null) {
      return Stream.of("the metric " + metric + " is not there");
    }
    return MATCHER
        .matcher(selector)
        .results()
        .filter(one -> !FOREIGN.contains(one.group(1)))
        .filter(one -> !known.contains(one.group(1)) || !isValue(one.group(1), one.group(2)))
        .map(one -> metric + " has no " + one.group());
  }

  /** Tags whose values are the users' own have none in ticks on the page, or are a variable. */
  private boolean isValue(String tag, String value) {
    Set<String> known =
        tagRows.stream()
            .filter(row -> row.names(0).anyMatch(tag::equals))
            .flatMap(row -> row.names(2))
            .collect(toSet());
    boolean free =
        Set.of("source", "group", "topic", "outbox", "realm", "cause", "connection").contains(tag);
    return free || value.startsWith("$") || known.containsAll(List.of(value.split("\\|")));
  }
}
