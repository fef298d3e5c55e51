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
public final class ResentGaps {
  /** Precedes the name of the group, to form the name under which resends are stored. */
  private static final String PREFIX = "bowline-resent:";

  private final Map<Integer, List<ChainState>> lanes;

  private ResentGaps(Map<Integer, List<ChainState>> lanes) {
    this.lanes = lanes;
  }

  public static ResentGaps read(GapStore store, String topic, String group) {
    return new ResentGaps(store.read(topic, PREFIX + group));
  }

  /** When all messages of this gap were last sent again; empty if they were not. */
  public Optional<Instant> of(Gap gap) {
    return ranges(lanes.getOrDefault(gap.lane(), List.of()), gap).stream()
        .filter(range -> range.from() <= gap.from() && gap.to() <= range.to())
        .map(range -> Instant.ofEpochMilli(range.since()))
        .max(Comparator.naturalOrder());
  }

  private static List<Absent> ranges(List<ChainState> chains, Gap of) {
    return chains.stream()
        .filter(chain -> chain.epoch() == of.epoch() && chain.source().equals(of.source()))
        .flatMap(chain -> chain.missing().stream())
        .toList();
  }

  /**
   * Records that a gap was resent. A chain keeps as many records as it can have gaps.
   *
   * @return false if somebody else has recorded one in its lane at the same moment
   */
  public static boolean record(GapStore store, Gap gap, Instant now) {
    Claim claim = store.claim(new GroupLane(gap.topic(), PREFIX + gap.group(), gap.lane()));
    List<Absent> all = new ArrayList<>(ranges(claim.chains(), gap));
    all.add(new Absent(gap.from(), gap.to(), now.toEpochMilli(), true, true, List.of()));
    List<Absent> kept = all.subList(Math.max(0, all.size() - MissingRanges.MAX), all.size());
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
