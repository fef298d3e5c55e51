// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.Locale;

/**
 * Draws throughput ratios as bars in SVG, on a background of its own, so that it suits light and
 * dark pages.
 */
@SuppressWarnings("InlineFormatString") // the templates are easier to read apart
final class ThroughputBarChart {
  private static final int BARS_LEFT_X = 510;
  private static final int BARS_WIDTH = 230;
  private static final int BARS_TOP_Y = 64;
  private static final int ROW_HEIGHT = 36;

  private static final String SVG_HEADER_TEMPLATE =
      """
      <svg xmlns="http://www.w3.org/2000/svg" width="900" height="%1$d" viewBox="0 0 900 %1$d" role="img" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2937">
        <title>Bowline's throughput as a ratio to a baseline</title>
        <rect x="0.5" y="0.5" width="899" height="%2$d" rx="12" fill="#ffffff" stroke="#d0d7de"/>
        <text x="20" y="30" font-size="15" font-weight="bold">Bowline's throughput as a ratio to a baseline</text>
        <text x="%3$.0f" y="54" font-size="12" fill="#556070" text-anchor="middle">baseline = 1</text>
        <path d="M%3$.0f 60V%4$d" stroke="#556070" stroke-dasharray="4 3"/>
      """;
  private static final String BAR_TEMPLATE =
      """
        <g transform="translate(%d %d)">
          <text x="-12" y="14" text-anchor="end">%s</text>
          <text x="-12" y="28" font-size="11" fill="#556070" text-anchor="end">against %s</text>
          <rect y="8" width="%.0f" height="20" rx="2" fill="#7fb0ea"/>
          <text x="%d" y="23" font-weight="bold" text-anchor="end">%.2f</text>
          <text x="%d" y="23" font-size="11" fill="#556070">%s</text>
        </g>
      """;

  private ThroughputBarChart() {}

  static String renderSvg(List<ThroughputRatio> figures) {
    double unit =
        BARS_WIDTH
            / Math.max(1, figures.stream().mapToDouble(one -> one.rate().ratio()).max().orElse(1));
    int bottom = BARS_TOP_Y + ROW_HEIGHT * figures.size();
    StringBuilder svg =
        new StringBuilder(
            String.format(
                Locale.ROOT,
                SVG_HEADER_TEMPLATE,
                bottom + 16,
                bottom + 15,
                BARS_LEFT_X + unit,
                bottom));
    int y = BARS_TOP_Y;
    for (ThroughputRatio one : figures) {
      svg.append(
          String.format(
              Locale.ROOT,
              BAR_TEMPLATE,
              BARS_LEFT_X,
              y,
              one.row().workloadLabel().replace("`", ""),
              one.row().baselineLabel().replace("`", "") + one.formatPeerRatios(),
              unit * one.rate().ratio(),
              BARS_WIDTH + 50,
              one.rate().ratio(),
              BARS_WIDTH + 56,
              one.rate().formatRange()));
      y += ROW_HEIGHT;
    }
    return svg.append("</svg>\n").toString();
  }
}
