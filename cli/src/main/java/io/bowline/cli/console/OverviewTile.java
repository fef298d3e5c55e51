// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.Map;

/**
 * A number on the overview. It shows as certain only if nothing was missing while it was counted.
 */
final class OverviewTile {
  private final PageContext page;
  private final int incompleteAnswersAtStart;

  /**
   * Creates a tile. This must happen before its number is read, so that failed reads are noticed.
   */
  OverviewTile(PageContext page) {
    this.page = page;
    this.incompleteAnswersAtStart = page.incompleteAnswerCount();
  }

  /**
   * Builds the tile for a count of problems. The count shows as a lower bound or as unknown if an
   * answer was missing.
   */
  Map<String, Object> problemCountModel(String label, String link, long count, String detail) {
    if (page.incompleteAnswerCount() == incompleteAnswersAtStart) {
      return of(
          label, link, PageFormatter.formatNumber(count), detail, count == 0 ? "good" : "bad");
    }
    return count == 0
        ? unknownCountModel(label, link, "")
        : of(label, link, "≥ " + PageFormatter.formatNumber(count), "incomplete", "bad");
  }

  /**
   * Builds a tile without a number. It shows the given reason, or "not known" if an answer was
   * missing.
   */
  Map<String, Object> unknownCountModel(String label, String link, String reason) {
    return of(
        label,
        link,
        "–",
        page.incompleteAnswerCount() == incompleteAnswersAtStart ? reason : "not known",
        "none");
  }

  static Map<String, Object> of(
      String label, String link, String value, String detail, String level) {
    return PageView.model(
        "label", label, "link", link, "value", value, "detail", detail, "level", level);
  }
}
