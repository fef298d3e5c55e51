// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.gap.engine.ConfirmedSave;
import io.bowline.gap.engine.VerifyingGapStore;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A gap store whose lane 0, with the chain of {@link Numbers}, can go back in time. */
public final class RestorableGapStore implements GapStore, VerifyingGapStore {
  private static final GroupLane LANE = new GroupLane("orders", "billing", 0);

  private InMemoryGapStore kept = new InMemoryGapStore();
  private long claimNumber;
  private @Nullable String server;

  synchronized void answerAs(String newServer) {
    server = newServer;
  }

  /** Goes back to this state, and loses so many claims. */
  public synchronized void restore(ChainState chain, int lostClaims) {
    long last = claimNumber - lostClaims;
    kept = new InMemoryGapStore();
    Claim claim;
    do {
      claim = claim(LANE);
    } while (claim.number() < last);
    kept.save(claim, List.of(chain));
  }

  @Override
  public synchronized Claim claim(GroupLane lane) {
    Claim claim = kept.claim(lane);
    if (lane.equals(LANE)) {
      claimNumber = claim.number();
    }
    return claim;
  }

  @Override
  public synchronized boolean save(Claim claim, List<ChainState> changed) {
    return kept.save(claim, changed);
  }

  @Override
  public synchronized Map<Integer, List<ChainState>> read(String topic, String group) {
    return kept.read(topic, group);
  }

  @Override
  public synchronized Result verifyAndSaveAll(Check check, List<Change> changes) {
    ConfirmedSave earlier = check.earlier();
    if (earlier != null && !earlier.isContainedIn(Numbers.kept(kept))) {
      earlier.throwIfLost(claimNumber);
    }
    return new Result(saveAll(changes), check.namesServer() ? server : null);
  }
}
