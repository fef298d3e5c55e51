// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.Map;

/**
 * A number on the overview. It shows as certain only if nothing was missing while it was counted.
 */
final class Tile {
  private final Page page;
  private final int omissionsBefore;

  /**
   * Creates a tile. This must happen before its number is read, so that failed reads are noticed.
   */
  Tile(Page page) {
    this.page = page;
    this.omissionsBefore = page.omissionCount();
  }

  /** The count of something that needs an operator. */
  Map<String, Object> problemCountModel(String label, String link, long count, String detail) {
    if (page.omissionCount() == omissionsBefore) {
      return of(label, link, Shown.formatNumber(count), detail, count == 0 ? "good" : "bad");
    }
    return count == 0
        ? unknownCountModel(label, link, "")
        : of(label, link, "≥ " + Shown.formatNumber(count), "incomplete", "bad");
  }

  /** A tile without a number, with the reason if nothing was missing. */
  Map<String, Object> unknownCountModel(String label, String link, String why) {
    return of(
        label, link, "–", page.omissionCount() == omissionsBefore ? why : "not known", "none");
  }

  static Map<String, Object> of(
      String label, String link, String value, String detail, String level) {
    return View.model(
        "label", label, "link", link, "value", value, "detail", detail, "level", level);
  }
}
