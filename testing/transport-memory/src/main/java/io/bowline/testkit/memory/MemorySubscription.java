// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Delivery;
import io.bowline.transport.Fence;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LanePausing;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Subscription;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.OwnershipConfirming;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;

/** A member of a group. Settlements are sent with the next poll, as with a real broker. */
final class MemorySubscription
    implements Subscription, LanePausing, LossFacts, OwnershipConfirming {
  /** The longest wait before leases are checked again. */
  private static final long LEASE_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final MemoryTransport transport;
  private final InMemoryBroker broker;
  private final MemoryConsumerGroup group;
  private final LaneListener listener;
  private final List<MemoryDelivery> unsentSettlements = new ArrayList<>();
  private final Set<Integer> assignedLanes = new TreeSet<>();
  private MemoryGroupMember member;
  private boolean closed;

  /** The lane at which the next poll begins. */
  private int firstLaneOfNextPoll;

  /** Joins the group. The caller holds the broker's lock. */
  MemorySubscription(MemoryTransport transport, MemoryConsumerGroup group, LaneListener listener) {
    this.transport = transport;
    this.broker = transport.broker();
    this.group = group;
    this.listener = listener;
    this.member = transport.join(group);
  }

  @Override
  public List<Delivery> poll(int maxDeliveries, Duration timeout) {
    return poll(maxDeliveries, _ -> maxDeliveries, timeout);
  }

  @Override
  public List<Delivery> poll(
      int maxDeliveries, IntUnaryOperator freeCapacityOfLane, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    do {
      throwIfClosedOrCrashed();
      flushSettlements();
      rebalanceLanes();
      List<MemoryDelivery> taken = takeOrWait(maxDeliveries, freeCapacityOfLane, deadline);
      if (!taken.isEmpty()) {
        return List.copyOf(taken);
      }
    } while (deadline - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted());
    return List.of();
  }

  private void throwIfClosedOrCrashed() {
    if (closed) {
      throw new IllegalStateException("The subscription was closed");
    }
    if (transport.isCrashed()) {
      throw new TransportException(
          Verdict.UNKNOWN, "Polling " + broker + ": the client crashed; open another transport");
    }
  }

  private List<MemoryDelivery> takeOrWait(
      int maxDeliveries, IntUnaryOperator freeCapacityOfLane, long deadlineNanos) {
    if (broker.withLock(broker::isReachable)) {
      transport.consumingConnection().answered(this);
    } else {
      transport.consumingConnection().unanswered(this, "the broker does not answer");
    }
    return broker.withLock(() -> {
      List<MemoryDelivery> taken =
          broker.isReachable() ? takeRoundRobin(maxDeliveries, freeCapacityOfLane) : List.of();
      long left = deadlineNanos - System.nanoTime();
      if (taken.isEmpty() && left > 0) {
        awaitChange(Math.min(left, LEASE_CHECK_INTERVAL_NANOS));
      }
      return taken;
    });
  }

  /** Takes one message of each lane in turn, until none has both a message and room. */
  private List<MemoryDelivery> takeRoundRobin(
      int maxDeliveries, IntUnaryOperator freeCapacityOfLane) {
    member.renewLease();
    int[] left = new int[group.lanes.size()];
    int open = 0;
    for (int lane : assignedLanes) {
      left[lane] = group.lanes.get(lane).owner == member ? freeCapacityOfLane.applyAsInt(lane) : 0;
      open += left[lane] > 0 ? 1 : 0;
    }
    List<MemoryDelivery> taken = new ArrayList<>();
    for (int lane = firstLaneOfNextPoll;
        open > 0 && taken.size() < maxDeliveries;
        lane = (lane + 1) % left.length) {
      if (left[lane] > 0) {
        MemoryDelivery next =
            group.lanes.get(lane).deliverNext(member, group::hasFinishedParentLaneUpTo);
        left[lane] = next == null ? 0 : left[lane] - 1;
        open -= left[lane] == 0 ? 1 : 0;
        if (next != null) {
          taken.add(next);
          firstLaneOfNextPoll = (lane + 1) % left.length;
        }
      }
    }
    return taken;
  }

  private void awaitChange(long timeoutNanos) {
    try {
      broker.awaitChange(timeoutNanos);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Reports lost lanes, hands over lanes that belong to others, and takes new ones. */
  private void rebalanceLanes() {
    if (broker.withLock(this::expireMembersAndRejoinIfRemoved)) {
      reportLostLanes();
    }
    Set<Integer> leaving =
        broker.withLock(() -> isConnectedMember() ? group.lanesToRevoke(member) : Set.of());
    if (!leaving.isEmpty()) {
      listener.revoking(leaving);
      flushSettlements();
      assignedLanes.removeAll(leaving);
      broker.changeAndSignal(() -> group.revokeLanes(member, leaving));
    }
    Set<Integer> fresh =
        broker.withLock(() -> isConnectedMember() ? group.lanesOf(member) : new TreeSet<>());
    fresh.removeAll(assignedLanes);
    if (!fresh.isEmpty()) {
      assignedLanes.addAll(fresh);
      listener.assigned(fresh);
    }
  }

  private boolean isConnectedMember() {
    return broker.isReachable() && !member.removed;
  }

  /**
   * Removes the group's expired members. If this member was removed, it joins again, and true is
   * returned.
   */
  private boolean expireMembersAndRejoinIfRemoved() {
    if (!broker.isReachable()) {
      return false;
    }
    broker.changeAndSignal(() -> group.removeMembers(MemoryGroupMember::isExpired));
    if (!member.removed) {
      return false;
    }
    unsentSettlements.clear();
    member = transport.join(group);
    return true;
  }

  private void reportLostLanes() {
    Set<Integer> lost = Set.copyOf(assignedLanes);
    assignedLanes.clear();
    if (!lost.isEmpty()) {
      listener.lost(lost);
    }
  }

  @Override
  public boolean accept(Delivery delivery) {
    if (!isUnsettled(delivery)) {
      return false;
    }
    MemoryDelivery ours = asMemoryDelivery(delivery);
    ours.settled = true;
    unsentSettlements.add(ours);
    return true;
  }

  /** Whether this member could still accept a delivery. */
  private boolean isUnsettled(Delivery delivery) {
    MemoryDelivery ours = asMemoryDelivery(delivery);
    return !closed
        && !ours.settled
        && ours.member() == member
        && broker.withLock(() -> isStillHeld(ours));
  }

  private static MemoryDelivery asMemoryDelivery(Delivery delivery) {
    if (delivery instanceof MemoryDelivery ours) {
      return ours;
    }
    throw new IllegalArgumentException("Not a delivery of this subscription: " + delivery);
  }

  private boolean isStillHeld(MemoryDelivery delivery) {
    group.removeMembers(MemoryGroupMember::isExpired);
    return !member.removed && group.lanes.get(delivery.lane()).isStillHeldByMember(delivery);
  }

  /** Sends the settlements if the broker answers. */
  private void flushSettlements() {
    if (unsentSettlements.isEmpty()) {
      return;
    }
    broker.changeAndSignal(() -> {
      if (broker.isReachable()) {
        unsentSettlements.forEach(this::applySettlement);
        unsentSettlements.clear();
      }
    });
  }

  private void applySettlement(MemoryDelivery accepted) {
    GroupLaneQueue lane = group.lanes.get(accepted.lane());
    if (lane.isStillHeldByMember(accepted)) {
      lane.removeMessage(accepted.offset());
    }
  }

  @Override
  public int laneCount() {
    return broker.withLock(group.lanes::size);
  }

  @Override
  public Map<Integer, Integer> fencedLanes() {
    return broker.withLock(() -> {
      Map<Integer, Integer> parents = new TreeMap<>();
      for (int lane : assignedLanes) {
        Optional<Fence> next = group.lanes.get(lane).fenceAtHeadOfLane();
        next.filter(fence -> !group.hasFinishedParentLaneUpTo(fence))
            .ifPresent(closed -> parents.put(lane, closed.parent()));
      }
      return parents;
    });
  }

  @Override
  public Optional<String> readFailure() {
    return broker.withLock(broker::isReachable)
        ? Optional.empty()
        : Optional.of(broker + " does not answer for any lane; resume or start it");
  }

  @Override
  public boolean wasConfirmedWithin(Duration time) {
    return true;
  }

  @Override
  public boolean holdsLanesAlone() {
    return true;
  }

  /**
   * Returns how long a missing message may still arrive after later ones. A lane is delivered in
   * the order of its offsets, so nothing arrives late, but the value must be positive, so it is 1
   * s.
   */
  @Override
  public Duration maxLateness() {
    return Duration.ofSeconds(1);
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    boolean dropped = broker.withLock(() -> member.removed);
    if (dropped) {
      reportLostLanes();
    } else if (!assignedLanes.isEmpty()) {
      listener.revoking(Set.copyOf(assignedLanes));
    }
    broker.changeAndSignal(() -> {
      if (broker.awaitReachable(transport.connectTimeout())) {
        unsentSettlements.forEach(this::applySettlement);
      }
      group.removeMembers(other -> other == member);
    });
    unsentSettlements.clear();
    transport.consumingConnection().answered(this);
    closed = true;
  }
}
