// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.engine.GapDetector;
import io.bowline.message.Stamp;
import io.bowline.message.Watermark;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tracks lanes that a broker passes from member to member without notice. A lane is claimed again
 * with each batch that arrives. What the previous owner processed is in the store by then, since it
 * was saved before it was acknowledged, and the broker delivers nothing more of a lane before that.
 * Confined to the polling thread.
 */
public final class RotatingLaneGapTracker {
  private final Subscription subscription;
  private final GapDetector detector;
  private final GapProgressSaver claims;
  private final ConsumerMessageBuffer bufferedMessages;

  /** The lanes from which the current poll has delivered messages. */
  private final Set<Integer> lanesOfCurrentBatch = new HashSet<>();

  /** Lanes that were claimed only to save something, and belong to another member or to none. */
  private final Set<Integer> temporarilyClaimedLanes = new HashSet<>();

  public RotatingLaneGapTracker(
      Subscription subscription,
      GapDetector detector,
      GapProgressSaver claims,
      ConsumerMessageBuffer bufferedMessages) {
    this.subscription = subscription;
    this.detector = detector;
    this.claims = claims;
    this.bufferedMessages = bufferedMessages;
  }

  /**
   * Begins a batch, and returns whether the broker still passes its lanes from member to member.
   */
  public boolean beginBatch() {
    lanesOfCurrentBatch.clear();
    boolean kept = TransportCapabilityLookup.lossFacts(subscription).deliversInTurns();
    if (!kept) {
      claims.claimedLanes().forEach(this::forgetLane);
    }
    return kept;
  }

  /** Takes over a lane's state in the gap store when the lane's first message of a poll arrives. */
  public void onMessageArrived(
      int lane, List<Delivery> batch, List<InFlightMessage> processedUnsaved, long nowMillis) {
    if (lanesOfCurrentBatch.add(lane)) {
      takeOverLane(lane, batch, processedUnsaved, nowMillis);
    }
  }

  /**
   * Continues where the previous owner of the lane ended, which may be this member. What is held
   * here from an earlier turn was not delivered to another member, since everything that is open
   * comes before new messages.
   *
   * @param processedUnsaved what was processed and is not saved
   */
  void takeOverLane(
      int lane, List<Delivery> batch, List<InFlightMessage> processedUnsaved, long nowMillis) {
    claims.addUnsavedStates(detector.takeChangedStates());
    Claim before = claims.claimOf(lane);
    boolean saved =
        before != null
            && !temporarilyClaimedLanes.remove(lane)
            && claims.trySaveLane(Integer.valueOf(lane));
    boolean inPart = claims.hasManyChains(lane);
    Claim claim =
        inPart
            ? claims.claimLanePartially(lane, stampsOfLane(lane, batch))
            : claims.claimLane(lane);
    if (saved
        && before != null
        && claim.number() == before.number() + 1
        && !claims.wasOutdatedAtClaim(lane)) {
      return; // no other member had the lane in between
    }
    restoreDetectorState(claim, inPart, processedUnsaved, nowMillis);
    for (InFlightMessage inFlight = bufferedMessages.getOrCreateLane(lane).oldest();
        inFlight != null;
        inFlight = inFlight.nextInLane) {
      repeatArrivalInDetector(inFlight, nowMillis);
    }
  }

  private static Stream<Stamp> stampsOfLane(int lane, List<Delivery> batch) {
    return batch.stream()
        .filter(delivery -> delivery.lane() == lane)
        .flatMap(delivery -> delivery.asReceived().stamp().stream());
  }

  private void restoreDetectorState(
      Claim claim, boolean isPartialClaim, List<InFlightMessage> processedUnsaved, long nowMillis) {
    int lane = claim.lane().lane();
    detector.forgetLanes(Set.of(lane));
    detector.restoreRotatingLane(lane, claim.chains(), nowMillis);
    if (claims.wasOutdatedAtClaim(lane)) {
      detector.markIncompletelySaved(lane);
    } else if (isPartialClaim) {
      detector.markPartlyRestored(lane);
    }
    for (InFlightMessage inFlight : processedUnsaved) {
      if (inFlight.lane.lane == lane) {
        detector.addArrivalFromBeforeRestore(lane, inFlight.message, nowMillis);
        detector.markCompleted(lane, inFlight.message, inFlight.isDeadLetteredOrShed());
      }
    }
  }

