// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.BenchmarkRoundRunner;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.send.ProducerMeasurement.Result;
import io.bowline.benchmarks.send.SendBenchmarkFixture.Comparison;
import java.util.List;
import java.util.Map;

/**
 * One comparison of producers with one body size: several rounds of all contestants, after warm-up
 * rounds. The order is reversed in each round.
 */
record ProducerComparisonRunner(
    SendBenchmarkFixture fixture, Comparison comparison, BenchmarkOptions options) {
  /** The most bytes in flight: Bowline's default, and the same for all. */
  static final long WINDOW_BYTES = 16L << 20;

  /** The results of each contestant, in the order of the rounds. */
  Map<String, List<Result>> measureAllRounds(int bodyBytes) throws Exception {
    return BenchmarkRoundRunner.measureAll(
        options,
        comparison.contestants(),
        entry -> entry.name(),
        (entry, round) -> measureOnce(entry, bodyBytes, round));
  }

  /**
   * Measures one producer once, with a new client that knows nothing of the topics of earlier
   * measurements.
   */
  private Result measureOnce(
      NamedContestant<ProducerUnderTest.Opener> entry, int bodyBytes, int roundNumber)
      throws Exception {
    String topic = fixture.freshTopic(comparison);
    SendOutcomeCounter tally = new SendOutcomeCounter();
    try (ProducerUnderTest contestant = entry.implementation().open(tally)) {
      ProducerMeasurement round =
          new ProducerMeasurement(contestant, tally, bodyBytes, options.measurementDuration());
      Result result =
          comparison.awaitsEachConfirm()
              ? round.measureOneByOne(topic)
              : round.measurePipelined(topic);
      result.throughput().printProgress(options, roundNumber, entry.name());
      return result;
    }
  }
}
