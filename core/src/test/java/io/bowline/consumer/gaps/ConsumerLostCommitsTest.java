// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.gap.engine.ConfirmedSave;
import io.bowline.gap.engine.VerifyingGapStore;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store goes back in time under a member that claims its lane for each batch. */
class ConsumerLostCommitsTest {
  private static final GapStore.GroupLane LANE = new GapStore.GroupLane("orders", "billing", 0);

  private final ConsumerFixture fixture = new ConsumerFixture();
  private final Restorable store = new Restorable();
  private final List<Gap> gaps = new CopyOnWriteArrayList<>();

  private static final class Restorable implements GapStore, VerifyingGapStore {
    private InMemoryGapStore kept = new InMemoryGapStore();
    private long claimNumber;

    /** Goes back to this state, and loses so many claims. */
    synchronized void restore(ChainState chain, int lostClaims) {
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
      claimNumber = claim.number();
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
    public synchronized Set<GroupLane> verifyAndSaveAll(
        @Nullable ConfirmedSave earlier, List<Change> changes) {
      if (earlier != null && !earlier.isContainedIn(Numbers.kept(kept))) {
        earlier.throwIfLost(claimNumber);
      }
      return saveAll(changes);
    }
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void theMemberJoinsAgainAndReportsWhatTheStoreHasLost(int lostClaims)
      throws InterruptedException {
    Numbers.know(store);
    fixture.broker.shareLanesInTurns();
    fixture.broker.lateness(Duration.ofMillis(100));
    fixture.builder.gapStore(store).onGap(gaps::add);
    ScriptedSubscription before = fixture.start();
    Numbers.deliver(before, 1);
    awaitAccepted(before, "1");
    ChainState backup = Numbers.kept(store);
    Numbers.deliver(before, 2, 3);
    awaitAccepted(before, "1", "2", "3");
    store.restore(backup, lostClaims);

    Numbers.deliver(before, 4);
    ScriptedSubscription after = fixture.broker.nextSubscription();
    assertEquals(3, before.accepted().size());
    Numbers.deliver(after, 4);

    awaitAccepted(after, "4");
    Await.until("the gap is reported", () -> !gaps.isEmpty());
    assertEquals(List.of(2L, 3L), List.of(gaps.get(0).from(), gaps.get(0).to()));
  }
}
