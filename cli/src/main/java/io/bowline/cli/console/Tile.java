// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.Map;

/**
 * A number on the overview. It shows as certain only if nothing was missing while it was counted.
 */
final class Tile {
  private final Page page;
  private final int doubtsBefore;

  /**
   * Creates a tile. This must happen before its number is read, so that failed reads are noticed.
   */
  Tile(Page page) {
    this.page = page;
    this.doubtsBefore = page.doubts();
  }

  /** The count of something that needs an operator. */
  Map<String, Object> problems(String label, String link, long count, String detail) {
    if (page.doubts() == doubtsBefore) {
      return of(label, link, Shown.number(count), detail, count == 0 ? "good" : "bad");
    }
    return count == 0
        ? unknown(label, link, "")
        : of(label, link, "≥ " + Shown.number(count), "incomplete", "bad");
  }

  /** A tile without a number, with the reason if nothing was missing. */
  Map<String, Object> unknown(String label, String link, String why) {
    return of(label, link, "–", page.doubts() == doubtsBefore ? why : "not known", "none");
  }

  static Map<String, Object> of(
      String label, String link, String value, String detail, String level) {
    return View.model(
        "label", label, "link", link, "value", value, "detail", detail, "level", level);
  }
}
