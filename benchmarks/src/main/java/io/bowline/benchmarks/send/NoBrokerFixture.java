// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.NamedContestant;
import java.util.List;

/** No broker: measures the cost of Bowline's own code. */
final class NoBrokerFixture implements SendBenchmarkFixture {
  private static final int WINDOW = 10_000;

  @Override
  public String title() {
    return "No broker: Bowline's own code alone";
  }

  @Override
  public List<Comparison> comparisons() {
    List<NamedContestant<ProducerUnderTest.Opener>> entries =
        List.of(
            NamedContestant.baseline(
                "Bowline, confirmed at once",
                BowlineProducerAdapter.opener("none://at-once", WINDOW)),
            NamedContestant.baseline(
                "Bowline, confirmed by a thread",
                BowlineProducerAdapter.opener("none://threaded", WINDOW)));
    return List.of(
        new Comparison("pipelined", false, entries), new Comparison("one by one", true, entries));
  }

  @Override
  public String freshTopic(Comparison comparison) {
    return "benchmark";
  }

  @Override
  public void close() {}
}
