// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import io.bowline.cli.prove.ledger.ProofLedgerEntry;
import io.bowline.cli.prove.ledger.ProofLedgerReader;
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
final class FalseGapDetector {
  /**
   * The highest offset within a gap whose arrival is tracked separately, which bounds the memory.
   * Later sequence numbers count as one, which cannot make a real gap look false.
   */
  private static final int MAX_TRACKED_OFFSET_IN_GAP = 1 << 24;

  private record GapRange(long lane, long from, long to) {}

  /** What members received of one gap. */
  private static final class ReceivedInGap {
    final BitSet receivedOffsetsInGap = new BitSet();
    long messageAtLowestOffset;
    boolean lostAfterDelivery;
  }

  private final Map<Long, Map<GapRange, ReceivedInGap>> gapsByChain = new HashMap<>();

  void add(long chain, long lane, long from, long to) {
    gapsByChain
        .computeIfAbsent(chain, _ -> new HashMap<>())
        .putIfAbsent(new GapRange(lane, from, to), new ReceivedInGap());
  }

  long count() {
    return allGaps().size();
  }

  /** How many gaps include a message that was lost after a member had received it. */
  long countWithReceivedMessages() {
    return allGaps().stream().filter(gap -> gap.getValue().lostAfterDelivery).count();
  }

  private List<Map.Entry<GapRange, ReceivedInGap>> allGaps() {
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
      Consumer<GuaranteeViolation> onViolation)
      throws IOException {
    if (!gapsByChain.isEmpty()) {
      new ProofLedgerReader(ledger)
          .readNewEntries(entry -> {
            if (entry.kind() == ProofLedgerEntry.Kind.RECEIVED) {
              recordArrival(entry.values()[0], entry.values()[1], entry.values()[2], isStillStored);
            }
          });
    }
    List<GuaranteeViolation> refuted =
        allGaps().stream()
            .filter(gap -> isFalseGap(gap.getKey(), gap.getValue(), anyLost))
            .map(gap -> toViolation(gap.getKey(), gap.getValue()))
            .toList();
    refuted.forEach(onViolation);
    return refuted.size();
  }

  private void recordArrival(
      long message, long chain, long sequenceNumber, LongPredicate isStillStored) {
    gapsByChain
        .getOrDefault(chain, Map.of())
        .forEach((gap, arrivals) -> {
          if (sequenceNumber > 0 && gap.from <= sequenceNumber && sequenceNumber <= gap.to) {
            int offset =
                (int) Math.min(MAX_TRACKED_OFFSET_IN_GAP, sequenceNumber - Math.max(0, gap.from));
            arrivals.receivedOffsetsInGap.set(offset);
            if (arrivals.receivedOffsetsInGap.nextSetBit(0) == offset) {
              arrivals.messageAtLowestOffset = message;
            }
            arrivals.lostAfterDelivery |= !isStillStored.test(message);
          }
        });
  }

  private static boolean isFalseGap(GapRange gap, ReceivedInGap arrivals, boolean anyLost) {
    long needed = anyLost ? gap.to - gap.from + 1 : 1;
    return !arrivals.lostAfterDelivery && arrivals.receivedOffsetsInGap.cardinality() >= needed;
  }

  private static GuaranteeViolation toViolation(GapRange gap, ReceivedInGap arrivals) {
    return new GuaranteeViolation(
        CheckedGuarantee.GAPS_REAL,
        arrivals.messageAtLowestOffset,
        "arrived as number %s of lane %s, but %s to %s were reported as lost"
            .formatted(
                gap.from + arrivals.receivedOffsetsInGap.nextSetBit(0),
                gap.lane,
                gap.from,
                gap.to));
  }
}
