// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Growable;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * A client of the simulated broker. Sends take some time, in the order of their lane. Some are
 * lost, stored without an answer, refused temporarily, stored twice or stored late.
 */
final class SimulatedTransport implements Transport {
  private final SimulatedBroker broker;
  private final SimulatedMachine machine;
  private final VirtualTimeScheduler time;
  private final SimulatedFaultRates faultRates;
  private final Map<String, Long> lastArrivalNanosByLane = new HashMap<>();
  private final List<InFlightSend> inFlight = new ArrayList<>();

  private boolean orderedRefusalsEnabled;
  private boolean cutOffFromBroker;
  private Predicate<Outgoing> immediateRefusalFilter = _ -> false;

  private static final class InFlightSend {
    final Outgoing message;
    final CompletableFuture<Receipt> answer = new CompletableFuture<>();
    boolean hasReachedBroker;

    InFlightSend(Outgoing message) {
      this.message = message;
    }
  }

  SimulatedTransport(
      SimulatedBroker broker, SimulatedMachine machine, SimulatedFaultRates faultRates) {
    this.broker = broker;
    this.machine = machine;
    this.time = machine.time();
    this.faultRates = faultRates;
  }

  @Override
  public int lanes(String topic) {
    machine.sleepInVirtualTime(time.randomDurationUpTo(3));
    if (isBrokerUnreachable()) {
      throw new TransportException(Verdict.UNKNOWN, "The broker is down");
    }
    return broker.lanes(topic).size();
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    machine.throwIfCrashed();
    if (immediateRefusalFilter.test(message)) {
      return CompletableFuture.failedFuture(TransportException.ofMessage("It is too large", null));
    }
    InFlightSend sending = new InFlightSend(message);
    inFlight.add(sending);
    String lane = message.topic() + "/" + message.lane();
    long arrival =
        time.nowNanos() + time.randomDurationUpTo(faultRates.currentMaxLatencyMillis()).toNanos();
    arrival = Math.max(arrival, lastArrivalNanosByLane.getOrDefault(lane, 0L) + 1);
    lastArrivalNanosByLane.put(lane, arrival);
    Duration delay = Duration.ofNanos(arrival - time.nowNanos());
    // The arrival is scheduled on the broker's machine, so that a message in flight arrives
    // even if its sender crashes.
    time.schedule(broker.machine(), delay, () -> onArrivalAtBroker(sending));
    return sending.answer;
  }

  private void onArrivalAtBroker(InFlightSend sending) {
    if (sending.answer.isDone()) {
      return; // the connection was cut meanwhile, which lost or stored the message
    }
    if (isBrokerUnreachable() && faultRates.sendsFailOnlyByDisconnect()) {
      cutConnection();
      return;
    }
    if (isBrokerUnreachable()) {
      failLater(sending, Verdict.NOT_STORED, Duration.ZERO);
      return;
    }
    if (keepsOrderAfterRefusal() && !faultRates.haveFaultsEnded() && time.chance(0.05)) {
      refuseAndFailLaterSends(sending);
      return;
    }
    sending.hasReachedBroker = true;
    applySendResult(faultRates.randomSendResult(), sending);
  }

  /**
   * Makes this transport refuse some sends at random, and then fail the later sends of their lane
   * so that order is kept. It has no effect in simulations where sends also fail individually for
   * other reasons.
   */
  void enableOrderPreservingRefusals() {
    orderedRefusalsEnabled = faultRates.sendsFailOnlyByDisconnect();
  }

  /** Refuses these messages at once, as a client does with one that is too large. */
  void refuseAtOnce(Predicate<Outgoing> messageFilter) {
    immediateRefusalFilter = messageFilter;
  }

  private void refuseAndFailLaterSends(InFlightSend sending) {
    List<InFlightSend> later =
        inFlight.stream()
            .filter(one -> !one.hasReachedBroker && one.message.lane() == sending.message.lane())
            .toList();
    later.forEach(one -> failNow(one, one == sending ? Verdict.REFUSED : Verdict.NOT_STORED));
  }

