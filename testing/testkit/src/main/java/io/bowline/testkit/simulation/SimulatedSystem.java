// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Connected;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Producers, a group, a broker and their faults. First all messages are sent while faults occur;
 * then the faults end, and all confirmed messages must be processed. Some simulations continue with
 * an episode in which one thing alone is in trouble.
 */
final class SimulatedSystem {
  static final int LANES = 3;
  private static final Duration LONGEST = Duration.ofMinutes(10);

  /** How long the simulation waits for messages that the broker stores late. */
  private static final Duration LATE = Duration.ofSeconds(5);

  private static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("memory://simulation"))
          .confirmTimeout(Duration.ofSeconds(2));

  final VirtualTime time;
  final Ledger ledger;
  final FaultRates faultRates;
  final SimulatedBroker broker;
  final Simulation plan;

  /** The gap store of the group; null in about half of the simulations. */
  final @Nullable GapStore gaps;

  private final SimulatedMachine ground;
  private final List<SimulatedMachine> machines = new ArrayList<>();
  private final List<SimulatedProducer> producers = new ArrayList<>();
  private final List<SimulatedConsumer> consumers = new ArrayList<>();

  SimulatedSystem(Simulation plan) {
    this.plan = plan;
    time = new VirtualTime(plan.seed());
    ledger = new Ledger(time);
    faultRates = new FaultRates(time);
    ground = machine("the simulation");
    broker = new SimulatedBroker(time, ground, ledger, plan.flaw());
    broker.create(SimulatedBroker.TOPIC, LANES);
    broker.create(SimulatedBroker.DEAD, 1);
    gaps = time.chance(0.5) ? new InMemoryGapStore() : null;
    int messages = 20 + time.random().nextInt(40);
    for (int i = 0; i <= time.random().nextInt(2); i++) {
      producers.add(new SimulatedProducer("p" + i, this, messages));
    }
    for (int i = 0; i <= time.random().nextInt(3); i++) {
      consumers.add(new SimulatedConsumer("c" + i, this));
    }
  }

  SimulatedMachine machine(String name) {
    SimulatedMachine made =
        new SimulatedMachine(
            name, time, failure -> ledger.wrong(name + ": a thread ended by " + failure));
    machines.add(made);
    return made;
  }

  Connected connected(Transport seen, SimulatedMachine machine) {
    return new Connected(seen, CONFIG, opened -> {}).machine(machine);
  }

  /** Runs a task that does not belong to a machine. */
  void later(Duration delay, Runnable what) {
    time.after(ground, delay, what);
  }

  SimulationResult play() {
    return play(IsolationFlaw.NONE);
  }

  /** Runs the simulation, with this flaw during its closing episode. */
  SimulationResult play(IsolationFlaw flaw) {
    producers.forEach(one -> later(time.upTo(100), one::start));
    consumers.forEach(one -> later(time.upTo(100), one::start));
    later(time.upTo(500), this::disturb);
    must(this::isSent, "the producers send all they have");
    faultRates.calmDown();
    ledger.note("the simulation", "is calm");
    must(this::isDrained, "all is processed");
    time.run(() -> false, LATE);
    must(this::isDrained, "all that came late is processed");
    producers.forEach(SimulatedProducer::close);
    consumers.forEach(SimulatedConsumer::close);
    must(this::isClosed, "all are closed");
    if (!ledger.hasWrongs()) {
      broker.acquire(flaw);
      playEpisode();
    }
    return finish();
  }

  /** Checks the ledger, and ends all simulated threads. */
  SimulationResult finish() {
    ledger.audit();
    machines.forEach(time::crash); // so that no thread is left behind
    return ledger.result(plan.seed());
  }

  private void playEpisode() {
    // A crash during a restart starts two processes, of which only the later one was closed.
    for (SimulatedMachine machine : machines) {
      if (machine != ground) {
        time.crash(machine);
        broker.dropAllOf(machine);
      }
    }
    switch (time.random().nextInt(3)) {
      case 0 -> new FailingKey(this).play();
      case 1 -> new SlowBroker(this).play();
      default -> {}
    }
  }

  private void must(BooleanSupplier holds, String what) {
    must(holds, LONGEST, what);
  }

  /**
   * Runs the simulation until the condition is true. If that takes too long, it records a violation
   * and returns false.
   */
  boolean must(BooleanSupplier holds, Duration longest, String what) {
    boolean held = time.run(holds, longest);
    if (!held) {
      ledger.wrong("it does not come about that " + what + ", " + broker.unaccepted() + " left");
    }
    return held;
  }

  private boolean isSent() {
    return producers.stream().allMatch(SimulatedProducer::isDone);
  }

  boolean isDrained() {
    return broker.unaccepted() == 0 && ledger.allEnded();
  }

  private boolean isClosed() {
    return producers.stream().allMatch(SimulatedProducer::isClosed)
        && consumers.stream().allMatch(SimulatedConsumer::isClosed);
  }

  private void disturb() {
    if (faultRates.isCalm()) {
      return;
    }
    SimulatedProducer producer = producers.get(time.random().nextInt(producers.size()));
    SimulatedConsumer consumer = consumers.get(time.random().nextInt(consumers.size()));
    switch (time.random().nextInt(9)) {
      case 0 -> producer.crash();
      case 1, 2 -> consumer.crash();
      case 3 -> consumer.restart();
      case 4 -> broker.dropOne();
      case 5 -> broker.breakOne();
      case 6 -> {
        producer.cut();
        consumer.cut();
      }
      case 7 -> faultRates.slowDown(time.upTo(2_000));
      default -> {
        producers.forEach(SimulatedProducer::cut);
        consumers.forEach(SimulatedConsumer::cut);
        broker.restart(time.upTo(1_500));
      }
    }
    later(time.upTo(800), this::disturb);
  }
}