  /**
   * Claims a lane that this member does not have, to change its saved state, until that is saved.
   * No new gaps are reported meanwhile: messages that did not arrive here may be in process there.
   * The owner takes the lane back in the same way.
   */
  private void claimTemporarily(int lane, List<InFlightMessage> processedUnsaved, long nowMillis) {
    boolean inPart = claims.hasManyChains(lane);
    Claim claim = inPart ? claims.claimLanePartially(lane, Stream.empty()) : claims.claimLane(lane);
    restoreDetectorState(claim, inPart, processedUnsaved, nowMillis);
    temporarilyClaimedLanes.add(lane);
  }

  private void repeatArrivalInDetector(InFlightMessage inFlight, long nowMillis) {
    if (inFlight.isPassedOver()) {
      Watermark.in(inFlight.message)
          .ifPresent(
              mark -> detector.onWatermarkArrived(inFlight.lane.lane, mark, true, nowMillis));
    } else {
      detector.onMessageArrived(inFlight.lane.lane, inFlight.message, true, nowMillis);
    }
  }

  /**
   * Prepares to save a processed message in the gap store, claiming its lane temporarily if that
   * has moved to another member.
   */
  public void onMessageProcessed(
      InFlightMessage inFlight, List<InFlightMessage> processedUnsaved, long nowMillis) {
    int lane = inFlight.lane.lane;
    if (claims.claimOf(lane) == null) {
      claimTemporarily(lane, processedUnsaved, nowMillis);
    }
    if (temporarilyClaimedLanes.contains(lane)) {
      detector.addArrivalFromBeforeRestore(lane, inFlight.message, nowMillis);
    }
  }

  /**
   * Claims the lane in the gap store for a moment, unless this member still owns it. Dismissing a
   * gap needs the lane's saved state, also if another member reads the lane.
   */
  void claimForDismissal(int lane, List<InFlightMessage> processedUnsaved, long nowMillis) {
    if (claims.claimOf(lane) == null || !claims.isClaimCurrent(lane)) {
      claimTemporarily(lane, processedUnsaved, nowMillis);
    }
  }

  /** Whether this member still has the lane; if not, gaps are reported by its owner. */
  public boolean verifyOwnership(int lane, List<InFlightMessage> processedUnsaved, long nowMillis) {
    boolean ours = claims.isClaimCurrent(lane);
    if (!ours) {
      giveUpLane(lane, processedUnsaved, nowMillis);
    }
    return ours;
  }

  /**
   * Gives up the lanes whose progress the gap store refused because other members have claimed
   * them.
   */
  public void onSavesRefused(List<InFlightMessage> processedUnsaved, long nowMillis) {
    for (Integer lane = claims.anyLaneClaimedByOthers();
        lane != null;
        lane = claims.anyLaneClaimedByOthers()) {
      giveUpLane(lane, processedUnsaved, nowMillis);
    }
  }

  /**
   * Stops tracking a lane that another member has taken over. Messages that this member has
   * processed are still saved in the gap store, since they count for every owner. The subscription
   * decides whether they can still be acknowledged.
   */
  private void giveUpLane(int lane, List<InFlightMessage> processedUnsaved, long nowMillis) {
    if (processedUnsaved.stream().anyMatch(inFlight -> inFlight.lane.lane == lane)) {
      claimTemporarily(lane, processedUnsaved, nowMillis);
    } else {
      forgetLane(lane);
    }
  }

  /**
   * Releases the lanes that were claimed in the gap store only to save changes. Called once
   * everything is saved.
   */
  public void releaseTemporaryClaims() {
    if (!temporarilyClaimedLanes.isEmpty()) {
      List.copyOf(temporarilyClaimedLanes).forEach(this::forgetLane);
    }
  }

  private void forgetLane(int lane) {
    Set<Integer> one = Set.of(lane);
    temporarilyClaimedLanes.remove(lane);
    detector.forgetLanes(one);
    claims.forgetLanes(one);
  }
}
