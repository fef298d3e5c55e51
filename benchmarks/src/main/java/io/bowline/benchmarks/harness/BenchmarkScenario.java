// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import java.time.Duration;
import java.util.List;

/** A benchmark's servers and workload, with the implementations that are compared on them. */
public interface BenchmarkScenario extends AutoCloseable {

  /** The title of the scenario's table of results. */
  String title();

  /** The implementations to compare, with the baselines first. */
  List<NamedContestant<BenchmarkScenario.Measurer>> contestants();

  @Override
  void close();

  /** Takes timed measurements of one of the compared implementations. */
  @FunctionalInterface
  interface Measurer {
    /**
     * Runs one measurement of about this length; throws if anything failed, so that there is no
     * result.
     */
    MeasurementResult measureOnce(Duration time) throws Exception;
  }
}
