// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.dedupe.MemoryDedupe;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.failure.DedupeFailed;
import io.bowline.consumer.engine.health.DedupeMeters;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.message.RespelledMessages;
import io.bowline.message.engine.DedupeIdResolver;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DedupeClaimTrackerTest {
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final MemoryDedupe store = new MemoryDedupe();
  private final AssignedLaneState lane = new AssignedLaneState(0);
  private final InFlightMessage inFlight = Arrivals.stamped(lane, "m");
  private final DedupeClaimTracker claims =
      new DedupeClaimTracker(
          store,
          "billing",
          DedupeIdResolver.BY_MESSAGE_ID,
          new DedupeMeters(new MeterSet(registry), Tags.of("group", "billing")),
          () -> false);

  private double counted(String seen) {
    return registry.get("bowline.consumer.duplicates").tag("seen", seen).counter().count();
  }

  @Test
  void duplicatesAreCounted() {
    store.states.put("m", MemoryDedupe.DONE);
    assertFalse(claims.claimUnlessProcessed(inFlight));
    assertEquals(1, counted("done"));
    store.states.put("m", "another");
    assertThrows(ClaimBusy.class, () -> claims.claimUnlessProcessed(inFlight));
    assertEquals(1, counted("busy"));
    store.states.remove("m");
    assertTrue(claims.claimUnlessProcessed(inFlight));
    store.states.put("m", "another");
    assertNull(claims.completeClaim(inFlight, null));
    assertEquals(1, counted("doubtful"));
  }

  @Test
  void aProcessedMessageIsNotHandledAgainIfTheStoreForgotIt() {
    assertTrue(claims.claimUnlessProcessed(inFlight));
    store.fails = "done";
    assertInstanceOf(DedupeFailed.class, claims.completeClaim(inFlight, null));
    store.states.clear();
    store.fails = "";
    assertFalse(claims.claimUnlessProcessed(inFlight));
    assertNull(claims.completeClaim(inFlight, null));
    assertEquals(1, counted("doubtful"));
  }

  @Test
  void aCallThatNeverEndedIsClaimedAnew() {
    assertTrue(claims.claimUnlessProcessed(inFlight));
    assertTrue(claims.claimUnlessProcessed(inFlight));
    assertEquals(List.of("claim m", "release m", "claim m"), store.calls);
  }

  @Test
  void onlyClaimsOfLongCallsAreExtended() {
    assertTrue(claims.claimUnlessProcessed(inFlight));
    claims.extendClaims();
    assertEquals(List.of("claim m"), store.calls);
    claims.extendClaims();
    claims.extendClaims();
    assertEquals(List.of("claim m", "extend m", "extend m"), store.calls);
    assertNull(claims.completeClaim(inFlight, null));
    claims.extendClaims();
    assertEquals(Map.of("m", MemoryDedupe.DONE), store.states);
    assertEquals("done m", store.calls.getLast());
  }

  @Test
  void onARevokedLaneOnlyClaimsOfRunningCallsAreExtended() {
    InFlightMessage running = Arrivals.stamped(lane, "n");
    running.toggleRunning();
    assertTrue(claims.claimUnlessProcessed(inFlight));
    assertTrue(claims.claimUnlessProcessed(running));
    claims.extendClaims();
    lane.close();
    claims.extendClaims();
    assertEquals(List.of("claim m", "claim n", "extend n"), store.calls);
    running.toggleRunning();
    claims.extendClaims();
    assertEquals(3, store.calls.size());
  }

  @Test
  void aBusyOneIsLookedForNoLaterThanItsLeaseEnds() {
    Duration second = Duration.ofSeconds(1);
    assertEquals(second, new ClaimBusy(Duration.ofMinutes(1)).capToRemainingLease(second));
    assertEquals(second, new ClaimBusy(second).capToRemainingLease(Duration.ofMinutes(1)));
    assertEquals(Duration.ofMillis(10), new ClaimBusy(Duration.ZERO).capToRemainingLease(second));
  }

  private InFlightMessage respelled(String nativeId) {
    return new InFlightMessage(inFlight.delivery, lane, RespelledMessages.order(nativeId), _ -> {});
  }

  @Test
  void aMessageWithAFormerIdIsRecordedUnderItsIdAlone() {
    InFlightMessage order = respelled("N1");
    assertTrue(claims.claimUnlessProcessed(order));
    assertNull(claims.completeClaim(order, null));
    Map<String, String> recorded = Map.of("m", MemoryDedupe.DONE);
    assertEquals(recorded, store.states);

    assertFalse(claims.claimUnlessProcessed(respelled("sent again")));
    assertEquals(recorded, store.states, "a claim was left behind");
  }

  @Test
  void whatAnEarlierVersionRecordedUnderTheFormerIdIsNotHandledAgain() {
    InFlightMessage order = respelled("N1");
    store.states.put(order.message.formerId().orElseThrow(), MemoryDedupe.DONE);
    assertFalse(claims.claimUnlessProcessed(order));
  }

  @Test
  void anInterruptedThreadReleasesItsClaim() {
    assertTrue(claims.claimUnlessProcessed(inFlight));

    Thread.currentThread().interrupt();
    claims.completeClaim(inFlight, new InterruptedException());

    assertTrue(Thread.interrupted());
    assertEquals(Map.of(), store.states);
  }
}
