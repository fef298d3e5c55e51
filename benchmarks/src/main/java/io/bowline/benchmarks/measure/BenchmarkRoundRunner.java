// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Measures the compared implementations one after another, in an order that is reversed each round.
 */
public final class BenchmarkRoundRunner {
  private BenchmarkRoundRunner() {}

  /** Measures one of the compared implementations once; warm-up rounds have negative numbers. */
  @FunctionalInterface
  public interface ContestantMeasurer<C, T> {
    T measureOnce(C contestant, int round) throws Exception;
  }

  /**
   * Measures each contestant in every round, and returns the results without the warm-ups, by the
   * contestant's name.
   */
  public static <C, T> Map<String, List<T>> measureAll(
      BenchmarkOptions options,
      List<C> contestants,
      Function<C, String> name,
      ContestantMeasurer<C, T> measurer)
      throws Exception {
    List<C> order = new ArrayList<>(contestants);
    Map<String, List<T>> results = new LinkedHashMap<>();
    for (int round = -options.warmUps(); round < options.rounds(); round++) {
      for (C contestant : order) {
        List<T> own = results.computeIfAbsent(name.apply(contestant), _ -> new ArrayList<>());
        T result = measurer.measureOnce(contestant, round);
        if (round >= 0) {
          own.add(result);
        }
      }
      Collections.reverse(order);
    }
    return results;
  }
}
