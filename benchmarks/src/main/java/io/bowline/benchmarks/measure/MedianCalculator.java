// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Computes medians over repeated measurements. */
public final class MedianCalculator {
  private MedianCalculator() {}

  /** The median of one metric over all measurements. */
  public static <T> double of(List<T> measurements, ToDoubleFunction<T> metric) {
    return median(measurements.stream().mapToDouble(metric).sorted().toArray());
  }

  /**
   * Divides the contestant's median rate by the baseline's, and formats that with the lowest and
   * highest ratio of a single round.
   */
  public static String formatRateRatios(
      List<MeasurementResult> contestantResults, List<MeasurementResult> baselineResults) {
    return formatRateRatios(
        contestantResults, baselineResults, MeasurementResult::messagesPerSecond);
  }

  /** Formats the same ratios for results of any type, whose rates this function returns. */
  public static <T> String formatRateRatios(
      List<T> contestantResults, List<T> baselineResults, ToDoubleFunction<T> rate) {
    double[] ratios = new double[Math.min(contestantResults.size(), baselineResults.size())];
    for (int i = 0; i < ratios.length; i++) {
      ratios[i] =
          rate.applyAsDouble(contestantResults.get(i)) / rate.applyAsDouble(baselineResults.get(i));
    }
    Arrays.sort(ratios);
    double ofMedians = of(contestantResults, rate) / of(baselineResults, rate);
    return String.format(
        Locale.ROOT, "%.2f (%.2f to %.2f)", ofMedians, ratios[0], ratios[ratios.length - 1]);
  }

  private static double median(double[] sorted) {
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
