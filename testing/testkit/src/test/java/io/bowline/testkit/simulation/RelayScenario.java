// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Message;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Cluster;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Up to three relays send one outbox to a consumer, while they crash, freeze beyond their leases
 * and lose their connections, and while the store is slow and fails. Every appended message must
 * take effect, in the order of its key, and the relays must end up healthy. A relay may send only
 * while the store has its lease and no move has gone on without it, and may park a key only at its
 * first unsent message. Afterwards one relay may lose the broker or the store for a long time: the
 * others must then send everything in time, at a bounded cost.
 */
final class RelayScenario {
  private static final Duration LONGEST = Duration.ofMinutes(3);

  /** Not in memory, since relays record no placements there. */
  private static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("simulated://broker:1"));

  private static final Duration LEASE = Duration.ofSeconds(2);

  /** A relay waits 5 s for its broker if its lease is shorter, and a takeover needs a renewal. */
  private static final Duration TAKEN_OVER_WITHIN = Duration.ofSeconds(8);

  private static final int MAX_CALLS_A_SECOND = 50;

  private final SimulatedSystem system;
  private final VirtualTimeScheduler time;
  private final InMemoryOutboxStore outbox;
  private final OutboxWriter writer;
  private final List<Instance> instances = new ArrayList<>();
  private final Set<String> stored = new HashSet<>();

  /** Until when the store keeps the leases of each relay. */
  private final Map<SimulatedMachine, Long> leasedUntil = new HashMap<>();

  /** Until when the renewals of a relay may take longer than its lease. */
  private final Map<SimulatedMachine, Long> slowUntil = new HashMap<>();

  private final SimulatedPlacements placements = new SimulatedPlacements();

  /** Whether a move has found no registered relay, and so relies on none sending. */
  private boolean moveGoesOn;

  private final Set<SimulatedMachine> withoutStore = new HashSet<>();
  private final Map<SimulatedMachine, Integer> calls = new LinkedHashMap<>();
  private int copies;
  private int started;

  private record Instance(SimulatedMachine machine, SimulatedTransport client, OutboxRelay relay) {}

  RelayScenario(Simulation plan) {
    system = new SimulatedSystem(plan);
    time = system.time;
    outbox = new InMemoryOutboxStore("trades", system.newMachine("the database").newClock());
    writer = new OutboxWriter(system, outbox);
    system.ledger.setMessageStoredListener(this::recordStored);
  }

  private void recordStored(Outgoing message) {
    if (!stored.add(message.messageId()) && message.topic().equals(SimulatedBroker.TOPIC)) {
      copies++;
    }
  }

  SimulationResult play() {
    SimulatedConsumer consumer = new SimulatedConsumer("c", system);
    consumer.start();
    for (int relays = 1 + time.random().nextInt(3); relays > 0; relays--) {
      start();
    }
    writer.append();
    system.schedule(time.randomDurationUpTo(500), this::disturb);
    system.expectEventually(writer::isDone, LONGEST, "all is appended");
    system.faultRates.endFaults();
    system.expectEventually(
        () -> outbox.pending().rows() == 0 && system.isDrained(), LONGEST, "all is processed");
    if (time.chance(0.7)) {
      playLongIsolation();
    }
    consumer.close();
    system.expectEventually(
        () -> instances.stream().allMatch(RelayScenario::isUp), LONGEST, "all relays are UP");
    List.copyOf(instances).forEach(this::close);
    system.expectEventually(instances::isEmpty, LONGEST, "all relays are closed");
    return system.checkGuaranteesAndStop();
  }

  /** Without other faults, so that delays, copies and calls can be judged. */
  private void playLongIsolation() {
    while (instances.size() < 2) {
      start();
    }
    pass(Duration.ofSeconds(15)); // the last faults end, and the lanes are shared
    boolean fromBroker = time.chance(0.7);
    boolean all = fromBroker && time.chance(0.3);
    system.ledger.recordScenarioStart(
        all
            ? "all relays isolated"
            : fromBroker ? "relays without broker" : "relays without store");
    List<Instance> isolated = List.copyOf(all ? instances : instances.subList(0, 1));
    isolated.forEach(one -> isolate(one, fromBroker, true));
    calls.clear();
    int copiesBefore = copies;
    int seconds = 20;
    for (int i = 0; i < 5 * seconds; i++) {
      String id = writer.appendAcceptable();
      system.schedule(
          TAKEN_OVER_WITHIN,
          () -> require(all || stored.contains(id), id + " waits beside a healthy relay"));
      pass(Duration.ofMillis(200));
    }
    calls.forEach((machine, count) ->
        require(
            count <= seconds * MAX_CALLS_A_SECOND,
            machine.name + " called its store " + count + " times"));
    require(
        instances.stream().mapToInt(one -> one.relay.lanes()).sum() >= outbox.lanes(),
        "some lanes have no relay");
    for (Instance one : isolated) {
      String reasons = one.relay.health().reasons().toString();
      String reason = fromBroker ? "cannot reach its broker" : "does not renew";
      if (!fromBroker || one.relay.lanes() == 0) { // one that had nothing to send keeps its lanes
        system.ledger.recordScenarioStart("isolations noticed");
        require(reasons.contains(reason), "the health of an isolated relay says " + reasons);
      }
      isolate(one, fromBroker, false);
    }
    pass(TAKEN_OVER_WITHIN);
    require(outbox.pending().rows() == 0, "messages wait after the isolation");
    require(instances.stream().allMatch(one -> one.relay.lanes() > 0), "a relay has not returned");
    require(copies == copiesBefore, "a relay has sent messages of lanes that it gave up");
    system.expectEventually(system::isDrained, LONGEST, "all is processed after the isolation");
  }

  private void isolate(Instance one, boolean fromBroker, boolean isolated) {
    if (fromBroker) {
      one.client.setCutOffFromBroker(isolated);
    } else if (isolated) {
      withoutStore.add(one.machine);
    } else {
      withoutStore.remove(one.machine);
    }
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      system.ledger.recordViolation(otherwise);
    }
  }

  private void pass(Duration span) {
    long end = time.nowNanos() + span.toNanos();
    system.schedule(span, () -> {});
    system.expectEventually(() -> time.nowNanos() >= end, LONGEST, "time passes");
  }

  private static boolean isUp(Instance one) {
    return one.relay.health().status() == OutboxHealth.Status.UP;
  }

  private void start() {
    SimulatedMachine machine = system.newMachine("relay#" + ++started);
    SimulatedTransport client = new SimulatedTransport(system.broker, machine, system.faultRates);
    client.enableOrderPreservingRefusals();
    client.refuseAtOnce(message -> writer.isUnacceptable(message.messageId()));
    Connected connected = new Connected(identified(client), CONFIG, _ -> {}).machine(machine);
    ProducerBuilder producer =
        new ProducerBuilder(
            time.chance(0.7) ? connected.telemetry(checkingSends(machine)) : connected, "trades");
    OutboxRelay relay = OutboxRelay.of(storeSeenBy(machine), producer).lease(LEASE).start();
    instances.add(new Instance(machine, client, relay));
  }

  private static Transport identified(Transport client) {
    Cluster cluster = new Cluster("", Set.of("one"), Set.of("one"));
    BrokerAdmin admin =
        Proxies.replacing(BrokerAdmin.class, null, "cluster", (_, _) -> Optional.of(cluster));
    return Proxies.replacing(Transport.class, client, "admin", (_, _) -> admin);
  }

  /** A trace shows the moment at which a relay gives a message to its producer. */
  private Telemetry checkingSends(SimulatedMachine machine) {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return context instanceof ReceiverContext<?>;
              }

              @Override
              public void onStart(Observation.Context context) {
                system.ledger.recordScenarioStart("checked sends");
                if (time.nowNanos() >= leasedUntil.getOrDefault(machine, 0L)) {
                  system.ledger.recordViolation(machine.name + " sends without a lease");
                }
                if (moveGoesOn) {
                  system.ledger.recordViolation(machine.name + " sends during a move");
                }
                if (!system.faultRates.haveFaultsEnded()
                    && time.chance(isSlow(machine) ? 0.3 : 0.03)) {
                  // It wakes just after its lease has ended, perhaps with further rows in hand.
                  long left = leasedUntil.getOrDefault(machine, 0L) - time.nowNanos();
                  freeze(
                      machine,
                      Duration.ofNanos(Math.max(0, left)).plus(time.randomDurationUpTo(100)));
                  machine.sleepInVirtualTime(Duration.ofMillis(1));
                }
              }
            });
    return Telemetry.NONE.observations(registry);
  }

  private void close(Instance one) {
    one.machine.start(
        () -> {
          one.relay.close();
          instances.remove(one);
        },
        "closing");
  }

  /** A call may be delayed or lost on its way to the store, and so may its answer. */
  private OutboxStore storeSeenBy(SimulatedMachine machine) {
    List<String> local = List.of("name", "lanes", "numbered", "keepsSent", "listen");
    InvocationHandler network =
        (_, method, arguments) -> {
          if (method.getName().equals("placements")) {
            return Optional.of(placements);
          }
          if (local.contains(method.getName())) {
            return method.invoke(outbox, arguments);
          }
          calls.merge(machine, 1, Integer::sum);
          travel(machine, method.getName());
          Object answer = method.invoke(outbox, arguments);
          executed(machine, method.getName(), arguments, answer);
          travel(machine, method.getName());
          return answer;
        };
    Class<?>[] types = {SeekableOutboxStore.class, PlacementStore.Source.class};
    return (OutboxStore) Proxy.newProxyInstance(getClass().getClassLoader(), types, network);
  }

  private boolean isSlow(SimulatedMachine machine) {
    return time.nowNanos() < slowUntil.getOrDefault(machine, 0L);
  }

  private void executed(SimulatedMachine machine, String call, Object[] arguments, Object answer) {
    if (call.equals("beat")) {
      leasedUntil.put(machine, time.nowNanos() + ((Duration) arguments[1]).toNanos());
    } else if (call.equals("leave")) {
      leasedUntil.remove(machine);
    } else if (call.equals("park") && answer.equals(true)) {
      parked(((OutboxRow) arguments[1]).message());
    }
  }

  private void parked(Message message) {
    system.ledger.recordScenarioStart("parked keys");
    String id = message.id().orElseThrow();
    if (!stored.containsAll(writer.before(message))) {
      system.ledger.recordViolation(
          "the key of " + id + " is parked although an earlier message is unsent");
    }
    system.schedule(
        time.randomDurationUpTo(2_000),
        () -> {
          writer.makeAcceptable(id);
          outbox.parked(Integer.MAX_VALUE).stream()
              .filter(key -> key.messageId().equals(id))
              .forEach(key -> outbox.unpark(key.token()));
        });
  }

  /** A move waits until no relay is registered, which frozen ones are not. It is then cancelled. */
  private void move() {
    if (placements.change(TopicBrokerPlacement.MoveState.MOVING)) {
      system.ledger.recordScenarioStart("moves");
      if (time.chance(0.7)) {
        instances.forEach(one -> freeze(one.machine, LEASE.plus(time.randomDurationUpTo(1_000))));
      }
      awaitRelays();
    }
  }

  private void awaitRelays() {
    if (leasedUntil.values().stream().anyMatch(until -> until > time.nowNanos())) {
      system.schedule(Duration.ofMillis(50), this::awaitRelays);
      return;
    }
    moveGoesOn = true;
    system.schedule(
        Duration.ofSeconds(3),
        () -> {
          moveGoesOn = false;
          placements.change(TopicBrokerPlacement.MoveState.SETTLED);
        });
  }

  private void freeze(SimulatedMachine machine, Duration span) {
    system.ledger.logEvent(machine.name, "freezes");
    time.freeze(machine);
    system.schedule(span, () -> time.thaw(machine));
  }

  private void travel(SimulatedMachine machine, String call) {
    machine.throwIfCrashed();
    if (withoutStore.contains(machine)) {
      throw new IllegalStateException("The store cannot be reached");
    }
    if (system.faultRates.haveFaultsEnded()) {
      return;
    }
    if (time.isCalledOnFiber()) {
      boolean slow = time.chance(0.02) || (call.equals("beat") && isSlow(machine));
      machine.sleepInVirtualTime(time.randomDurationUpTo(slow ? 3_000 : 10));
    }
    if (time.chance(0.02)) {
      throw new IllegalStateException("The connection to the store was lost");
    }
  }

  private void disturb() {
    if (system.faultRates.haveFaultsEnded()) {
      return;
    }
    Instance one = instances.get(time.random().nextInt(instances.size()));
    switch (time.random().nextInt(8)) {
      case 0 -> {
        system.ledger.logEvent(one.machine.name, "crashes");
        time.crash(one.machine);
        instances.remove(one);
        start();
      }
      case 1 -> freeze(one.machine, time.randomDurationUpTo(5_000));
      case 5 -> move();
      case 7 -> {
        one.client.setCutOffFromBroker(true);
        system.schedule(
            time.randomDurationUpTo(12_000), () -> one.client.setCutOffFromBroker(false));
      }
      case 3 -> writer.rewindIds();
      case 4 ->
          slowUntil.put(one.machine, time.nowNanos() + time.randomDurationUpTo(10_000).toNanos());
      case 2 -> time.schedule(one.machine, Duration.ZERO, one.client::cutConnection);
      default -> system.broker.restart(time.randomDurationUpTo(1_500));
    }
    system.schedule(time.randomDurationUpTo(3_000), this::disturb);
  }
}
