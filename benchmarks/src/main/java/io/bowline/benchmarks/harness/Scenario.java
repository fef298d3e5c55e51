// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Turn;
import java.time.Duration;
import java.util.List;

/** A benchmark's servers and workload, with the implementations that are compared on them. */
public interface Scenario extends AutoCloseable {

  /** The title of the scenario's table of results. */
  String title();

  /** The implementations to compare, with the baselines first. */
  List<Entry<Scenario.Turner>> contestants();

  /** A note below the table, created after all measurements. */
  default String tableFootnote() throws Exception {
    return "";
  }

  @Override
  void close();

  /** Takes timed measurements of one of the compared implementations. */
  @FunctionalInterface
  interface Turner {
    /**
     * Runs one measurement of about this length; throws if anything failed, so that there is no
     * result.
     */
    Turn measureTurn(Duration time) throws Exception;
  }
}
