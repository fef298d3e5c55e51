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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Keeps the losses that a broker revealed in a gap store, each as a chain whose watermark is the
 * number of messages. They have lanes of their own there, since a member may learn of a loss when
 * it no longer holds the lane, and must not take the claim from the owner.
 */
public final class BrokerLossStorage {
  /** Precedes the name of the group, to form the name under which losses are stored. */
  private static final String GROUP_PREFIX = "bowline-losses:";

  /** How often a save is tried while other members save losses of the same lane. */
  private static final int MAX_SAVE_ATTEMPTS = 5;

  private BrokerLossStorage() {}

  public static List<Gap> read(GapStore store, String topic, String group) {
    List<Gap> open = new ArrayList<>();
    store
        .read(topic, GROUP_PREFIX + group)
        .forEach((lane, chains) -> {
          for (ChainState saved : chains) {
            Gap.Chain chain = new Gap.Chain(topic, group, saved.source(), saved.epoch(), lane);
            saved.missing().forEach(absent -> open.add(toGap(chain, absent)));
          }
        });
    open.sort(Comparator.comparing(Gap::since).thenComparingInt(Gap::lane));
    return open;
  }

  private static Gap toGap(Gap.Chain chain, Absent absent) {
    Instant since = Instant.ofEpochMilli(absent.since());
    return new Gap(chain, absent.from(), absent.to(), List.of(), since, State.GAP);
  }

  public static boolean save(GapStore store, Gap loss) {
    GroupLane lane = new GroupLane(loss.topic(), GROUP_PREFIX + loss.group(), loss.lane());
    for (int tried = 0; tried < MAX_SAVE_ATTEMPTS; tried++) {
      Claim claim = store.claim(lane);
      if (!wouldChangeSavedState(loss, claim.chains())) {
        return false;
      }
      if (store.save(claim, List.of(toChainState(loss)))) {
        return true;
      }
    }
    throw new IllegalStateException(
        "Saving %s: other members claimed its lane %d times meanwhile. Try again"
            .formatted(loss, MAX_SAVE_ATTEMPTS));
  }

  /**
   * Whether saving the loss would change the store. A loss that has grown counts as new, also if it
   * was dismissed.
   */
  private static boolean wouldChangeSavedState(Gap loss, List<ChainState> chains) {
    boolean open = loss.state() == State.GAP;
    for (ChainState saved : chains) {
      if (saved.epoch() == loss.epoch() && saved.source().equals(loss.source())) {
        long messages = saved.extent().watermark();
        return open ? loss.to() > messages : !saved.missing().isEmpty() && loss.to() >= messages;
      }
    }
    return open;
  }

  private static ChainState toChainState(Gap loss) {
    Absent absent =
        new Absent(loss.from(), loss.to(), loss.since().toEpochMilli(), true, true, List.of());
    return new ChainState(
        loss.source(),
        loss.epoch(),
        new Extent(1, loss.to(), true),
        List.of(),
        List.of(),
        List.of(),
        loss.state() == State.GAP ? List.of(absent) : List.of(),
        Counts.NONE);
  }
}
