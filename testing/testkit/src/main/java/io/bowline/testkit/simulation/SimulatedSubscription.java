// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.testkit.simulation.SimulatedBroker.Kept;
import io.bowline.testkit.simulation.SimulatedBroker.Lane;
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
  private final Set<Integer> held = new TreeSet<>();
  private final List<SimulatedDelivery> accepted = new ArrayList<>();
  private int unsettled;
  private int turn;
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
  void breaks() {
    broken = true;
  }

  Set<Integer> holds() {
    return held;
  }

  SimulatedMachine machine() {
    return machine;
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    return poll(max, lane -> max, timeout);
  }

  @Override
  public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
    machine.checkAlive();
    if (broken) {
      throw new TransportException(Verdict.UNKNOWN, "The subscription is broken on purpose");
    }
    flush();
    reportLanes();
    IntUnaryOperator kept =
        broker.has(IsolationFlaw.IGNORES_THE_ROOM_OF_A_LANE) ? lane -> max : room;
    boolean hangs = broker.has(IsolationFlaw.POLLS_LONG_WHILE_UNSETTLED) && unsettled > 0;
    machine.time().await(() -> max > 0 && hasNews(kept), hangs ? timeout.plusSeconds(6) : timeout);
    reportLanes();
    boolean reads = !broker.isDown() && broker.isMember(this);
    List<Delivery> taken = reads ? take(max, kept) : List.of();
    flush();
    return taken;
  }

  private boolean hasNews(IntUnaryOperator room) {
    return !broker.isDown()
        && (!broker.isMember(this)
            || held.stream().anyMatch(lane -> room.applyAsInt(lane) > 0 && anyFree(lane)));
  }

  private boolean anyFree(int lane) {
    for (Kept kept : lane(lane).unaccepted.values()) {
      if (kept.holder == null) {
        return kept.offset < endOfSpan(lane) && broker.closedFence(kept).isEmpty();
      }
    }
    return false;
  }

  /** The first offset that is too far beyond the oldest unaccepted message. */
  private long endOfSpan(int lane) {
    Iterator<Long> offsets = lane(lane).unaccepted.keySet().iterator();
    return offsets.hasNext() ? offsets.next() + spec.maxSpan() : Long.MAX_VALUE;
  }

  private Lane lane(int number) {
    return broker.lanes(spec.topic()).get(number);
  }

  /** Takes one message of each lane in turn, as far as each has room. */
  private List<Delivery> take(int max, IntUnaryOperator room) {
    int extra = broker.flaw() == BrokerFlaw.HANDS_OUT_TOO_MANY ? spec.maxUnsettled() : 0;
    int lanes = laneCount();
    Deque<Deque<Kept>> turns = new ArrayDeque<>();
    for (int i = 0; i < lanes; i++) {
      int lane = (turn + i) % lanes;
      if (held.contains(lane)) {
        turns.add(available(lane, (long) room.applyAsInt(lane) + extra));
      }
    }
    List<Delivery> taken = new ArrayList<>();
    while (!turns.isEmpty() && taken.size() - extra < max) {
      Deque<Kept> next = turns.remove();
      Kept kept = next.poll();
      if (kept != null) {
        kept.holder = this;
        kept.attempts++;
        int size =
            broker.has(IsolationFlaw.COUNTS_ONLY_BODIES) ? kept.message.body().length : kept.size();
        taken.add(new SimulatedDelivery(kept, kept.attempts, size));
        turn = kept.message.lane() + 1;
        turns.add(next);
      }
    }
    unsettled += taken.size();
    broker.bounded(machine + " holds deliveries", unsettled, spec.maxUnsettled());
    if (!taken.isEmpty()) {
      checkBytes();
    }
    return taken;
  }

  /** Sizes are unknown before a poll, so each lane may exceed the limit by one message. */
  private void checkBytes() {
    IntSummaryStatistics sizes =
        held.stream()
            .flatMap(lane -> lane(lane).unaccepted.values().stream())
            .filter(kept -> kept.holder == this)
            .mapToInt(Kept::size)
            .summaryStatistics();
    long bytes = sizes.getSum() - (long) held.size() * sizes.getMax();
    broker.bounded(machine + " holds bytes", bytes, broker.mostBytes());
  }

  /** The next messages of a lane that no member holds. */
  private Deque<Kept> available(int lane, long most) {
    Collection<Kept> waiting = lane(lane).unaccepted.values();
    if (broker.flaw() == BrokerFlaw.HANDS_OUT_OF_ORDER) {
      List<Kept> reversed = new ArrayList<>(waiting);
      Collections.reverse(reversed);
      waiting = reversed;
    }
    long end = endOfSpan(lane);
    return new ArrayDeque<>(
        waiting.stream()
            .filter(kept -> kept.holder == null && kept.offset < end)
            .takeWhile(kept -> broker.closedFence(kept).isEmpty())
            .limit(most)
            .toList());
  }

  /** Reports lost lanes, releases lanes that belong to others, and takes new ones. */
  private void reportLanes() {
    if (broker.isDown()) {
      return;
    }
    if (!broker.isMember(this)) {
      lose();
      broker.join(this);
    }
    Set<Integer> leaving = new TreeSet<>(held);
    leaving.removeIf(lane -> broker.isFor(this, lane));
    if (!leaving.isEmpty()) {
      listener.revoking(leaving);
      if (!broker.isMember(this)) {
        return; // the broker dropped this member meanwhile, which the next poll reports
      }
      flush();
      letGo(leaving);
    }
    Set<Integer> fresh = new TreeSet<>();
    for (Lane lane : broker.lanes(spec.topic())) {
      if (!held.contains(lane.number) && broker.isFree(this, lane.number)) {
        fresh.add(lane.number);
      }
    }
    if (!fresh.isEmpty()) {
      held.addAll(fresh);
      listener.assigned(fresh);
    }
  }

  private void lose() {
    Set<Integer> lost = new TreeSet<>(held);
    held.clear();
    accepted.clear();
    unsettled = 0;
    if (!lost.isEmpty()) {
      listener.lost(lost);
    }
  }

  private void letGo(Set<Integer> leaving) {
    for (int number : leaving) {
      for (Kept kept : lane(number).unaccepted.values()) {
        unsettled -= kept.holder == this ? 1 : 0;
      }
      broker.free(lane(number), this);
      held.remove(number);
    }
  }

  private boolean isOurs(SimulatedDelivery delivery) {
    return !closed
        && broker.isMember(this)
        && held.contains(delivery.lane())
        && delivery.kept.holder == this
        && delivery.kept.attempts == delivery.attempt()
        && !delivery.settled;
  }

  @Override
  public boolean accept(Delivery delivery) {
    SimulatedDelivery ours = (SimulatedDelivery) delivery;
    if (!isOurs(ours)) {
      return false;
    }
    ours.settled = true;
    accepted.add(ours);
    return true;
  }

  private void flush() {
    if (broker.isDown() || !broker.isMember(this)) {
      return;
    }
    for (SimulatedDelivery delivery : accepted) {
      unsettled--;
      broker.accepted(lane(delivery.lane()), delivery.kept, machine);
      if (broker.flaw() == BrokerFlaw.ACCEPTS_ALL_BEFORE) {
        lane(delivery.lane()).unaccepted.keySet().removeIf(o -> o < delivery.kept.offset);
      }
    }
    accepted.clear();
  }

  @Override
  public int laneCount() {
    return broker.lanes(spec.topic()).size();
  }

  @Override
  public Optional<String> laneLimit(int lane) {
    boolean reached = lane(lane).next > endOfSpan(lane) && !anyFree(lane);
    return reached && !broker.has(IsolationFlaw.HIDES_THE_LIMIT_OF_A_LANE)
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
    machine.checkAlive();
    if (closed) {
      return;
    }
    if (broker.isMember(this) && !held.isEmpty()) {
      listener.revoking(new TreeSet<>(held));
      flush();
    } else {
      lose();
    }
    closed = true;
    broker.drop(this);
    held.clear();
  }

  @Override
  public String toString() {
    return "member " + machine;
  }
}
