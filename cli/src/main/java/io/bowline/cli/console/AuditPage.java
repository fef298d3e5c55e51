// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The console page that audits the broker's settings for the displayed topics. Thread-safe. */
final class AuditPage {
  private static final Duration TILE_CACHE_TIME = Duration.ofMinutes(1);

  private final LazyBrokerConnection broker;
  private final ConsoleBacklogPoller monitor;

  AuditPage(LazyBrokerConnection broker, ConsoleBacklogPoller monitor) {
    this.broker = broker;
    this.monitor = monitor;
  }

  private Optional<AuditReport> readAudit(PageContext page, Duration cacheTime) {
    ConsoleTopology topology = monitor.awaitTopology(page);
    List<Audited> topics = topology.topics().stream().map(Audited::topic).toList();
    return topics.isEmpty()
        ? Optional.empty()
        : page.queryWithCache(
            broker.queryCache, topics, cacheTime, () -> broker.getOrConnect().audit(topics));
  }

  Map<String, Object> overviewTile(PageContext page) {
    OverviewTile tile = new OverviewTile(page);
    int doubts = page.incompleteAnswerCount();
    return readAudit(page, TILE_CACHE_TIME)
        .map(report -> verdictTile(report, page.incompleteAnswerCount() == doubts))
        .orElseGet(() -> tile.unknownCountModel("Audit", "/audit", "no topics"));
  }

  /**
   * Builds the tile that sums up an audit. A check that could not be verified never counts as
   * passed.
   */
  static Map<String, Object> verdictTile(AuditReport report, boolean coversAllTopics) {
    long failed =
        report.findings(Finding.Status.FAIL).stream().filter(one -> !one.isFine()).count();
    long open =
        report.findings(Finding.Status.UNVERIFIABLE).stream().filter(one -> !one.isFine()).count();
    boolean loses = report.critical().stream().anyMatch(one -> one.status() == Finding.Status.FAIL);
    String verdict =
        loses
            ? "Can lose"
            : failed > 0 ? "Warnings" : open > 0 || !coversAllTopics ? "Unverified" : "Passed";
    String detail =
        failed
            + " failed"
            + (open == 0 ? "" : ", " + open + " unverified")
            + (coversAllTopics ? "" : ", not all topics");
    return OverviewTile.of(
        "Audit",
        "/audit",
        verdict,
        detail,
        loses ? "bad" : report.isFine() && coversAllTopics ? "good" : "warn");
  }

  PageView view(PageContext page) {
    int doubts = page.incompleteAnswerCount();
    Optional<AuditReport> report = readAudit(page, PageContext.DEFAULT_CACHE_TIME);
    boolean allTopics = page.incompleteAnswerCount() == doubts;
    return new PageView(
        "audit",
        "Audit",
        PageView.model(
            "verdict", report.map(found -> verdictTile(found, allTopics)).orElse(null),
            "topics",
                report.stream()
                    .flatMap(all -> all.topics().stream())
                    .map(one -> topicModel(page, one))
                    .toList()));
  }

  private static Map<String, Object> topicModel(PageContext page, TopicAudit topic) {
    Map<Boolean, List<Map<String, Object>>> passed =
        topic.findings().stream()
            .sorted(Comparator.comparing(finding -> finding.check().severity()))
            .collect(
                Collectors.partitioningBy(
                    finding -> finding.status() == Finding.Status.PASS,
                    Collectors.mapping(
                        finding -> findingModel(page, finding), Collectors.toList())));
    List<Map<String, Object>> good = passed.getOrDefault(true, List.of());
    return PageView.model(
        "topic", PageFormatter.formatName(topic.topic()),
        "durability", topic.durability().name().toLowerCase(Locale.ROOT).replace('_', ' '),
        "open", passed.get(false),
        "passed", good,
        "passedCount", good.isEmpty() ? null : PageFormatter.formatCount(good.size(), "check"));
  }

  private static Map<String, Object> findingModel(PageContext page, Finding finding) {
    boolean critical =
        finding.status() == Finding.Status.FAIL
            && finding.check().severity() == Finding.Severity.CRITICAL;
    return PageView.model(
        "status", finding.status().name().toLowerCase(Locale.ROOT),
        "severity", finding.check().severity().name().toLowerCase(Locale.ROOT),
        "level",
            finding.status() == Finding.Status.PASS
                ? "good"
                : critical ? "bad" : finding.isFine() ? "none" : "warn",
        "check", finding.check().name(),
        "read", page.formatter.formatLine(finding.read()),
        "meaning", page.formatter.formatLine(finding.meaning()),
        "remedy", page.formatter.formatLine(finding.remedy()));
  }
}
