// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Lists and dismisses the gaps in a store from outside of the group. Dismissals have lanes of their
 * own there, since a claim of the real lane would make its owner leave the group. The owner reads
 * them while it has an open gap.
 */
public final class GapStoreAdmin {
  /** What an operator can do about lost messages that no outbox has kept. */
  public static final String UNKEPT_MESSAGES_ADVICE =
      "Compare the sender's data with the receiver's, apply the missing effects by hand, and then"
          + " dismiss the gap. Messages that are sent anew have new ids, so the other groups of the"
          + " topic would process them twice";

  /** Precedes the name of the group, to form the name under which dismissals are stored. */
  private static final String GROUP_PREFIX = "bowline-dismissed:";

  /** How often a save is tried while others dismiss gaps of the same lane. */
  private static final int MAX_SAVE_ATTEMPTS = 5;

  private GapStoreAdmin() {}

  /** Reads the open gaps of a group: reported ones before suspected ones, the oldest first. */
  public static List<Gap> readOpenGaps(GapStore store, String topic, String group) {
    List<Gap> open = new ArrayList<>();
    store
        .read(topic, group)
        .forEach((lane, chains) -> {
          for (ChainState saved : chains) {
            Gap.Chain chain = new Gap.Chain(topic, group, saved.source(), saved.epoch(), lane);
            saved.missing().forEach(absent -> open.add(toGap(chain, absent)));
          }
        });
    open.removeIf(readDismissals(store, topic, group));
    open.addAll(store.losses(topic, group));
    open.sort(
        Comparator.comparing((Gap gap) -> gap.state() != State.GAP).thenComparing(Gap::since));
    return open;
  }

  private static Gap toGap(Gap.Chain chain, Absent absent) {
    Instant since = Instant.ofEpochMilli(absent.since());
    State state = absent.told() ? State.GAP : State.SUSPECT;
    return new Gap(chain, absent.from(), absent.to(), absent.keys(), since, state);
  }

  /** Reads the dismissals of a group; the result tests whether they cover a numbered gap. */
  public static Predicate<Gap> readDismissals(GapStore store, String topic, String group) {
    Map<Integer, List<ChainState>> lanes = store.read(topic, GROUP_PREFIX + group);
    return gap ->
        dismissedRangesOfChain(lanes.getOrDefault(gap.lane(), List.of()), gap.chain()).stream()
            .anyMatch(range -> range.from() <= gap.from() && gap.to() <= range.to());
  }

  private static List<Range> dismissedRangesOfChain(List<ChainState> chains, Gap.Chain id) {
    return chains.stream()
        .filter(chain -> chain.epoch() == id.epoch() && chain.source().equals(id.source()))
        .flatMap(chain -> chain.explained().stream())
        .toList();
  }

  /**
   * Dismisses the reported gaps within the given gap's numbers, and returns whether any was open.
   */
  public static boolean dismiss(GapStore store, Gap gap) {
    if (gap.cause() != Gap.Cause.UNKNOWN) {
      return store.saveLoss(
          new Gap(gap.chain(), gap.from(), gap.to(), List.of(), gap.since(), State.DISMISSED));
    }
    List<Gap> open =
        readOpenGaps(store, gap.topic(), gap.group()).stream()
            .filter(one -> one.state() == State.GAP && one.chain().equals(gap.chain()))
            .filter(one -> gap.from() <= one.from() && one.to() <= gap.to())
            .toList();
    if (open.isEmpty()) {
      return false;
    }
    closeNumbers(
        store, gap.chain(), open.stream().map(one -> new Range(one.from(), one.to())).toList());
    return true;
  }

  /**
   * Records that a group no longer waits for some numbers. A gap closes when all its numbers are
   * recorded.
   */
  public static void closeNumbers(GapStore store, Gap.Chain chain, List<Range> numbers) {
    GroupLane lane = new GroupLane(chain.topic(), GROUP_PREFIX + chain.group(), chain.lane());
    for (int tried = 0; tried < MAX_SAVE_ATTEMPTS; tried++) {
      Claim claim = store.claim(lane);
      List<Range> earlier = dismissedRangesOfChain(claim.chains(), chain);
      if (store.save(claim, List.of(toDismissalState(chain, earlier, numbers)))) {
        return;
      }
    }
    throw new IllegalStateException(
        "Closing numbers of %s: others dismissed gaps of its lane %d times meanwhile. Try again"
            .formatted(chain, MAX_SAVE_ATTEMPTS));
  }

  /**
   * Builds the state with the dismissed ranges of a chain. If there are too many, the lowest
   * earlier ones make room, so that the new ones are kept even if they are lower.
   */
  private static ChainState toDismissalState(
      Gap.Chain chain, List<Range> earlier, List<Range> added) {
    NumberRangeSet numbers = NumberRangeSet.of(earlier);
    added.forEach(range -> numbers.add(range.from(), range.to()));
    earlier.stream()
        .takeWhile(_ -> numbers.rangeCount() > ResolvedSequenceSet.MAX_RANGES)
        .forEach(range -> numbers.remove(range.from(), range.to()));
    return new ChainState(
        chain.source(),
        chain.epoch(),
        new Extent(1, 0, true),
        List.of(),
        List.of(),
        numbers.lowestRanges(ResolvedSequenceSet.MAX_RANGES),
        List.of(),
        Counts.NONE);
  }
}
