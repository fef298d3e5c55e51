// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Computes medians over repeated measurements. */
public final class Medians {
  private Medians() {}

  /** The median of one metric over all measurements. */
  public static <T> double of(List<T> turns, ToDoubleFunction<T> metric) {
    return median(turns.stream().mapToDouble(metric).sorted().toArray());
  }

  /**
   * Divides the contestant's rate by the baseline's in each round, and formats the median, lowest
   * and highest ratio.
   */
  public static String formatRateRatios(List<Turn> contestantTurns, List<Turn> baselineTurns) {
    double[] ratios = new double[contestantTurns.size()];
    for (int i = 0; i < ratios.length; i++) {
      ratios[i] =
          contestantTurns.get(i).messagesPerSecond() / baselineTurns.get(i).messagesPerSecond();
    }
    Arrays.sort(ratios);
    return String.format(
        Locale.ROOT, "%.2f (%.2f to %.2f)", median(ratios), ratios[0], ratios[ratios.length - 1]);
  }

  private static double median(double[] sorted) {
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
