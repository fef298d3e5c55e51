// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import static io.bowline.telemetry.engine.MeterSet.gaugeId;

import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.engine.SequenceCheckResult;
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
  private static final Set<SequenceCheckResult> COUNTED_SEQUENCE_RESULTS =
      EnumSet.of(
          SequenceCheckResult.LATE,
          SequenceCheckResult.DUPLICATE,
          SequenceCheckResult.BASELINE,
          SequenceCheckResult.RESTARTED,
          SequenceCheckResult.ZOMBIE,
          SequenceCheckResult.OTHER_LANE);

  private final MeterSet meters;
  private final Tags tags;
  private final Map<State, Counter> countersByGapState = new EnumMap<>(State.class);
  private final Map<SequenceCheckResult, Counter> countersBySequenceResult =
      new EnumMap<>(SequenceCheckResult.class);
  private final Counter uncheckedNumbers;
  private final Counter lostCommits;
  private final Counter garbledStamps;
  private final Counter mismatchedStamps;

  public GapMeters(MeterSet meters, Tags tags) {
    this.meters = meters;
    this.tags = tags;
    String missed = "Numbers of lanes that were missed, and what became of them";
    uncheckedNumbers =
        meters.counter("bowline.consumer.gaps", missed, tags.and("change", "unchecked"));
    for (State state : State.values()) {
      if (state != State.SUSPECT) {
        String change = state == State.GAP ? "found" : state.name().toLowerCase(Locale.ROOT);
        countersByGapState.put(
            state, meters.counter("bowline.consumer.gaps", missed, tags.and("change", change)));
      }
    }
    for (SequenceCheckResult sight : COUNTED_SEQUENCE_RESULTS) {
      String what = "Messages whose numbers are not simply the next ones of their lanes";
      String seen = sight.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      countersBySequenceResult.put(
          sight, meters.counter("bowline.consumer.numbers", what, tags.and("seen", seen)));
    }
    lostCommits =
        meters.counter(
            "bowline.consumer.commits.lost",
            "How often the database of the gap store was found to have lost commits",
            tags);
    garbledStamps =
        meters.counter(
            "bowline.consumer.stamps.garbled", "Messages whose stamp cannot be read", tags);
    String ofAnother = "Messages whose stamp was written for another body or topic";
    mismatchedStamps = meters.counter("bowline.consumer.stamps.mismatched", ofAnother, tags);
  }

  /** Registers gauges for open gaps. */
  public void registerGauges(OpenGapView view) {
    String suspect = "Numbers that may still come";
    meters.addSumGauge(
        gaugeId("bowline.consumer.gaps.suspect", "numbers", suspect, tags),
        view::suspectedMessageCount);
    String open = "Numbers that are missing";
    meters.addSumGauge(
        gaugeId("bowline.consumer.gaps.open", "numbers", open, tags), view::missingMessageCount);
    String age = "How long the oldest gap has been missed";
    meters.addMaxGauge(
        gaugeId("bowline.consumer.gaps.age", "seconds", age, tags), view::oldestGapAgeSeconds);
  }

  /** Counts a gap, or a change of one. */
  void countGap(Gap gap) {
    Counter counter = countersByGapState.get(gap.state());
    if (counter != null) {
      counter.increment((double) OpenGapView.countMissingNumbers(gap));
    }
  }

  /** Counts absent numbers of which it is unknown whether they are lost. */
  void countUncheckedNumbers(long absentCount) {
    uncheckedNumbers.increment((double) absentCount);
  }

  /** Counts a message whose number is not simply the next one of its lane. */
  void countSequenceAnomaly(SequenceCheckResult kind) {
    Counter counter = countersBySequenceResult.get(kind);
    if (counter != null) {
      counter.increment();
    }
  }

  /** Counts one proof that the gap store's database has lost commits. */
  void countLostCommits() {
    lostCommits.increment();
  }

  /** A message with a stamp that cannot be read arrived. */
  void countGarbledStamp() {
    garbledStamps.increment();
  }

  /** Counts a message whose stamp was written for another body or topic. */
  void countMismatchedStamp() {
    mismatchedStamps.increment();
  }
}
