// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import java.util.List;

/** No broker: measures the cost of Bowline's own code. */
final class NoBrokerFixture implements SendFixture {
  private static final int WINDOW = 10_000;

  @Override
  public String title() {
    return "No broker: Bowline's own code alone";
  }

  @Override
  public List<Discipline> disciplines() {
    List<Entry<Contestant.Opener>> entries =
        List.of(
            Entry.baseline(
                "Bowline, confirmed at once", BowlineContestant.opener("none://at-once", WINDOW)),
            Entry.baseline(
                "Bowline, confirmed by a thread",
                BowlineContestant.opener("none://threaded", WINDOW)));
    return List.of(
        new Discipline("pipelined", false, entries), new Discipline("one by one", true, entries));
  }

  @Override
  public String freshTopic(Discipline discipline) {
    return "benchmark";
  }

  @Override
  public void close() {}
}
