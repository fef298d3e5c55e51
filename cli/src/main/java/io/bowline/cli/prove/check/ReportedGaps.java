// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import io.bowline.cli.prove.ledger.Entry;
import io.bowline.cli.prove.ledger.LedgerReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * The gaps that members reported. That a member received a message of a gap does not make that gap
 * a false alarm, since the broker can lose a message after its delivery.
 */
final class ReportedGaps {
  /**
   * The highest offset within a gap whose arrival is tracked separately, which bounds the memory.
   * Later sequence numbers count as one, which cannot make a real gap look false.
   */
  private static final int MAX_TRACKED_OFFSET_IN_GAP = 1 << 24;

  private record Range(long lane, long from, long to) {}

  /** What members received of one gap. */
  private static final class Arrivals {
    final BitSet receivedOffsetsInGap = new BitSet();
    long messageAtLowestOffset;
    boolean lostAfterDelivery;
  }

  private final Map<Long, Map<Range, Arrivals>> gapsByChain = new HashMap<>();

  void add(long chain, long lane, long from, long to) {
    gapsByChain
        .computeIfAbsent(chain, unused -> new HashMap<>())
        .putIfAbsent(new Range(lane, from, to), new Arrivals());
  }

  long count() {
    return allGaps().size();
  }

  /** How many gaps include a message that was lost after a member had received it. */
  long countWithReceivedMessages() {
    return allGaps().stream().filter(gap -> gap.getValue().lostAfterDelivery).count();
  }

  private List<Map.Entry<Range, Arrivals>> allGaps() {
    return gapsByChain.values().stream().flatMap(gaps -> gaps.entrySet().stream()).toList();
  }

  /**
   * Passes a violation to the callback for each gap that was a false alarm, and returns their
   * number. It reads the ledger again, since numbers arrive before and after their report.
   *
   * @param isStillStored whether the broker still has a message
   * @param anyLost whether the run has lost a message, which a number that never arrived can be
   */
  long reportFalseGaps(
      Path ledger,
      LongPredicate isStillStored,
      boolean anyLost,
      Consumer<Contradiction> onContradiction)
      throws IOException {
    if (!gapsByChain.isEmpty()) {
      new LedgerReader(ledger)
          .readNewEntries(
              entry -> {
                if (entry.kind() == Entry.Kind.RECEIVED) {
                  recordArrival(
                      entry.values()[0], entry.values()[1], entry.values()[2], isStillStored);
                }
              });
    }
    List<Contradiction> refuted =
        allGaps().stream()
            .filter(gap -> isFalseGap(gap.getKey(), gap.getValue(), anyLost))
            .map(gap -> toContradiction(gap.getKey(), gap.getValue()))
            .toList();
    refuted.forEach(onContradiction);
    return refuted.size();
  }

  private void recordArrival(
      long message, long chain, long sequenceNumber, LongPredicate isStillStored) {
    gapsByChain
        .getOrDefault(chain, Map.of())
        .forEach(
            (gap, arrivals) -> {
              if (sequenceNumber > 0 && gap.from <= sequenceNumber && sequenceNumber <= gap.to) {
                int offset =
                    (int)
                        Math.min(MAX_TRACKED_OFFSET_IN_GAP, sequenceNumber - Math.max(0, gap.from));
                arrivals.receivedOffsetsInGap.set(offset);
                if (arrivals.receivedOffsetsInGap.nextSetBit(0) == offset) {
                  arrivals.messageAtLowestOffset = message;
                }
                arrivals.lostAfterDelivery |= !isStillStored.test(message);
              }
            });
  }

  private static boolean isFalseGap(Range gap, Arrivals arrivals, boolean anyLost) {
    long needed = anyLost ? gap.to - gap.from + 1 : 1;
    return !arrivals.lostAfterDelivery && arrivals.receivedOffsetsInGap.cardinality() >= needed;
  }

  private static Contradiction toContradiction(Range gap, Arrivals arrivals) {
    return new Contradiction(
        Promise.GAPS_REAL,
        arrivals.messageAtLowestOffset,
        "arrived as number %s of lane %s, but %s to %s were reported as lost"
            .formatted(
                gap.from + arrivals.receivedOffsetsInGap.nextSetBit(0),
                gap.lane,
                gap.from,
                gap.to));
  }
}
