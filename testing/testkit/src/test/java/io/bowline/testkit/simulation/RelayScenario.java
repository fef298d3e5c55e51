// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Up to three relays send one outbox to a consumer, while they crash, freeze beyond their leases
 * and lose their connections, and while the store is slow and fails. Every appended message must
 * take effect, in the order of its key, and the relays must end up healthy.
 */
final class RelayScenario {
  private static final Duration LONGEST = Duration.ofMinutes(3);
  private static final int MESSAGES = 100;
  private static final int BURST = 25;

  private final SimulatedSystem system;
  private final VirtualTime time;
  private final InMemoryOutboxStore outbox;
  private final Keys keys;
  private final Map<String, Integer> numbers = new HashMap<>();
  private final List<Instance> instances = new ArrayList<>();
  private int appended;
  private int started;

  private record Instance(SimulatedMachine machine, SimulatedTransport client, OutboxRelay relay) {}

  RelayScenario(Simulation plan) {
    system = new SimulatedSystem(plan);
    time = system.time;
    outbox = new InMemoryOutboxStore("trades", system.machine("the database").clock());
    keys = new Keys(time);
  }

  SimulationResult play() {
    SimulatedConsumer consumer = new SimulatedConsumer("c", system);
    consumer.start();
    for (int relays = 1 + time.random().nextInt(3); relays > 0; relays--) {
      start();
    }
    append();
    system.later(time.upTo(500), this::disturb);
    system.must(() -> appended == MESSAGES, LONGEST, "all is appended");
    system.faultRates.calmDown();
    system.must(
        () -> outbox.pending().rows() == 0 && system.isDrained(), LONGEST, "all is processed");
    consumer.close();
    system.must(
        () -> instances.stream().allMatch(RelayScenario::isUp), LONGEST, "all relays are UP");
    List.copyOf(instances).forEach(this::close);
    system.must(instances::isEmpty, LONGEST, "all relays are closed");
    return system.finish();
  }

  private static boolean isUp(Instance one) {
    return one.relay.health().status() == OutboxHealth.Status.UP;
  }

  private void append() {
    String key = keys.next();
    for (int left = time.chance(0.04) ? BURST : 1; left > 0 && appended < MESSAGES; left--) {
      append(key);
    }
    if (appended < MESSAGES) {
      system.later(time.upTo(time.chance(0.2) ? 1_500 : 5), this::append);
    }
  }

  private void append(String key) {
    String id = "m" + ++appended;
    system.ledger.sent(id, new Ledger.Sent("the outbox", key, numbers.merge(key, 1, Integer::sum)));
    system.ledger.ended(id, Outcome.CONFIRMED); // a commit promises as much as a confirm
    outbox.append(List.of(Message.to(SimulatedBroker.TOPIC).id(id).key(key).text("work")));
  }

  private void start() {
    SimulatedMachine machine = system.machine("relay#" + ++started);
    SimulatedTransport client = new SimulatedTransport(system.broker, machine, system.faultRates);
    client.refuseSome();
    ProducerBuilder producer = new ProducerBuilder(system.connected(client, machine), "trades");
    OutboxRelay relay =
        OutboxRelay.of(storeSeenBy(machine), producer).lease(Duration.ofSeconds(2)).start();
    instances.add(new Instance(machine, client, relay));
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
        (proxy, method, arguments) -> {
          if (local.contains(method.getName())) {
            return method.invoke(outbox, arguments);
          }
          travel(machine);
          Object answer = method.invoke(outbox, arguments);
          travel(machine);
          return answer;
        };
    Class<?>[] types = {SeekableOutboxStore.class};
    return (OutboxStore) Proxy.newProxyInstance(getClass().getClassLoader(), types, network);
  }

  private void travel(SimulatedMachine machine) {
    machine.checkAlive();
    if (system.faultRates.isCalm()) {
      return;
    }
    if (time.canWait()) {
      machine.pass(time.upTo(time.chance(0.02) ? 3_000 : 10));
    }
    if (time.chance(0.02)) {
      throw new IllegalStateException("The connection to the store was lost");
    }
  }

  private void disturb() {
    if (system.faultRates.isCalm()) {
      return;
    }
    Instance one = instances.get(time.random().nextInt(instances.size()));
    switch (time.random().nextInt(4)) {
      case 0 -> {
        system.ledger.note(one.machine.name, "crashes");
        time.crash(one.machine);
        instances.remove(one);
        start();
      }
      case 1 -> {
        system.ledger.note(one.machine.name, "freezes");
        time.freeze(one.machine);
        system.later(time.upTo(5_000), () -> time.thaw(one.machine));
      }
      case 2 -> time.after(one.machine, Duration.ZERO, one.client::cut);
      default -> system.broker.restart(time.upTo(1_500));
    }
    system.later(time.upTo(3_000), this::disturb);
  }
}
