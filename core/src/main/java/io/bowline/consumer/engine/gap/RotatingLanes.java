// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.engine.GapDetector;
import io.bowline.message.Stamp;
import io.bowline.message.Watermark;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.Capabilities;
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
public final class RotatingLanes {
  private final Subscription subscription;
  private final GapDetector detector;
  private final GapStoreClaims claims;
  private final HeldMessages held;

  /** The lanes of the current batch. */
  private final Set<Integer> begun = new HashSet<>();

  /** Lanes that were claimed only to save something, and belong to another member or to none. */
  private final Set<Integer> visited = new HashSet<>();

  public RotatingLanes(
      Subscription subscription, GapDetector detector, GapStoreClaims claims, HeldMessages held) {
    this.subscription = subscription;
    this.detector = detector;
    this.claims = claims;
    this.held = held;
  }

  /**
   * Begins a batch, and returns whether the broker still passes its lanes from member to member.
   */
  public boolean arriving() {
    begun.clear();
    boolean kept = Capabilities.lossFacts(subscription).deliversInTurns();
    if (!kept) {
      claims.lanes().forEach(this::forget);
    }
    return kept;
  }

  /** A message of the batch arrived. */
  public void arrived(int lane, List<Delivery> batch, List<InFlightMessage> completed, long now) {
    if (begun.add(lane)) {
      take(lane, batch, completed, now);
    }
  }

  /**
   * Continues where the previous owner of the lane ended, which may be this member. What is held
   * here from an earlier turn was not delivered to another member, since everything that is open
   * comes before new messages.
   *
   * @param completed what was processed and is not saved
   */
  private void take(int lane, List<Delivery> batch, List<InFlightMessage> completed, long now) {
    claims.changed(detector.takeChanged());
    Claim before = claims.of(lane);
    boolean saved = before != null && !visited.remove(lane) && claims.save(Integer.valueOf(lane));
    boolean inPart = claims.hasHistory(lane);
    Claim claim = inPart ? claims.takePart(lane, stamps(lane, batch)) : claims.take(lane);
    if (saved && before != null && claim.number() == before.number() + 1) {
      return; // no other member had the lane in between
    }
    restore(claim, inPart, completed, now);
    for (InFlightMessage inFlight = held.lane(lane).oldest();
        inFlight != null;
        inFlight = inFlight.next) {
      arrivedBefore(inFlight, now);
    }
  }

  private static Stream<Stamp> stamps(int lane, List<Delivery> batch) {
    return batch.stream()
        .filter(delivery -> delivery.lane() == lane)
        .flatMap(delivery -> delivery.asReceived().stamp().stream());
  }

  private void restore(Claim claim, boolean inPart, List<InFlightMessage> completed, long now) {
    int lane = claim.lane().lane();
    detector.forget(Set.of(lane));
    detector.restoreInTurn(lane, claim.chains(), now);
    if (inPart) {
      detector.restoredInPart(lane);
    }
    for (InFlightMessage inFlight : completed) {
      if (inFlight.lane.lane == lane) {
        detector.arrivedEarlier(lane, inFlight.message, now);
        detector.completed(lane, inFlight.message, inFlight.isSetAside());
      }
    }
  }

  /**
   * Claims a lane that this member does not have, to change its saved state, until that is saved.
   * No new gaps are reported meanwhile: messages that did not arrive here may be in process there.
   * The owner takes the lane back in the same way.
   */
  private void visit(int lane, List<InFlightMessage> completed, long now) {
    boolean inPart = claims.hasHistory(lane);
    Claim claim = inPart ? claims.takePart(lane, Stream.empty()) : claims.take(lane);
    restore(claim, inPart, completed, now);
    visited.add(lane);
  }

  private void arrivedBefore(InFlightMessage inFlight, long now) {
    if (inFlight.isControlRecord()) {
      Watermark.in(inFlight.message)
          .ifPresent(mark -> detector.marked(inFlight.lane.lane, mark, true, now));
    } else {
      detector.arrived(inFlight.lane.lane, inFlight.message, true, now);
    }
  }

  /** A message was processed; its lane may have moved on. */
  public void completes(InFlightMessage inFlight, List<InFlightMessage> completed, long now) {
    int lane = inFlight.lane.lane;
    if (claims.of(lane) == null) {
      visit(lane, completed, now);
    }
    if (visited.contains(lane)) {
      detector.arrivedEarlier(lane, inFlight.message, now);
    }
  }

  /** A dismissal needs the saved state of a lane, also if another member owns it. */
  void wanted(int lane, List<InFlightMessage> completed, long now) {
    if (claims.of(lane) == null || !claims.isCurrent(lane)) {
      visit(lane, completed, now);
    }
  }

  /** Whether this member still has the lane; if not, gaps are reported by its owner. */
  public boolean isOurs(int lane, List<InFlightMessage> completed, long now) {
    boolean ours = claims.isCurrent(lane);
    if (!ours) {
      over(lane, completed, now);
    }
    return ours;
  }

  /** Other members have claimed lanes that were to be saved. */
  public void refused(List<InFlightMessage> completed, long now) {
    for (Integer lane = claims.refused(); lane != null; lane = claims.refused()) {
      over(lane, completed, now);
    }
  }

  /**
   * Ends this member's turn with a lane. What it has processed is still saved: that holds for every
   * owner, and the subscription knows whether a message can still be acknowledged.
   */
  private void over(int lane, List<InFlightMessage> completed, long now) {
    if (completed.stream().anyMatch(inFlight -> inFlight.lane.lane == lane)) {
      visit(lane, completed, now);
    } else {
      forget(lane);
    }
  }

  /** Everything is saved: releases lanes that were claimed only for that. */
  public void saved() {
    if (!visited.isEmpty()) {
      List.copyOf(visited).forEach(this::forget);
    }
  }

  private void forget(int lane) {
    Set<Integer> one = Set.of(lane);
    visited.remove(lane);
    detector.forget(one);
    claims.forget(one);
  }
}
