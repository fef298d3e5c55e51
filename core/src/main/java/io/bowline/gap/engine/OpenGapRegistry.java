// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The chains with missing numbers, what to report about them, and the open gaps. Pure. */
final class OpenGapRegistry implements ChainSequenceTracker.MissingRangeListener {
  private static final Comparator<Gap> REPORTED_THEN_OLDEST_FIRST =
      Comparator.comparing((Gap gap) -> gap.state() != State.GAP).thenComparing(Gap::since);

  private final String topic;
  private final String group;
  private final Consumer<ChainSequenceTracker> queueForSave;

  /** Chains with unreported missing numbers. */
  private final Set<ChainSequenceTracker> chainsWithUnreportedGaps = new HashSet<>();

  /** Chains with missing numbers, and some that had them. */
  private final Set<ChainSequenceTracker> chainsWithMissingNumbers = new LinkedHashSet<>();

  private List<GapEvent> pendingEvents = new ArrayList<>();
  private long changeCount;

  OpenGapRegistry(String topic, String group, Consumer<ChainSequenceTracker> queueForSave) {
    this.topic = topic;
    this.group = group;
    this.queueForSave = queueForSave;
  }

  @Override
  public void onRangeReported(ChainSequenceTracker chain, MissingRange range, State state) {
    Gap gap = toGap(chain, range, state);
    pendingEvents.add(
        state == State.GAP ? new GapEvent.GapFound(gap) : new GapEvent.GapChanged(gap));
    queueForSave.accept(chain);
    changeCount++;
  }

  @Override
  public void onKeyAdded(ChainSequenceTracker chain, MissingRange range) {
    if (range.reported()) {
      pendingEvents.add(new GapEvent.GapChanged(toGap(chain, range, State.GAP)));
    }
    queueForSave.accept(chain);
    changeCount++;
  }

  @Override
  public void onSuspectedGapAdded(ChainSequenceTracker chain) {
    chainsWithUnreportedGaps.add(chain);
    chainsWithMissingNumbers.add(chain);
    changeCount++;
  }

  @Override
  public void onSuspectedGapClosed(ChainSequenceTracker chain) {
    changeCount++;
  }

  @Override
  public void onUncheckedNumbers(
      ChainSequenceTracker chain, long first, long last, long absentCount) {
    pendingEvents.add(new GapEvent.NumbersUnchecked(toChainId(chain), first, last, absentCount));
  }

  @Override
  public void onRangeDropped(ChainSequenceTracker chain, MissingRange range) {
    pendingEvents.add(new GapEvent.GapEvicted(toGap(chain, range), false));
    changeCount++;
  }

  /** A chain has left the memory; {@code isStillInStore} if the gap store has it. */
  void onChainEvicted(ChainSequenceTracker chain, boolean isStillInStore) {
    chain
        .missingRanges()
        .forEach(range ->
            pendingEvents.add(new GapEvent.GapEvicted(toGap(chain, range), isStillInStore)));
    chainsWithUnreportedGaps.remove(chain);
    changeCount += chainsWithMissingNumbers.remove(chain) ? 1 : 0;
  }

  /**
   * Reports that a chain continues with this sequence number although its earlier state is unknown,
   * so that a loss directly before the number cannot be detected.
   */
  void reportForgottenChain(ChainSequenceTracker chain, long number) {
    pendingEvents.add(new GapEvent.ChainStateExpired(toChainId(chain), number));
  }

  /** Adds a gap that does not belong to a chain. */
  void report(Gap gap) {
    pendingEvents.add(new GapEvent.GapFound(gap));
  }

  /** Reports as gaps the missing numbers whose messages were known to be stored by this time. */
  void reportOverdue(long confirmedByMillis, boolean skipsCopies) {
    if (!chainsWithUnreportedGaps.isEmpty()) {
      chainsWithUnreportedGaps.removeIf(
          chain -> !chain.reportOverdue(confirmedByMillis, skipsCopies));
    }
  }

  /** Voids confirmed numbers that are missing and were not reported. */
  void voidSuspectedRanges() {
    for (ChainSequenceTracker chain : chainsWithUnreportedGaps) {
      for (MissingRange range : chain.missingRanges()) {
        if (range.isKnownStored() && !range.reported()) {
          chain.closeMissingRange(range.from(), range.to(), State.VOIDED);
          queueForSave.accept(chain);
        }
      }
    }
  }

  /** Returns the gap events that have not been reported yet, and forgets them. */
  List<GapEvent> takeEvents() {
    if (pendingEvents.isEmpty()) {
      return List.of();
    }
    List<GapEvent> taken = List.copyOf(pendingEvents);
    pendingEvents = new ArrayList<>();
    return taken;
  }

  Gap.Chain toChainId(ChainSequenceTracker chain) {
    return new Gap.Chain(topic, group, chain.source, chain.epoch, chain.lane);
  }

  private Gap toGap(ChainSequenceTracker chain, MissingRange range) {
    return toGap(chain, range, range.reported() ? State.GAP : State.SUSPECT);
  }

  private Gap toGap(ChainSequenceTracker chain, MissingRange range, State state) {
    return new Gap(
        toChainId(chain),
        range.from(),
        range.to(),
        range.keys(),
        Instant.ofEpochMilli(range.sinceMillis()),
        state);
  }

  /** A counter that changes whenever the open gaps may have changed. */
  long changeCount() {
    return changeCount;
  }

  /** The missing numbers now: reported before suspected ones, the oldest first. */
  List<Gap> all() {
    chainsWithMissingNumbers.removeIf(chain -> !chain.hasMissingNumbers());
    List<Gap> open = new ArrayList<>();
    for (ChainSequenceTracker chain : chainsWithMissingNumbers) {
      for (MissingRange range : chain.missingRanges()) {
        open.add(toGap(chain, range));
      }
    }
    open.sort(REPORTED_THEN_OLDEST_FIRST);
    return open;
  }

  void forgetLanes(Set<Integer> lanes) {
    chainsWithUnreportedGaps.removeIf(chain -> lanes.contains(chain.lane));
    if (chainsWithMissingNumbers.removeIf(chain -> lanes.contains(chain.lane))) {
      changeCount++;
    }
  }
}
