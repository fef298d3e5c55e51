// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore.Change;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.engine.ChainRetentionPolicy;
import io.bowline.gap.engine.CommitsLost;
import io.bowline.gap.engine.ConfirmedSave;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what a gap store has confirmed to a consumer, so that it notices if the database loses
 * commits. A database loses its newest commits, and a consumer's saves follow each other. So if the
 * last save that made progress is still there, all earlier ones are too. Confined to the polling
 * thread. Pure.
 */
final class ConfirmedSaveHistory {
  /** For how many chains of a lane the saved progress is remembered. */
  private static final int MAX_CHAINS_PER_LANE = 32;

  private final Map<Integer, LaneHistory> lanes = new HashMap<>();
  private long saveCount;

  private record ChainId(String source, long epoch) {}

  private static final class LaneHistory {
    /** The chain that was saved last is at the end. */
    final Map<ChainId, Long> progressByChain = new LinkedHashMap<>();

    Claim claim;
    @Nullable ChainState lastProgress;
    long saveCountAtLastProgress;

    LaneHistory(Claim claim) {
      this.claim = claim;
    }
  }

  /**
   * Records a claim that the store has granted.
   *
   * @throws CommitsLost if its number shows that the store has lost an earlier claim
   */
  void recordClaim(Claim granted) {
    Claim claim = new Claim(granted.lane(), granted.number(), List.of());
    LaneHistory before = lanes.put(claim.lane().lane(), new LaneHistory(claim));
    if (before == null) {
      return;
    }
    CommitsLost.throwIfClaimLost(before.claim, claim.number() - 1);
    boolean hadNoOtherOwner = claim.number() == before.claim.number() + 1;
    boolean mayBeTrimmed = granted.chains().size() >= ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS;
    if (hadNoOtherOwner && !mayBeTrimmed) {
      before.claim = claim;
      lanes.put(claim.lane().lane(), before);
    }
  }

  /** Records a save that the store has confirmed. */
  void recordSave(Change saved) {
    LaneHistory lane = lanes.get(saved.claim().lane().lane());
    if (lane == null) {
      return;
    }
    saveCount++;
    for (ChainState chain : saved.chains()) {
      ChainId id = new ChainId(chain.source(), chain.epoch());
      long progress = ConfirmedSave.progressOf(chain);
      Long before = lane.progressByChain.remove(id);
      lane.progressByChain.put(id, progress);
      if (lane.progressByChain.size() > MAX_CHAINS_PER_LANE) {
        lane.progressByChain.remove(lane.progressByChain.keySet().iterator().next());
      }
      // A state without progress, as after a duplicate, is in an older database too.
      if (before == null || before != progress) {
        lane.lastProgress = chain;
        lane.saveCountAtLastProgress = saveCount;
      }
    }
  }

  /** Forgets the saves of a lane, whose old chains are about to be removed. */
  void forgetSaves(int lane) {
    lanes.computeIfPresent(lane, (_, before) -> new LaneHistory(before.claim));
  }

  /** Forgets lanes that have passed to other members, whose claims this one does not see. */
  void forgetLanes(Set<Integer> revoked) {
    lanes.keySet().removeAll(revoked);
  }

  /** Forgets everything, since it no longer says what the store should have. */
  void clear() {
    lanes.clear();
  }

  /** The last save that made progress in one of these lanes; null if there is none. */
  @Nullable ConfirmedSave findLastSave(Set<Integer> claimedLanes) {
    LaneHistory latest = null;
    for (Integer number : claimedLanes) {
      LaneHistory lane = lanes.get(number);
      if (lane != null
          && (latest == null || lane.saveCountAtLastProgress > latest.saveCountAtLastProgress)) {
        latest = lane;
      }
    }
    return latest == null || latest.lastProgress == null
        ? null
        : new ConfirmedSave(latest.claim, latest.lastProgress);
  }
}
