// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import static io.bowline.consumer.engine.stored.SteppedMember.HOUR;
import static io.bowline.consumer.engine.stored.SteppedMember.failing;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.engine.RequiredStore;
import io.bowline.engine.RequiredStore.StalledConsumerState;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Health and the probes of a member show whatever keeps stored messages waiting. */
class RetryStoreMonitorTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final SteppedMember member = new SteppedMember();
  private final RetryStoreMonitor state = member.parts.state();
  private final RequiredStore needed = new RetryStoreDependency(state, member.lanes);

  @BeforeEach
  void age() {
    member.pass(HOUR);
  }

  @AfterEach
  void close() {
    member.close();
  }

  private void assertReported(String... texts) {
    List<String> reasons = state.healthReasons(Duration.ofSeconds(30));
    assertEquals(texts.length, reasons.size(), reasons::toString);
    for (int i = 0; i < texts.length; i++) {
      assertTrue(reasons.get(i).contains(texts[i]), reasons::toString);
    }
  }

  private void countAfter(Duration time) {
    member.pass(time);
    state.refreshSummaryIfDue();
  }

  private static void fail() {
    throw new IllegalStateException("the statement timed out");
  }

  @Test
  void anOutageIsReportedFromItsBeginningUntilTheStoreAnswers() {
    state.refreshSummaryIfDue();
    member.store.before = failing("summary");
    state.recordOutage(
        assertThrows(
            IllegalStateException.class,
            () -> state.tryCall("write", RetryStoreMonitorTest::fail)));
    member.pass(SECOND);
    state.recordOutage(assertThrows(IllegalStateException.class, state::refreshSummaryIfDue));

    assertReported("unreachable for 1 s ");
    assertThrows(IllegalStateException.class, needed::probe);

    member.repairStore();
    state.refreshSummaryIfDue();
    assertReported();
    needed.probe();
  }

  @Test
  void aCallThatHangsIsReportedAfterFiveSeconds() {
    assertTrue(
        state.tryCall(
            "write",
            () -> {
              member.pass(Duration.ofSeconds(4));
              assertReported();
              needed.probe();
              member.pass(SECOND);
              assertReported("has not answered for 5 s:");
              assertThrows(IllegalStateException.class, needed::probe);
            }));

    assertReported();
  }

  @Test
  void aRefusedCallIsReportedForAWhile() {
    assertFalse(state.tryCall("write", RetryStoreMonitorTest::fail));
    assertReported("failed to write");
    needed.probe();

    member.pass(Duration.ofSeconds(30));

    assertReported();
  }

  @Test
  void aFullStoreIsReportedUntilACountFindsRoom() {
    state.addToCounts(1, 0, 5);
    assertReported("is full");
    countAfter(SECOND);
    assertReported();

    state.addToCounts(3, 1, 3);
    assertReported("is full", "1 key is parked");
    countAfter(SECOND);
    assertReported();
  }

  @Test
  void aKeyIsReportedWhenItWaitsForLongIsOverdueAndIsTooOld() {
    member.storeElsewhere(0, "a1");
    countAfter(SECOND);
    assertReported();

    countAfter(Duration.ofSeconds(29));
    assertReported("1 key waits");
    countAfter(Duration.ofSeconds(30));
    assertReported("1 key waits", "has been due for");
    countAfter(HOUR);
    assertReported("1 key waits", "has been due for", "longer than replayedFor");
  }

  @Test
  void theStoreExplainsAStandstillOfALaneThatItKeepsUnloadedOrFull() {
    InFlightMessage message = member.arrive(0, "a1");
    member.lanes.recordArrivals(List.of(message), false, 1);
    assertFalse(
        needed.couldOutageExplainStall(new StalledConsumerState(false, false, lane -> true)));

    message.awaitsRetryStore = true;
    assertTrue(
        needed.couldOutageExplainStall(new StalledConsumerState(false, false, lane -> false)));
    assertFalse(
        needed.couldOutageExplainStall(new StalledConsumerState(true, false, lane -> false)));

    member.lanes.claimLanesAndLoadKeys();
    assertFalse(
        needed.couldOutageExplainStall(new StalledConsumerState(false, false, lane -> false)));
    assertTrue(
        needed.couldOutageExplainStall(new StalledConsumerState(false, false, lane -> true)));
  }
}
