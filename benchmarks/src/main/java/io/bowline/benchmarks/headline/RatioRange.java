// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.Locale;

/** A ratio of two median rates, and bounds between which the ratio of each single round lies. */
record RatioRange(double ratio, double least, double most) {
  /** Parses a cell such as {@code 0.75 (0.55 to 0.90)}. */
  static RatioRange parse(String cell) {
    String[] numbers = cell.split(" \\(| to |\\)", -1);
    return new RatioRange(
        Double.parseDouble(numbers[0]),
        Double.parseDouble(numbers[1]),
        Double.parseDouble(numbers[2]));
  }

  String formatRange() {
    return String.format(Locale.ROOT, "(%.2f to %.2f)", least, most);
  }

  String format() {
    return String.format(Locale.ROOT, "%.2f %s", ratio, formatRange());
  }
}
