// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.bowline.audit.AuditReport;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.engine.Plural;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The warnings that an audit logs: one for each cause of failed checks, and one for everything that
 * could not be checked, since one missing permission or library leaves many checks open. Pure.
 */
final class AuditWarningFormatter {
  private AuditWarningFormatter() {}

  static List<String> of(AuditReport report) {
    List<String> warnings = new ArrayList<>();
    groupByCause(report, Status.FAIL).forEach(same -> warnings.add(describeFindings(same)));
    Collection<List<Finding>> unverifiable = groupByCause(report, Status.UNVERIFIABLE);
    if (!unverifiable.isEmpty()) {
      int checks = unverifiable.stream().mapToInt(List::size).sum();
      String heading = Plural.of(checks, "check") + " could not be made.\n  ";
      warnings.add(
          unverifiable.stream()
              .map(AuditWarningFormatter::describeFindings)
              .collect(joining("\n  ", heading, "")));
    }
    return warnings;
  }

  private static Collection<List<Finding>> groupByCause(AuditReport report, Status status) {
    return report.topics().stream()
        .flatMap(topic -> topic.findings().stream())
        .filter(finding -> finding.status() == status && !finding.isFine())
        .distinct()
        .collect(
            groupingBy(
                finding -> List.of(finding.read(), finding.meaning(), finding.remedy()),
                LinkedHashMap::new,
                toList()))
        .values();
  }

  /** The first finding of a cause in full, and the names of the other checks. */
  private static String describeFindings(List<Finding> findingsOfOneCause) {
    if (findingsOfOneCause.size() == 1) {
      return findingsOfOneCause.getFirst().toString();
    }
    Map<String, String> others =
        findingsOfOneCause.stream()
            .skip(1)
            .map(Finding::check)
            .collect(
                groupingBy(
                    Finding.Check::where,
                    LinkedHashMap::new,
                    mapping(Finding.Check::name, joining(", "))));
    return others.entrySet().stream()
        .map(checks -> checks.getValue() + " of " + checks.getKey())
        .collect(joining("; ", findingsOfOneCause.getFirst() + "\n    Likewise: ", ""));
  }
}
