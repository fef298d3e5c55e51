// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import static io.bowline.telemetry.engine.MeterSet.gauge;

import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.engine.ArrivalKind;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The metrics of gaps. Thread-safe. */
public final class GapMeters {
  private static final Set<ArrivalKind> COUNTED =
      EnumSet.of(
          ArrivalKind.LATE,
          ArrivalKind.DUPLICATE,
          ArrivalKind.BASELINE,
          ArrivalKind.RESTARTED,
          ArrivalKind.ZOMBIE,
          ArrivalKind.OTHER_LANE);

  private final MeterSet meters;
  private final Tags tags;
  private final Map<State, Counter> numbers = new EnumMap<>(State.class);
  private final Map<ArrivalKind, Counter> counters = new EnumMap<>(ArrivalKind.class);
  private final Counter unchecked;
  private final Counter garbled;
  private final Counter mismatched;

  public GapMeters(MeterSet meters, Tags tags) {
    this.meters = meters;
    this.tags = tags;
    String missed = "Numbers of lanes that were missed, and what became of them";
    unchecked = meters.counter("bowline.consumer.gaps", missed, tags.and("change", "unchecked"));
    for (State state : State.values()) {
      if (state != State.SUSPECT) {
        String change = state == State.GAP ? "found" : state.name().toLowerCase(Locale.ROOT);
        numbers.put(
            state, meters.counter("bowline.consumer.gaps", missed, tags.and("change", change)));
      }
    }
    for (ArrivalKind sight : COUNTED) {
      String what = "Messages whose numbers are not simply the next ones of their lanes";
      String seen = sight.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      counters.put(sight, meters.counter("bowline.consumer.numbers", what, tags.and("seen", seen)));
    }
    garbled =
        meters.counter(
            "bowline.consumer.stamps.garbled", "Messages whose stamp cannot be read", tags);
    String ofAnother = "Messages whose stamp was written for another body or topic";
    mismatched = meters.counter("bowline.consumer.stamps.mismatched", ofAnother, tags);
  }

  /** Registers gauges for open gaps. */
  public void open(GapView view) {
    String suspect = "Numbers that may still come";
    meters.addGauge(
        gauge("bowline.consumer.gaps.suspect", "numbers", suspect, tags), view::suspects);
    String open = "Numbers that are missing";
    meters.addGauge(gauge("bowline.consumer.gaps.open", "numbers", open, tags), view::missing);
    String age = "How long the oldest gap has been missed";
    meters.addLargest(
        gauge("bowline.consumer.gaps.age", "seconds", age, tags), view::oldestSeconds);
  }

  /** Counts a gap, or a change of one. */
  void reported(Gap gap) {
    Counter counter = numbers.get(gap.state());
    if (counter != null) {
      counter.increment((double) GapView.numbers(gap));
    }
  }

  /** Counts absent numbers of which it is unknown whether they are lost. */
  void unchecked(long absent) {
    unchecked.increment((double) absent);
  }

  /** Counts a message whose number is not simply the next one of its lane. */
  void saw(ArrivalKind sight) {
    Counter counter = counters.get(sight);
    if (counter != null) {
      counter.increment();
    }
  }

  /** A message with a stamp that cannot be read arrived. */
  void garbled() {
    garbled.increment();
  }

  /** A message with the stamp of another one arrived. */
  void mismatched() {
    mismatched.increment();
  }
}
