// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The gaps of a group whose messages an operator has sent again. Such a gap stays open until it is
 * dismissed, so without this record a second operator would resend it too. Like dismissals, the
 * records have lanes of their own in the gap store. Immutable.
 */
public final class GapResendHistory {
  /** Precedes the name of the group, to form the name under which resends are stored. */
  private static final String GROUP_PREFIX = "bowline-resent:";

  /** A claim of the lane for another gap makes a save fail. */
  private static final int MAX_ATTEMPTS = 5;

  private final Map<Integer, List<ChainState>> chainsByLane;

  private GapResendHistory(Map<Integer, List<ChainState>> chainsByLane) {
    this.chainsByLane = chainsByLane;
  }

  public static GapResendHistory read(GapStore store, String topic, String group) {
    return new GapResendHistory(store.read(topic, GROUP_PREFIX + group));
  }

  /**
   * A resend of a gap.
   *
   * @param isComplete whether it has sent all messages; false while it runs
   */
  public record Resend(Instant at, boolean isComplete) {}

  /** The last resend of this gap; empty if there was none. */
  public Optional<Resend> findLastResend(Gap gap) {
    return findLast(
        resentRangesOfChain(chainsByLane.getOrDefault(gap.lane(), List.of()), gap), gap);
  }

  /** When all messages of this gap were last sent again; empty if they were not. */
  public Optional<Instant> lastResentAt(Gap gap) {
    return findLastResend(gap).filter(Resend::isComplete).map(Resend::at);
  }

  private static Optional<Resend> findLast(List<Absent> ranges, Gap gap) {
    return ranges.stream()
        .filter(range -> range.from() <= gap.from() && gap.to() <= range.to())
        .map(range -> new Resend(Instant.ofEpochMilli(range.since()), range.told()))
        .max(Comparator.comparing(Resend::at).thenComparing(Resend::isComplete));
  }

  private static List<Absent> resentRangesOfChain(List<ChainState> chains, Gap gap) {
    return chains.stream()
        .filter(chain -> chain.epoch() == gap.epoch() && chain.source().equals(gap.source()))
        .flatMap(chain -> chain.missing().stream())
        .toList();
  }

  /**
   * Records a resend, unless another one than the expected is the last by now. So of two operators
   * who have seen the same history, only one may send. A chain keeps as many records as it can have
   * gaps.
   *
   * @param next replaces the expected one; empty to leave no record of this gap
   */
  public static boolean tryRecordResend(
      GapStore store, Gap gap, Optional<Resend> expected, Optional<Resend> next) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Claim claim = store.claim(new GroupLane(gap.topic(), GROUP_PREFIX + gap.group(), gap.lane()));
      List<Absent> all = new ArrayList<>(resentRangesOfChain(claim.chains(), gap));
      if (!findLast(all, gap).equals(expected)) {
        return false;
      }
      all.removeIf(range -> range.from() == gap.from() && range.to() == gap.to());
      next.map(one ->
              new Absent(
                  gap.from(), gap.to(), one.at.toEpochMilli(), true, one.isComplete, List.of()))
          .ifPresent(all::add);
      if (store.save(claim, List.of(toState(gap, all)))) {
        return true;
      }
    }
    return false;
  }

  private static ChainState toState(Gap gap, List<Absent> ranges) {
    int first = Math.max(0, ranges.size() - MissingRangeList.DEFAULT_MAX_RANGES);
    return new ChainState(
        gap.source(),
        gap.epoch(),
        new Extent(1, 0, true),
        List.of(),
        List.of(),
        List.of(),
        ranges.subList(first, ranges.size()),
        Counts.NONE);
  }
}
