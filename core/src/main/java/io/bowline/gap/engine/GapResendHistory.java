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

  private final Map<Integer, List<ChainState>> chainsByLane;

  private GapResendHistory(Map<Integer, List<ChainState>> chainsByLane) {
    this.chainsByLane = chainsByLane;
  }

  public static GapResendHistory read(GapStore store, String topic, String group) {
    return new GapResendHistory(store.read(topic, GROUP_PREFIX + group));
  }

  /** When all messages of this gap were last sent again; empty if they were not. */
  public Optional<Instant> lastResentAt(Gap gap) {
    return resentRangesOfChain(chainsByLane.getOrDefault(gap.lane(), List.of()), gap).stream()
        .filter(range -> range.from() <= gap.from() && gap.to() <= range.to())
        .map(range -> Instant.ofEpochMilli(range.since()))
        .max(Comparator.naturalOrder());
  }

  private static List<Absent> resentRangesOfChain(List<ChainState> chains, Gap gap) {
    return chains.stream()
        .filter(chain -> chain.epoch() == gap.epoch() && chain.source().equals(gap.source()))
        .flatMap(chain -> chain.missing().stream())
        .toList();
  }

  /**
   * Records that a gap was resent. A chain keeps as many records as it can have gaps.
   *
   * @return false if somebody else has recorded one in its lane at the same moment
   */
  public static boolean tryRecordResend(GapStore store, Gap gap, Instant now) {
    Claim claim = store.claim(new GroupLane(gap.topic(), GROUP_PREFIX + gap.group(), gap.lane()));
    List<Absent> all = new ArrayList<>(resentRangesOfChain(claim.chains(), gap));
    all.add(new Absent(gap.from(), gap.to(), now.toEpochMilli(), true, true, List.of()));
    List<Absent> kept =
        all.subList(Math.max(0, all.size() - MissingRangeList.DEFAULT_MAX_RANGES), all.size());
    ChainState state =
        new ChainState(
            gap.source(),
            gap.epoch(),
            new Extent(1, 0, true),
            List.of(),
            List.of(),
            List.of(),
            kept,
            Counts.NONE);
    return store.save(claim, List.of(state));
  }
}
