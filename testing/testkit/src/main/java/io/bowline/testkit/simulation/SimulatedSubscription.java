// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.testkit.simulation.SimulatedBroker.LaneState;
import io.bowline.testkit.simulation.SimulatedBroker.StoredRecord;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IntSummaryStatistics;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntUnaryOperator;

/** A member of the simulated group. Its settlements reach the broker with its next poll. */
final class SimulatedSubscription implements Subscription, LanePausing {
  private final SimulatedBroker broker;
  private final SimulatedMachine machine;
  private final SubscriptionSpec spec;
  private final LaneListener listener;
  private final Set<Integer> assignedLanes = new TreeSet<>();
  private final List<SimulatedDelivery> pendingAccepts = new ArrayList<>();
  private int unsettledCount;
  private int nextRoundRobinLane;
  private boolean broken;
  private boolean closed;

  SimulatedSubscription(
      SimulatedBroker broker,
      SimulatedMachine machine,
      SubscriptionSpec spec,
      LaneListener listener) {
    this.broker = broker;
    this.machine = machine;
    this.spec = spec;
    this.listener = listener;
  }

  /** Makes every poll of this subscription fail from now on. */
  void failAllFuturePolls() {
    broken = true;
  }

  Set<Integer> assignedLanes() {
    return assignedLanes;
  }

  SimulatedMachine machine() {
    return machine;
  }

  @Override
  public List<Delivery> poll(int maxDeliveries, Duration timeout) {
    return poll(maxDeliveries, _ -> maxDeliveries, timeout);
  }

  @Override
  public List<Delivery> poll(int maxDeliveries, IntUnaryOperator capacityOfLane, Duration timeout) {
    machine.throwIfCrashed();
    if (broken) {
      throw new TransportException(Verdict.UNKNOWN, "The subscription is broken on purpose");
    }
    flushAccepts();
    rebalanceAndNotifyListener();
    IntUnaryOperator kept =
        broker.hasFlaw(SimulatedTransportFlaw.IGNORES_THE_ROOM_OF_A_LANE)
            ? _ -> maxDeliveries
            : capacityOfLane;
    boolean hangs =
        broker.hasFlaw(SimulatedTransportFlaw.POLLS_LONG_WHILE_UNSETTLED) && unsettledCount > 0;
    machine
        .time()
        .await(
            () -> maxDeliveries > 0 && canPollReturn(kept),
            hangs ? timeout.plusSeconds(6) : timeout);
    rebalanceAndNotifyListener();
    boolean reads = !broker.isDown() && broker.isMember(this);
    List<Delivery> taken = reads ? takeRoundRobin(maxDeliveries, kept) : List.of();
    flushAccepts();
    return taken;
  }

  private boolean canPollReturn(IntUnaryOperator capacityOfLane) {
    return !broker.isDown()
        && (!broker.isMember(this)
            || assignedLanes.stream()
                .anyMatch(lane -> capacityOfLane.applyAsInt(lane) > 0 && hasDeliverable(lane)));
  }

  private boolean hasDeliverable(int lane) {
    for (StoredRecord kept : brokerLane(lane).unacceptedByOffset.values()) {
      if (kept.deliveredTo == null) {
        return kept.offset < firstOffsetBeyondMaxSpan(lane)
            && broker.fenceAwaitingParentLane(kept).isEmpty();
      }
    }
    return false;
  }

  /** The first offset that is too far beyond the oldest unaccepted message. */
  private long firstOffsetBeyondMaxSpan(int lane) {
    Iterator<Long> offsets = brokerLane(lane).unacceptedByOffset.keySet().iterator();
    return offsets.hasNext() ? offsets.next() + spec.maxSpan() : Long.MAX_VALUE;
  }

  private LaneState brokerLane(int number) {
    return broker.lanes(spec.topic()).get(number);
  }

  /** Takes one message of each lane in turn, as far as each has room. */
  private List<Delivery> takeRoundRobin(int maxDeliveries, IntUnaryOperator capacityOfLane) {
    int extra = broker.flaw() == BrokerFlaw.HANDS_OUT_TOO_MANY ? spec.maxUnsettled() : 0;
    int lanes = laneCount();
    Deque<Deque<StoredRecord>> turns = new ArrayDeque<>();
    for (int i = 0; i < lanes; i++) {
      int lane = (nextRoundRobinLane + i) % lanes;
      if (assignedLanes.contains(lane)) {
        turns.add(availableMessages(lane, (long) capacityOfLane.applyAsInt(lane) + extra));
      }
    }
    List<Delivery> taken = new ArrayList<>();
    while (!turns.isEmpty() && taken.size() - extra < maxDeliveries) {
      Deque<StoredRecord> next = turns.remove();
      StoredRecord kept = next.poll();
      if (kept != null) {
        kept.deliveredTo = this;
        kept.deliveryCount++;
        int size =
            broker.hasFlaw(SimulatedTransportFlaw.COUNTS_ONLY_BODIES)
                ? kept.message.body().length
                : kept.sizeInBytes();
        taken.add(new SimulatedDelivery(kept, kept.deliveryCount, size));
        nextRoundRobinLane = kept.message.lane() + 1;
        turns.add(next);
      }
    }
    unsettledCount += taken.size();
    broker.recordViolationIfAbove(
        machine + " holds deliveries", unsettledCount, spec.maxUnsettled());
    if (!taken.isEmpty()) {
      checkUnsettledBytesLimit();
    }
    return taken;
  }