  private void applySendResult(SimulatedFaultRates.SimulatedSendResult fate, InFlightSend sending) {
    switch (fate) {
      case STORED -> {
        storeAtBroker(sending);
        confirmLater(sending);
      }
      case LOST -> {
        if (broker.flaw() == BrokerFlaw.CONFIRMS_WHAT_IT_LOST) {
          confirmLater(sending);
        } else {
          failLater(sending, Verdict.UNKNOWN, time.randomDurationUpTo(500));
        }
      }
      case CONFIRM_LOST -> {
        storeAtBroker(sending);
        boolean lies = broker.flaw() == BrokerFlaw.REFUSES_WHAT_IT_STORED;
        failLater(sending, lies ? Verdict.REFUSED : Verdict.UNKNOWN, time.randomDurationUpTo(500));
      }
      case BUSY -> failLater(sending, Verdict.NOT_STORED, time.randomDurationUpTo(3));
      case STORED_TWICE -> {
        storeAtBroker(sending);
        time.schedule(broker.machine(), time.randomDurationUpTo(200), () -> storeAtBroker(sending));
        confirmLater(sending);
      }
      case STORED_LATE -> {
        failLater(sending, Verdict.UNKNOWN, time.randomDurationUpTo(20));
        time.schedule(
            broker.machine(), time.randomDurationUpTo(3_000), () -> storeAtBroker(sending));
      }
    }
  }

  private void storeAtBroker(InFlightSend sending) {
    broker.store(sending.message, sending.answer.isDone());
  }

  private void confirmLater(InFlightSend sending) {
    Outgoing message = sending.message;
    String position =
        Long.toString(broker.lanes(message.topic()).get(message.lane()).nextOffset - 1);
    Receipt receipt = new Receipt(message.messageId(), message.topic(), message.lane(), position);
    time.schedule(
        machine,
        time.randomDurationUpTo(faultRates.currentMaxLatencyMillis()),
        () -> {
          inFlight.remove(sending);
          sending.answer.complete(receipt);
        });
  }

  private void failLater(InFlightSend sending, Verdict verdict, Duration delay) {
    time.schedule(machine, delay, () -> failNow(sending, verdict));
  }

  private void failNow(InFlightSend sending, Verdict verdict) {
    inFlight.remove(sending);
    sending.answer.completeExceptionally(new TransportException(verdict, "on purpose"));
  }

  /** Cuts the connection: the first part of the sends in flight is stored, without any answer. */
  void cutConnection() {
    List<InFlightSend> cut = List.copyOf(inFlight);
    int stored = cut.isEmpty() ? 0 : time.random().nextInt(cut.size() + 1);
    for (int i = 0; i < cut.size(); i++) {
      if (i < stored && !cut.get(i).hasReachedBroker && !isBrokerUnreachable()) {
        storeAtBroker(cut.get(i));
      }
    }
    cut.forEach(sending -> failNow(sending, Verdict.UNKNOWN));
  }

  /** Sets whether the sends and lookups of this client fail, while other clients work. */
  void setCutOffFromBroker(boolean isCutOff) {
    cutOffFromBroker = isCutOff;
  }

  private boolean isBrokerUnreachable() {
    return cutOffFromBroker || broker.isDown();
  }

  int inFlightCount() {
    return inFlight.size();
  }

  @Override
  public boolean keepsStrictOrder() {
    return orderedRefusalsEnabled;
  }

  @Override
  public boolean keepsOrderAfterRefusal() {
    return orderedRefusalsEnabled;
  }

  @Override
  public boolean keepsPipelinedOrder() {
    return faultRates.sendsFailOnlyByDisconnect();
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener laneListener) {
    machine.sleepInVirtualTime(time.randomDurationUpTo(3));
    if (broker.isDown()) {
      throw new TransportException(Verdict.UNKNOWN, "The broker is down");
    }
    SimulatedSubscription member = new SimulatedSubscription(broker, machine, spec, laneListener);
    broker.addMember(member);
    return member;
  }

  @Override
  public <C> Optional<C> capability(Class<C> type) {
    return type == Growable.class
        ? broker.latestLaneGrowth().map(_ -> type.cast(new SimulatedLaneGrowth(broker, this)))
        : Optional.empty();
  }

  @Override
  public BrokerAdmin admin() {
    throw new UnsupportedOperationException("Topics of a simulation are made before it begins");
  }

  @Override
  public void close() {
    machine.throwIfCrashed();
    broker.dropMembersOf(machine);
  }
}
