// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.LongStream;

/** Draws a backlog over time as paths of an SVG of 600 by 100 units. Failed counts leave holes. */
public final class BacklogChart {
  private static final int WIDTH = 600;
  private static final int HEIGHT = 100;

  private BacklogChart() {}

  /**
   * Returns the values of a chart for the template {@code overview}. There must be at least one
   * sample.
   */
  static Map<String, Object> toModel(List<BacklogHistory.Sample> samples) {
    Instant from = samples.getFirst().countedAt();
    Instant to = samples.getLast().countedAt();
    long millis = Math.max(1, Duration.between(from, to).toMillis());
    long top =
        roundUpAxisMaximum(
            samples.stream().mapToLong(BacklogHistory.Sample::messages).max().orElse(0));
    StringBuilder line = new StringBuilder();
    StringBuilder area = new StringBuilder();
    boolean open = false;
    for (BacklogHistory.Sample sample : samples) {
      if (sample.isFailure()) {
        area.append(open ? "V" + HEIGHT + "Z" : "");
      } else {
        double x = (double) WIDTH * Duration.between(from, sample.countedAt()).toMillis() / millis;
        double y = HEIGHT - (double) HEIGHT * sample.messages() / top;
        String point = String.format(Locale.ROOT, "%.1f %.1f", x, y);
        line.append(open ? "L" + point : "M" + point + "h0");
        area.append(open ? "" : String.format(Locale.ROOT, "M%.1f %d", x, HEIGHT));
        area.append('L').append(point);
      }
      open = !sample.isFailure();
    }
    area.append(open ? "V" + HEIGHT + "Z" : "");
    return PageView.model(
        "line",
        line,
        "area",
        area,
        "top",
        PageFormatter.formatNumber(top),
        "from",
        PageFormatter.timeModel(from));
  }

  /**
   * Returns the top of a chart's axis: the first of 10, 20, 50, 100, 200 … that is at least the
   * highest value.
   */
  public static long roundUpAxisMaximum(long highestValue) {
    long power = 10;
    while (power < highestValue / 10.0) {
      power *= 10;
    }
    long decade = power;
    return LongStream.of(1, 2, 5)
        .map(step -> step * decade)
        .filter(top -> top >= highestValue)
        .findFirst()
        .orElse(10 * decade);
  }
}