  /**
   * Records a violation if this member holds too many bytes of unsettled messages. Sizes are
   * unknown before a poll, so each lane may exceed the limit by one message.
   */
  private void checkUnsettledBytesLimit() {
    IntSummaryStatistics sizes =
        assignedLanes.stream()
            .flatMap(lane -> brokerLane(lane).unacceptedByOffset.values().stream())
            .filter(kept -> kept.deliveredTo == this)
            .mapToInt(StoredRecord::sizeInBytes)
            .summaryStatistics();
    long bytes = sizes.getSum() - (long) assignedLanes.size() * sizes.getMax();
    broker.recordViolationIfAbove(
        machine + " holds bytes", bytes, broker.maxUnsettledBytesPerMember());
  }

  /** The next messages of a lane that no member holds. */
  private Deque<StoredRecord> availableMessages(int lane, long maxMessages) {
    Collection<StoredRecord> waiting = brokerLane(lane).unacceptedByOffset.values();
    if (broker.flaw() == BrokerFlaw.HANDS_OUT_OF_ORDER) {
      List<StoredRecord> reversed = new ArrayList<>(waiting);
      Collections.reverse(reversed);
      waiting = reversed;
    }
    long end = firstOffsetBeyondMaxSpan(lane);
    return new ArrayDeque<>(
        waiting.stream()
            .filter(kept -> kept.deliveredTo == null && kept.offset < end)
            .takeWhile(kept -> broker.fenceAwaitingParentLane(kept).isEmpty())
            .limit(maxMessages)
            .toList());
  }

  /** Reports lost lanes, releases lanes that belong to others, and takes new ones. */
  private void rebalanceAndNotifyListener() {
    if (broker.isDown()) {
      return;
    }
    if (!broker.isMember(this)) {
      loseAllLanes();
      broker.addMember(this);
    }
    Set<Integer> leaving = new TreeSet<>(assignedLanes);
    leaving.removeIf(lane -> broker.isIntendedOwner(this, lane));
    if (!leaving.isEmpty()) {
      listener.revoking(leaving);
      if (!broker.isMember(this)) {
        return; // the broker dropped this member meanwhile, which the next poll reports
      }
      flushAccepts();
      releaseLanes(leaving);
    }
    Set<Integer> fresh = new TreeSet<>();
    for (LaneState lane : broker.lanes(spec.topic())) {
      if (!assignedLanes.contains(lane.number) && broker.canTakeLane(this, lane.number)) {
        fresh.add(lane.number);
      }
    }
    if (!fresh.isEmpty()) {
      assignedLanes.addAll(fresh);
      listener.assigned(fresh);
    }
  }

  private void loseAllLanes() {
    Set<Integer> lost = new TreeSet<>(assignedLanes);
    assignedLanes.clear();
    pendingAccepts.clear();
    unsettledCount = 0;
    if (!lost.isEmpty()) {
      listener.lost(lost);
    }
  }

  private void releaseLanes(Set<Integer> revokedLanes) {
    for (int number : revokedLanes) {
      for (StoredRecord kept : brokerLane(number).unacceptedByOffset.values()) {
        unsettledCount -= kept.deliveredTo == this ? 1 : 0;
      }
      broker.requeueUnacknowledged(brokerLane(number), this);
      assignedLanes.remove(number);
    }
  }

  private boolean canSettle(SimulatedDelivery delivery) {
    return !closed
        && broker.isMember(this)
        && assignedLanes.contains(delivery.lane())
        && delivery.storedMessage.deliveredTo == this
        && delivery.storedMessage.deliveryCount == delivery.attempt()
        && !delivery.settled;
  }

  @Override
  public boolean accept(Delivery delivery) {
    SimulatedDelivery ours = (SimulatedDelivery) delivery;
    if (!canSettle(ours)) {
      return false;
    }
    ours.settled = true;
    pendingAccepts.add(ours);
    return true;
  }

  private void flushAccepts() {
    if (broker.isDown() || !broker.isMember(this)) {
      return;
    }
    for (SimulatedDelivery delivery : pendingAccepts) {
      unsettledCount--;
      broker.onAccepted(brokerLane(delivery.lane()), delivery.storedMessage, machine);
      if (broker.flaw() == BrokerFlaw.ACCEPTS_ALL_BEFORE) {
        brokerLane(delivery.lane())
            .unacceptedByOffset
            .keySet()
            .removeIf(o -> o < delivery.storedMessage.offset);
      }
    }
    pendingAccepts.clear();
  }

  @Override
  public int laneCount() {
    return broker.lanes(spec.topic()).size();
  }

  @Override
  public Optional<String> laneLimit(int lane) {
    boolean reached =
        brokerLane(lane).nextOffset > firstOffsetBeyondMaxSpan(lane) && !hasDeliverable(lane);
    return reached && !broker.hasFlaw(SimulatedTransportFlaw.HIDES_THE_LIMIT_OF_A_LANE)
        ? Optional.of("its span of " + spec.maxSpan() + " messages is used up")
        : Optional.empty();
  }

  @Override
  public Optional<String> readFailure() {
    return broker.isDown() ? Optional.of("the broker is down") : Optional.empty();
  }

  @Override
  public boolean holdsLanesAlone() {
    return true;
  }

  @Override
  public void close() {
    machine.throwIfCrashed();
    if (closed) {
      return;
    }
    if (broker.isMember(this) && !assignedLanes.isEmpty()) {
      listener.revoking(new TreeSet<>(assignedLanes));
      flushAccepts();
    } else {
      loseAllLanes();
    }
    closed = true;
    broker.dropMember(this);
    assignedLanes.clear();
  }

  @Override
  public String toString() {
    return "member " + machine;
  }
}
