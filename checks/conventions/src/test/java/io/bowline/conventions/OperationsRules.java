// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.toSet;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Each check of the audit and each alert has an entry in the manual. */
final class OperationsRules {
  private static final Pattern ALERT =
      Pattern.compile(
          "- alert: (\\w+)\\n\\s+expr: [\\s\\S]*?\\n\\s+severity: (?:page|ticket)\\n"
              + "\\s+annotations:\\n\\s+summary: \"[^\"]+.*\\n\\s+description: \"[^\"]+.*\\n"
              + "\\s+runbook: docs/operation/runbooks\\.md#(\\w+)\\n");
  private static final Pattern ALERT_NAME = Pattern.compile("- alert: (\\w+)");
  private static final Pattern CHECK =
      Pattern.compile("(?:Check\\.(?:critical|warning|notice)|expiry)\\(\\s*\"([a-z-]+)\"");
  private static final Pattern LITERAL = Pattern.compile("\"([a-z-]+)\"");
  private static final Map<String, String> BROKERS =
      Map.of(
          "core", "side",
          "transport-kafka", "Kafka",
          "transport-rabbitmq", "RabbitMQ",
          "transport-rocketmq", "RocketMQ");

  private final SourceFile page;

  /** Of this page of operations. */
  OperationsRules(SourceFile page) {
    this.page = page;
  }

  /** Each check as "Kafka: retention", since names return on other brokers. */
  private static Set<String> entries(SourceFile audit) {
    return PageRow.of(audit).stream()
        .filter(row -> row.head().equals("check"))
        .flatMap(row -> row.names(0).map(name -> row.section() + ": " + name))
        .collect(toSet());
  }

  /** Checks on the audit's page whose name is not in the main code of their module. */
  static Stream<Finding> obsolete(List<SourceFile> files, SourceFile audit) {
    Set<String> inCode =
        files.stream()
            .filter(file -> file.isMain() && BROKERS.containsKey(file.module()))
            .filter(file -> CHECK.matcher(file.text()).find())
            .flatMap(file ->
                LITERAL
                    .matcher(file.text())
                    .results()
                    .map(name -> BROKERS.get(file.module()) + ": " + name.group(1)))
            .collect(toSet());
    return entries(audit).stream()
        .filter(entry -> !inCode.contains(entry))
        .map(entry -> audit.finding(1, entry + " is not in the code", "Remove it"));
  }

  /** Checks in a transport's code that the audit's page does not have. */
  static Stream<Finding> unwritten(SourceFile code, SourceFile audit) {
    String broker = BROKERS.get(code.module());
    if (broker == null || !code.isMain()) {
      return Stream.empty();
    }
    Set<String> known = entries(audit);
    return checks(code)
        .filter(name -> !known.contains(broker + ": " + name))
        .map(name -> code.finding(1, "the check " + name, "Write it into " + audit));
  }

  /** The names of checks in code. */
  static Stream<String> checks(SourceFile code) {
    return CHECK.matcher(code.text()).results().map((MatchResult found) -> found.group(1));
  }

  /** Cells that say nothing at all. */
  static Stream<Finding> blanks(SourceFile page) {
    return PageRow.of(page).stream()
        .filter(row -> row.cells().stream().anyMatch(String::isBlank))
        .map(row -> page.finding(row.line(), "an empty cell", "Say it, or put a dash"));
  }

  /** Alerts without summary, description, severity, an entry here, or a link that leads there. */
  Stream<Finding> alerts(SourceFile alerts) {
    Set<String> whole =
        ALERT
            .matcher(alerts.text())
            .results()
            .filter(one -> one.group(2).equals(anchor(one.group(1))))
            .map(one -> one.group(1))
            .filter(name -> Pattern.compile("### " + name + "\n\n[^#]").matcher(page.text()).find())
            .collect(toSet());
    return names(alerts)
        .filter(name -> !whole.contains(name))
        .map(name ->
            alerts.finding(
                1,
                name + " lacks a part, or its entry in " + page,
                "Give it severity, summary, description and runbook, in this order"));
  }

  static Stream<String> names(SourceFile alerts) {
    return ALERT_NAME.matcher(alerts.text()).results().map((MatchResult one) -> one.group(1));
  }

  private static String anchor(String heading) {
    return heading.toLowerCase(Locale.ROOT).replace(' ', '-');
  }
}
