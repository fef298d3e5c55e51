// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store goes back in time under a running member. */
class ConsumerLostCommitsTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final RestorableGapStore store = new RestorableGapStore();
  private final List<Gap> gaps = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    fixture.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aMemberThatClaimsForEachBatchJoinsAgainAndReportsWhatIsLost(int lostClaims)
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
    assertEquals(List.of(2L, 3L), List.of(gaps.getFirst().from(), gaps.getFirst().to()));
  }

  @Test
  void aLaneThatIsKeptInARebalanceIsStillChecked() throws InterruptedException {
    fixture.builder.gapStore(store);
    ScriptedSubscription member = fixture.start();
    Numbers.deliver(member, 1);
    awaitAccepted(member, "1");
    ChainState backup = Numbers.kept(store);
    Numbers.deliver(member, 2);
    awaitAccepted(member, "1", "2");
    member.inPoll(() -> member.listener().revoking(Set.of(1))).join();
    store.restore(backup, 0);

    Numbers.deliver(member, 3);

    Await.until("it is decided", () -> member.isClosed() || member.accepted().size() == 3);
    assertEquals(List.of("1", "2"), member.accepted());
  }
}
