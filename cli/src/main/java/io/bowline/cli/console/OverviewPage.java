// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.text.Spans;
import io.bowline.transport.Backlog;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The first page: what needs an operator, and the backlog of each group. Thread-safe. */
final class OverviewPage {
  private final ConsoleBacklogPoller monitor;
  private final List<Function<PageContext, Map<String, Object>>> tiles;

  OverviewPage(
      ConsoleBacklogPoller monitor, List<Function<PageContext, Map<String, Object>>> tiles) {
    this.monitor = monitor;
    this.tiles = tiles;
  }

  PageView view(PageContext page) {
    page.enableAutoRefresh();
    int doubts = page.incompleteAnswerCount();
    var _ = monitor.awaitTopology(page);
    boolean listed = page.incompleteAnswerCount() == doubts;
    List<Map<String, Object>> groups =
        monitor.backlogHistories().entrySet().stream()
            .map(one -> groupModel(page, one.getKey(), one.getValue()))
            .toList();
    return new PageView(
        "overview",
        "Overview",
        PageView.model(
            "tiles",
            tiles.stream().map(tile -> tile.apply(page)).toList(),
            "groups",
            groups,
            "listed",
            listed));
  }

  private static Map<String, Object> groupModel(
      PageContext page, ConsoleTopicGroup group, BacklogHistory history) {
    Optional<Backlog> now =
        Optional.ofNullable(history.lastKnownBacklog())
            .filter(_ -> history.hasLastCountSucceeded());
    double rate = history.growthPerSecond();
    return group.toModel(
        "messages", now.map(OverviewPage::formatMessageCount).orElse("–"),
        "rate", Math.abs(rate) < 0.05 ? null : String.format(Locale.ROOT, "%+,.1f/s", rate),
        "growing", rate >= 0.05,
        "age", now.flatMap(Backlog::age).map(Spans::shown).orElse(null),
        "problem",
            page.formatter.formatLine(
                now.map(Backlog::heldBack).orElse(history.lastRefusalReason())),
        "chart", BacklogChart.toModel(history.samples()));
  }

  private static String formatMessageCount(Backlog backlog) {
    String bound =
        switch (backlog.quality()) {
          case AT_MOST -> backlog.messages() == 0 ? "" : "≤ ";
          case AT_LEAST -> "≥ ";
          case ESTIMATE, UNKNOWN -> "≈ ";
          case EXACT -> "";
        };
    return bound + PageFormatter.formatNumber(backlog.messages());
  }
}
