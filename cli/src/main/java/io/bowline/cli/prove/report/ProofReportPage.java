// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.report;

import static io.bowline.cli.terminal.CommandOutput.fields;

import io.bowline.audit.Finding;
import io.bowline.cli.console.HtmlTemplates;
import io.bowline.cli.prove.check.Outage;
import io.bowline.cli.prove.check.ProofMessageCounts;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Fills the template of the report's page. */
final class ProofReportPage {
  private ProofReportPage() {}

  static String render(ProofReport report) {
    ProofMessageCounts counts = report.counts;
    List<Outage> outages = report.timeline.outages();
    return new HtmlTemplates()
        .renderWithoutLayout(
            "proof",
            fields(
                "verdict", report.verdict(),
                "level",
                    switch (report.verdict()) {
                      case CLEAN -> "good";
                      case BROKEN -> "bad";
                      case INCONCLUSIVE -> "warn";
                    },
                "headline",
                    switch (report.verdict()) {
                      case CLEAN -> "Every promise was kept";
                      case BROKEN -> "A promise was broken";
                      case INCONCLUSIVE ->
                          report.serviceRecovered
                              ? "Not everything could be checked"
                              : "The service did not recover";
                    },
                "broker", report.brokerDescription,
                "start", report.startTime().truncatedTo(ChronoUnit.SECONDS),
                "length", ProofReport.formatElapsed(report.timeline.endMillis()),
                "notices",
                    Stream.of(
                            report.incompleteReasons,
                            report.uncheckedSettings().stream()
                                .map(one -> "Not checked: " + one)
                                .toList(),
                            report.cleanupFailures,
                            report.remarks())
                        .flatMap(Collection::stream)
                        .toList(),
                "tiles",
                    toNameValuePairs(
                        fields(
                            "Confirmed",
                            counts.confirmed(),
                            "Outcome unknown",
                            counts.unknown(),
                            "Took effect",
                            counts.effects(),
                            "Dead letters",
                            counts.deadLetters(),
                            "Still waiting",
                            counts.waiting(),
                            "Not found",
                            counts.missing())),
                "checks",
                    report.guaranteeResults.stream().map(ProofReportPage::checkModel).toList(),
                "charts", new TimelineCharts(report.timeline, report.events).chartModels(),
                "late", Outage.LATE_THRESHOLD.toSeconds(),
                "hasOutages", !outages.isEmpty(),
                "outages",
                    outages.stream().map(outage -> outageModel(outage, report.events)).toList(),
                "events",
                    report.events.stream()
                        .map(event ->
                            fields(
                                "name",
                                ProofReport.formatElapsed(event.at()),
                                "value",
                                event.text()))
                        .toList(),
                "lists",
                    List.of(
                        fields(
                            "title",
                            "Counts",
                            "pairs",
                            toNameValuePairs(
                                fields(
                                    "sent",
                                    counts.sent(),
                                    "confirmed",
                                    counts.confirmed(),
                                    "rejected",
                                    counts.rejected(),
                                    "unknown",
                                    counts.unknown(),
                                    "repeated effects",
                                    counts.repeated(),
                                    "reported gaps",
                                    counts.gaps()))),
                        fields("title", "Settings", "pairs", toNameValuePairs(report.settings)),
                        fields("title", "Versions", "pairs", toNameValuePairs(report.versions))),
                "audit",
                    report.auditFindings.stream()
                        .sorted(Comparator.comparing(one -> one.status() == Finding.Status.PASS))
                        .map(ProofReportPage::findingModel)
                        .toList()));
  }

  private static Map<String, ?> checkModel(ProofReport.GuaranteeResult check) {
    long more = check.contradictions() - check.first().size();
    return fields(
        "text",
        check.text(),
        "state",
        check.state(),
        "level",
        switch (check.state()) {
          case KEPT -> "good";
          case BROKEN -> "bad";
          case UNCHECKED -> "warn";
        },
        "named",
        String.join("\n", check.first())
            + (more == 0 ? "" : "\nand " + formatNumber(more) + " more in contradictions.txt"));
  }

  private static Map<String, ?> outageModel(Outage outage, List<ProofReport.Event> events) {
    List<ProofReport.Event> during =
        events.stream()
            .filter(event ->
                event.at() >= outage.from() - Outage.LATE_THRESHOLD.toMillis()
                    && event.at() <= outage.to())
            .toList();
    return fields(
        "from",
        ProofReport.formatElapsed(outage.from()),
        "recovery",
        outage.recovered()
            ? String.format(Locale.ROOT, "%,.1f s", (outage.to() - outage.from()) / 1000.0)
            : "not recovered",
        "late",
        formatNumber(outage.late()),
        "failed",
        formatNumber(outage.failed()),
        "during",
        during.stream()
            .map(event -> ProofReport.formatElapsed(event.at()) + " " + event.text())
            .collect(Collectors.joining("\n")));
  }

  private static Map<String, ?> findingModel(ProofReport.AuditFinding finding) {
    return fields(
        "check",
        finding.check(),
        "status",
        finding.status(),
        "severity",
        finding.severity(),
        "level",
        switch (finding.status()) {
          case PASS -> "good";
          case FAIL -> "bad";
          case UNVERIFIABLE -> "warn";
        },
        "read",
        finding.read(),
        "meaning",
        finding.meaning(),
        "remedy",
        finding.remedy());
  }

  private static List<?> toNameValuePairs(Map<String, ?> values) {
    return values.entrySet().stream()
        .map(one ->
            fields(
                "name",
                one.getKey(),
                "value",
                one.getValue() instanceof Number count
                    ? formatNumber(count.longValue())
                    : one.getValue()))
        .toList();
  }

  private static String formatNumber(long value) {
    return String.format(Locale.ROOT, "%,d", value);
  }
}
